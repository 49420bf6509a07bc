// Kills tasks. A KILL call may be lost, so it is repeated until the task ends.

#ifndef QUORATE_CORE_MARATHON_ENGINE_KILLER_H_
#define QUORATE_CORE_MARATHON_ENGINE_KILLER_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/base/backoff.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/context.h"
#include "io/clock.h"

namespace quorate::marathon {

class Killer {
 public:
  Killer(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  // Sends the first call `delay` after this turn has become durable. Does
  // nothing if the task is already being killed.
  void Kill(const std::string& task_id, const std::string& agent_id,
            io::Duration delay = {});
  // Stops repeating the call.
  void Forget(const std::string& task_id) { targets_.erase(task_id); }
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

  void Send(const std::string& task_id, Target& target,
            quorate::Backoff backoff);

  Context& context_;
  CallQueue& calls_;
  std::map<std::string, Target> targets_;  // By task id.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_KILLER_H_
