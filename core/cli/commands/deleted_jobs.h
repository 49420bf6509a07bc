// Waits until the runs of deleted jobs have ended. Chronos forgets such a job
// at once, and stops its tasks afterwards.

#ifndef QUORATE_CORE_CLI_COMMANDS_DELETED_JOBS_H_
#define QUORATE_CORE_CLI_COMMANDS_DELETED_JOBS_H_

#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/deploy/deployer.h"

namespace quorate::cli::commands {

// Whether `error` is Chronos' answer for a job that it does not have.
bool IsUnknownJob(const absl::Status& error);

// Turns the successful `result` of a deletion into a failure if a run of one of
// `jobs` may outlast the command. `options.wait` counts from `began`.
void AwaitEndOfDeletedJobs(Session& session,
                           const std::vector<std::string>& jobs,
                           const DeployOptions& options, io::Instant began,
                           DeployResult& result);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_DELETED_JOBS_H_
