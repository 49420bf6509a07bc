// The dynamic reservations and persistent volumes in an agent's `meta`.

#ifndef QUORATE_CORE_CLI_MIGRATION_AGENT_STORED_RESERVATIONS_H_
#define QUORATE_CORE_CLI_MIGRATION_AGENT_STORED_RESERVATIONS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/resources/resources.h"
#include "io/disk.h"

namespace quorate::migration {

// Reads Mesos' resources.info, in either form of resources, or Quorate's
// checkpoint. No value if there is neither. DataLoss if the file is damaged;
// FailedPrecondition if the agent had not finished a change, or has resources
// that Quorate does not support.
absl::StatusOr<std::optional<Resources>> ReadReservations(
    io::Disk& disk, const std::string& meta);

// The content of Quorate's checkpoint, for an agent that has no id yet.
std::string EncodeReservations(const Resources& resources);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_AGENT_STORED_RESERVATIONS_H_
