// Kills tasks. A KILL call may be lost, so it is repeated until the task ends.

#ifndef QUORATE_CORE_SCHEDULER_KILLER_H_
#define QUORATE_CORE_SCHEDULER_KILLER_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/base/backoff.h"
#include "core/scheduler/call_queue.h"
#include "io/clock.h"

namespace quorate::scheduler {

class Killer {
 public:
  // The arguments outlive the killer.
  Killer(io::Clock& clock, CallQueue& calls) : clock_(clock), calls_(calls) {}

  // Sends the first call `delay` after the changes so far are durable. Does
  // nothing if the task is already being killed.
  void Kill(const std::string& task_id, const std::string& agent_id,
            io::Duration delay = {});
  // Stops repeating the call, for a task that has ended or is unreachable.
  void Forget(const std::string& task_id) { targets_.erase(task_id); }
  // Repeats the call now, if the task is being killed and its delay has passed.
  void Repeat(const std::string& task_id);
  void OnSubscribed();

  size_t size() const { return targets_.size(); }
  // The calls that have been sent for the tasks that are still being killed.
  int64_t Attempts() const;

 private:
  struct Target {
    std::string agent_id;
    bool delayed = false;
    int64_t attempts = 0;
    io::Timer retry;
  };

  void Send(const std::string& task_id, Target& target, Backoff backoff);

  io::Clock& clock_;
  CallQueue& calls_;
  std::map<std::string, Target> targets_;  // By task id.
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_KILLER_H_
