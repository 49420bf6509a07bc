// The masters' part of a cluster's backup: the registry, and the identity of
// the log that held it.

#ifndef QUORATE_CORE_COORDINATION_REGISTRY_REGISTRY_BACKUP_H_
#define QUORATE_CORE_COORDINATION_REGISTRY_REGISTRY_BACKUP_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/registry/registrar.h"
#include "core/log/tool/offline.h"
#include "io/clock.h"

namespace quorate::backup {

struct RegistryBackup {
  static absl::StatusOr<RegistryBackup> Decode(absl::string_view bytes);
  std::string Encode() const;

  // Marks every agent as gone, so that frameworks replace its tasks at once.
  // Otherwise a leader that misses most agents waits for them indefinitely.
  absl::Status GiveUpAgents(io::WallTime now);

  // What log_tool::Create needs to start a log with this registry.
  log_tool::Contents LogContents() const;

  std::string cluster_id;
  uint32_t generation = 0;
  registry::RegistryState state;
};

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_REGISTRY_REGISTRY_BACKUP_H_
