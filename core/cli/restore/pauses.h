// Rewrites the stores of the frameworks for a trial. Each thing gets the state
// that it has when an operator stops it, so the usual commands start it.

#ifndef QUORATE_CORE_CLI_RESTORE_PAUSES_H_
#define QUORATE_CORE_CLI_RESTORE_PAUSES_H_

#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/backup/trial.h"
#include "core/coordination/store/store.h"
#include "io/clock.h"

namespace quorate::cli {

// Both add their pauses to `trial`. Marathon also adds its repositories, and
// keeps a copy of all that `trial` has by then.
absl::Status PauseMarathon(io::WallTime now, store::State& stored,
                           backup::Trial& trial);
absl::Status PauseChronos(store::State& stored, backup::Trial& trial);

// The commit of each project that follows a repository, by its name.
absl::StatusOr<std::map<std::string, std::string>> FollowedCommits(
    const store::State& stored);

// These do nothing if `names` or `location` is empty.
void NotePause(absl::string_view what, const std::set<std::string>& names,
               absl::string_view how_to_start, backup::Trial& trial);
void ProtectRepository(absl::string_view location, backup::Trial& trial);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_RESTORE_PAUSES_H_
