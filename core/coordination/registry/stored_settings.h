// The cluster's settings in the registry.

#ifndef QUORATE_CORE_COORDINATION_REGISTRY_STORED_SETTINGS_H_
#define QUORATE_CORE_COORDINATION_REGISTRY_STORED_SETTINGS_H_

#include "core/coordination/registry/records.h"
#include "core/hosts/setting_values.h"
#include "core/hosts/settings/settings.pb.h"

namespace quorate::registry {

inline constexpr char kSettingsRecord[] = "setting/state";

// Without a change that is under way.
inline settings::Values StoredSettings(const RegistryState& state) {
  const auto stored = ReadRecord<settings::Stored>(state, kSettingsRecord);
  return settings::ParseValues(stored ? stored->values() : "");
}

}  // namespace quorate::registry

#endif  // QUORATE_CORE_COORDINATION_REGISTRY_STORED_SETTINGS_H_
