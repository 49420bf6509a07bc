// The cluster's settings in the registry.

#ifndef QUORATE_CORE_REGISTRY_STORED_SETTINGS_H_
#define QUORATE_CORE_REGISTRY_STORED_SETTINGS_H_

#include "core/registry/records.h"
#include "core/settings/settings.pb.h"
#include "core/settings/values.h"

namespace quorate::registry {

inline constexpr char kSettingsRecord[] = "setting/state";

// Without a change that is under way.
inline settings::Values StoredSettings(const RegistryState& state) {
  const auto stored = ReadRecord<settings::Stored>(state, kSettingsRecord);
  return settings::ParseValues(stored ? stored->values() : "");
}

}  // namespace quorate::registry

#endif  // QUORATE_CORE_REGISTRY_STORED_SETTINGS_H_
