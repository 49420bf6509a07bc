// Moves the agent of this host into Quorate's cluster, and back. Its volumes
// stay where they are.
//
// Both calls block. They make all their checks before they change the disk, and
// can be repeated after a crash at any point. They append to `report` what they
// find, also if they fail.

#ifndef QUORATE_CORE_CLI_MIGRATION_AGENT_AGENT_MOVE_H_
#define QUORATE_CORE_CLI_MIGRATION_AGENT_AGENT_MOVE_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/cli/migration/marathons.h"
#include "core/resources/resources.h"
#include "io/disk.h"

namespace quorate::migration {

struct AdoptAgentOptions {
  std::string work_dir;  // Of a Mesos agent, or of a Quorate one.
  std::string hostname;
  Resources resources;  // What Quorate's agent will have.
  Ask marathon;         // The new one. Only asked about resident instances.
  // Needed only if several Marathons have reservations on the agent.
  std::string from_framework_id;
  // Also adopts instances whose app is missing or does not fit.
  bool allow_unused_volumes = false;
  bool dry_run = false;
  // Requires `dry_run`. The agent and its tasks may still run.
  bool precheck = false;
};

// Announces the resident instances to Marathon, sets the old agent's
// directories aside, and writes Quorate's checkpoint of its reservations.
absl::Status AdoptAgent(io::Disk& disk, const AdoptAgentOptions& options,
                        Report& report);

// The host name in the checkpoints of the Mesos agent. Empty if they have none,
// or several.
std::string HostnameOfOldAgent(io::Disk& disk, const std::string& work_dir);

struct ReturnAgentOptions {
  std::string work_dir;
  Ask old_marathon;
  Ask marathon;  // The new one. It need not answer.
  // Returns the agent although volumes were created or destroyed under Quorate.
  bool accept_changes = false;
  bool dry_run = false;
  bool precheck = false;  // As for the adoption.
  // Undoes what Quorate's agent has changed outside its own directories. It
  // gets the directories of the old volumes, runs while no agent of Quorate
  // does, and may be repeated.
  std::function<absl::Status(const std::vector<std::string>& volumes)>
      restore_host = [](const auto&) { return absl::OkStatus(); };
};

// The reverse. It always refuses if the old cluster would destroy data.
absl::Status ReturnAgent(io::Disk& disk, const ReturnAgentOptions& options,
                         Report& report);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_AGENT_AGENT_MOVE_H_
