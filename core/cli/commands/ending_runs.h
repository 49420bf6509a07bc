// Waits until the runs of deleted or stopped jobs have ended. Chronos forgets
// or disables such a job at once, and stops its tasks afterwards.

#ifndef QUORATE_CORE_CLI_COMMANDS_ENDING_RUNS_H_
#define QUORATE_CORE_CLI_COMMANDS_ENDING_RUNS_H_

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

// The same for the jobs of scheduled services that were stopped.
void AwaitEndOfStoppedJobs(Session& session,
                           const std::vector<std::string>& jobs,
                           const DeployOptions& options, io::Instant began,
                           DeployResult& result);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ENDING_RUNS_H_
