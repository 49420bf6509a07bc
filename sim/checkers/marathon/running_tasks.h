// The tasks of Marathon apps that really run on the simulated hosts, whatever
// Marathon and Mesos believe.

#ifndef QUORATE_SIM_CHECKERS_MARATHON_RUNNING_TASKS_H_
#define QUORATE_SIM_CHECKERS_MARATHON_RUNNING_TASKS_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/marathon/state/state.h"
#include "sim/world/machine.h"

namespace quorate::sim {

class RunningTasks {
 public:
  // Only a command that begins like this is a task; others are health checks.
  static constexpr char kCommandPrefix[] = "echo ";

  struct Task {
    std::string id;
    std::string app;
    std::string command;
    std::string host;
    // The address of the task's first port; port 0 for a pod.
    io::Endpoint address;
    std::string sandbox;
  };

  // The command of an app, or of a pod's first container. The commands of the
  // other containers must not have kCommandPrefix.
  static const std::string& CommandOf(const marathon::RunSpec& spec);
  static std::string InstanceOf(const std::string& task_id);

  // Fails the run if a task starts twice.
  explicit RunningTasks(World& world) : world_(world) {}
  ~RunningTasks();
  RunningTasks(const RunningTasks&) = delete;
  RunningTasks& operator=(const RunningTasks&) = delete;

  // `host` outlives this object.
  void Watch(Host& host);
  // Called after a task has started or ended.
  std::function<void()> on_change;

  std::vector<Task> Of(const std::string& app) const;
  std::vector<Task> On(const Host& host) const;
  bool HasStarted(const std::string& task) const {
    return started_.contains(task);
  }
  size_t started() const { return started_.size(); }

  // How the hosts and the leader's `state` fall short of the definitions: a
  // deployment has not ended, a task is an orphan, an app has too few or too
  // many instances, or an upgrade has succeeded and left an old task. Empty if
  // they do not.
  std::string Unsettled(const marathon::State& state) const;

 private:
  void OnCommand(const Host& host, const io::ContainerSpec& spec);

  World& world_;
  std::map<std::string, Task> running_;  // By host and container.
  std::set<std::string> started_;
  std::vector<std::function<void()>> unwatch_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_MARATHON_RUNNING_TASKS_H_
