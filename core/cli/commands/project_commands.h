// The commands that act on a whole Compose project.

#ifndef QUORATE_CORE_CLI_COMMANDS_PROJECT_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_PROJECT_COMMANDS_H_

#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/deploy/deployer.h"
#include "core/protocol/answers/projects.pb.h"

namespace quorate::cli::commands {

void ShowProjects(Session& session);
void ShowProjectFiles(Session& session);
void StartProject(Session& session);

// NotFound unless `word` names a project that the user may read.
absl::StatusOr<answers::Project> FindProject(Session& session,
                                             const std::string& word,
                                             const char* query = "");

// The project that `word` names, after the search for an app or a job has ended
// with `error`. Fails with that error if there is none.
answers::Project FindProjectInstead(Session& session, const std::string& word,
                                    const absl::Status& error);

// Follows the deployment of these services of one project. Waits until Chronos
// has the project's jobs, and lists them. Returns what is in the way, or "".
std::string AwaitProjectJobs(Session& session,
                             const std::vector<std::string>& services);

// With `lasts`, deployments leave its services stopped.
[[noreturn]] void StopWholeProject(Session& session,
                                   const answers::Project& project, bool lasts,
                                   const DeployOptions& options);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_PROJECT_COMMANDS_H_
