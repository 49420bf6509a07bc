// Asks Marathon and Chronos what a name stands for.

#ifndef QUORATE_CORE_CLI_COMMANDS_NAMES_H_
#define QUORATE_CORE_CLI_COMMANDS_NAMES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/commands/session.h"
#include "core/cli/views.h"
#include "core/cli/workloads/names.h"
#include "core/cli/workloads/task_selection.h"
#include "core/protocol/client/jobs.h"

namespace quorate::cli::commands {

// Has the errors of cli::FindWorkload, and those of a framework that might know
// the name and does not answer.
absl::StatusOr<Workload> FindWorkload(Session& session,
                                      const std::string& word);
// One for each word, from one request to each framework.
std::vector<absl::StatusOr<Workload>> FindWorkloads(
    Session& session, const std::vector<std::string>& words);

// The id of the Compose service that `word` names, or else `word`. Fails if it
// also names another app or a job.
std::string ExpandServiceName(Session& session, const std::string& word);

// The path of the volume or the service that `word` names in the project of the
// working directory, or else `word`. Volumes at /`word` have precedence.
std::string ExpandVolumeName(Session& session, const std::string& word);

// The Compose project in the working directory. It is incomplete if its files
// have errors.
std::optional<compose::Project> LocalProject(Shell& shell);
// The Syntax::min_words of a command whose NAME defaults to that project.
size_t RequiredNames(Session& session);
// The first word, or else that project's id. Fails if a project of that name
// was deployed from another directory.
std::string NameOrLocalProject(Session& session,
                               const std::vector<std::string>& words);

// These fail unless there is such an app or pod, or such a job.
Workload FindApp(Session& session, const std::string& word);
// One for each word.
std::vector<Workload> FindApps(Session& session,
                               const std::vector<std::string>& words);
Workload FindJob(Session& session, const std::string& word);
// The job of a scheduled service, once it is deployed; otherwise `workload`.
Workload RunsOf(Session& session, Workload workload);
// If `word` may name a service, the name that its job would have; else `word`.
std::string JobNameOf(Session& session, const std::string& word);

absl::StatusOr<client::Answer<client::RunList>> FetchRuns(Session& session,
                                                          const Workload& job);
// The checked answer to an app's /tasks, a pod's ::status or a job's /runs.
absl::StatusOr<json::Value> FetchTasks(Session& session,
                                       const Workload& workload);

// The tasks that Marathon and Chronos list for those of `full_names` that
// exist.
absl::StatusOr<std::vector<TaskSummary>> TasksAtFrameworks(
    Session& session, const std::vector<std::string>& full_names);

// `mesos names`.
void ListNames(Session& session);

// SelectTasks on the leader's state. An app or a job that has no task precedes
// a task whose id only begins with its name: that is NotFound.
absl::StatusOr<Selection> SelectAtMasters(Session& session, const State& state,
                                          const TaskQuery& query);

// The tasks that Marathon or Chronos list for the name of an app, a pod or a
// job. For a task's id, only that task, or none.
absl::StatusOr<Selection> SelectAtFrameworks(Session& session,
                                             const std::string& name);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_NAMES_H_
