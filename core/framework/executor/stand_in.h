// Looks after an agent's command tasks while the agent is down.
//
// An agent that has such tasks keeps one `mesos-executor stand-in` running,
// which sleeps until that agent has ended. It then continues each task from its
// TaskRecord: it runs the checks, enforces kill policies and time limits, and
// kills the tasks whose agent stays away for too long. It sends no updates. The
// next agent destroys it, reads the records and reports what has happened.
//
// The stand-in holds nothing that a task needs, so it can be killed at any
// time. It never sees a secret: the checks that need one wait for the agent.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_STAND_IN_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_STAND_IN_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/framework/executor/task_records.h"
#include "io/environment.h"

namespace quorate::executor {

class StandIn {
 public:
  // `environment` outlives the object, and has the agent's containers.
  StandIn(io::Environment& environment, const std::string& work_dir);
  ~StandIn();

  // Call when the agent has ended. Ends the process when no task is left.
  void Start();

 private:
  class Task;

  void Adopt(TaskRecords::Map records,
             const std::vector<io::ContainerInfo>& containers);
  void ExitIfDone();

  io::Environment& environment_;
  TaskRecords records_;
  std::map<std::string, std::unique_ptr<Task>> tasks_;  // By container id.
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_STAND_IN_H_
