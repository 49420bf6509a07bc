// Switches a work directory between the old agent and Quorate's. It only
// renames, and never touches a volume.
//
//   meta, slaves, provisioner   those of the agent that may run
//   *.mesos                     the old agent's, while Quorate has the host
//   *.quorate[.N]               Quorate's after a return, or those of an agent
//                               that was started in the middle of a switch
//
// A switch begins by creating meta.incoming or meta.outgoing, and ends by
// renaming it. Quorate's agent does not start in between. After a crash, either
// direction can be taken.

#ifndef QUORATE_CORE_CLI_MIGRATION_AGENT_DIRECTORIES_H_
#define QUORATE_CORE_CLI_MIGRATION_AGENT_DIRECTORIES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/disk.h"

namespace quorate::migration {

inline constexpr const char* kAgentDirectories[] = {"/slaves", "/provisioner",
                                                    "/meta"};
inline constexpr char kOldSuffix[] = ".mesos";

struct Layout {
  enum class Phase { kOld, kSwitching, kAdopted };
  Phase phase = Phase::kOld;
  std::string old_meta;  // Where the old agent's `meta` is now.
  // Where Quorate's `meta` is now; empty if there is none.
  std::string new_meta;
  bool was_returned = false;
};

// NotFound if no agent has used `work_dir`.
absl::StatusOr<Layout> ReadLayout(io::Disk& disk, const std::string& work_dir);

// FailedPrecondition if a directory of an earlier move is in the way.
absl::Status CheckNoEarlierMove(io::Disk& disk, const std::string& work_dir,
                                const Layout& layout);

// `reservations` becomes Quorate's checkpoint. The phase is not kAdopted.
absl::Status SwitchToQuorate(io::Disk& disk, const std::string& work_dir,
                             const Layout& layout,
                             absl::string_view reservations);

// The old agent will register with a new id. The phase is not kOld.
absl::Status SwitchBack(io::Disk& disk, const std::string& work_dir,
                        const Layout& layout);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_AGENT_DIRECTORIES_H_
