// Folds the operator event stream into the state that it describes: the agents,
// the frameworks, and the tasks that have not ended. Pure.

#ifndef QUORATE_SIM_CHECKERS_EVENTS_EVENT_FOLD_H_
#define QUORATE_SIM_CHECKERS_EVENTS_EVENT_FOLD_H_

#include <map>
#include <set>
#include <string>
#include <tuple>

#include "absl/status/status.h"
#include "core/protocol/api/master.pb.h"

namespace quorate::sim {

class EventFold {
 public:
  // One line for each agent, framework and live task. It leaves out what has no
  // event: resources, offers, executors and the connections of agents.
  using Facts = std::set<std::string>;

  explicit EventFold(const mesos::v1::master::Response::GetState& snapshot);

  // An error if the event cannot follow the earlier ones.
  absl::Status Apply(const mesos::v1::master::Event& event);
  Facts facts() const;

 private:
  // Framework, task and agent. An unreachable task can share its id with a
  // newer one on another agent.
  using TaskKey = std::tuple<std::string, std::string, std::string>;

  absl::Status AddTask(const mesos::v1::Task& task);
  // `index` selects a field of TaskKey.
  template <int index>
  absl::Status CheckNoLiveTasks(const std::string& id) const;

  std::set<std::string> agents_;
  std::map<std::string, std::string> frameworks_;  // Descriptions by id.
  std::map<TaskKey, mesos::v1::TaskState> tasks_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_EVENTS_EVENT_FOLD_H_
