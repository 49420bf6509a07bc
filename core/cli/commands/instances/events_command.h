// `mesos events`, and the search of `mesos logs --previous`.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_EVENTS_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_EVENTS_COMMAND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "core/cli/commands/session.h"
#include "core/cli/workloads/task_selection.h"
#include "core/protocol/client/events.h"

namespace quorate::cli::commands {

void ShowEvents(Session& session);

absl::Time TimeNow(Session& session);

// The flags --since and --until.
class TimeRange {
 public:
  // This object outlives session.Parse(), which Resolve follows.
  explicit TimeRange(Session& session);
  void Resolve();

  // Since 1970.
  std::optional<int64_t> since_ms;
  std::optional<int64_t> until_ms;

 private:
  Session& session_;
  std::optional<std::string> since_;
  std::optional<std::string> until_;
};

// Adds to `tasks` the other tasks of these apps and jobs that have ended since
// `since_ms`. If the history is not whole, says so and returns false.
bool AddPastTasks(Session& session, const std::vector<std::string>& full_names,
                  int64_t since_ms, std::vector<TaskSummary>& tasks);

// The ended tasks in the history of an app, a pod or a job, which may have been
// deleted, oldest first. NotFound if there is none.
absl::StatusOr<std::vector<client::PastEvent>> FetchEndedTasks(
    Session& session, const std::string& name);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_EVENTS_COMMAND_H_
