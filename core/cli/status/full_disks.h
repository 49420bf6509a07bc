// What `mesos status` and `mesos agents` say about agents with a full disk.

#ifndef QUORATE_CORE_CLI_STATUS_FULL_DISKS_H_
#define QUORATE_CORE_CLI_STATUS_FULL_DISKS_H_

#include "absl/status/statusor.h"
#include "core/cli/status/status_view.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::cli {

using DrainAnswer = absl::StatusOr<client::Answer<client::DrainReport>>;

// Returns a line for each full disk, or one that says why they are unknown.
Lines FullDiskLines(const DrainAnswer& report);

// Adds the first of these lines. A full disk degrades the part.
void AddFullDisks(const DrainAnswer& report, Part& agents);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_STATUS_FULL_DISKS_H_
