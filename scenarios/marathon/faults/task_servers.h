// Makes each running task a web server that answers 200 on its first port, so
// that Marathon's own HTTP probes cross the simulated network.

#ifndef QUORATE_SCENARIOS_MARATHON_FAULTS_TASK_SERVERS_H_
#define QUORATE_SCENARIOS_MARATHON_FAULTS_TASK_SERVERS_H_

#include <cstdint>

#include "sim/checkers/marathon/running_tasks.h"
#include "sim/world/machine.h"

namespace quorate::scenarios {

// The servers of one host. They follow its tasks within half a second.
class TaskServers {
 public:
  // Both arguments outlive this object.
  TaskServers(sim::Host& host, const sim::RunningTasks& tasks);
  ~TaskServers();
  TaskServers(const TaskServers&) = delete;
  TaskServers& operator=(const TaskServers&) = delete;

 private:
  // Starts the process again after a loss of power.
  void Supervise();

  sim::Host& host_;
  const sim::RunningTasks& tasks_;
  sim::Process* process_ = nullptr;
  uint64_t next_event_ = 0;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_FAULTS_TASK_SERVERS_H_
