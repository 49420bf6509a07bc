// Has an agent confirm that an instance still runs. A silent host reports no
// exit, so time alone does not show that an instance has stayed up.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RUN_WITNESS_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RUN_WITNESS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/marathon/engine/context/context.h"

namespace quorate::volumes {
class Answer;
}

namespace quorate::marathon {

class CallQueue;

class RunWitness {
 public:
  RunWitness(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  // Finds out whether the agent answers questions. One of Apache Mesos does
  // not.
  void OnLaunch(const Instance& instance);
  // Calls `done` later, unless the result is released first. Returns null, and
  // never calls it, if the agent answers no questions.
  std::shared_ptr<void> Confirm(const Instance& instance,
                                std::function<void()> done);
  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);

 private:
  struct Request;

  bool NeverAnswers(const std::string& agent_id) const;
  void Ask(Request& request);
  void Finish(Request& request);
  // Without a task, any agent that takes questions answers.
  void Send(const std::string& agent_id, const std::string& id,
            const std::string& task_id);

  Context& context_;
  CallQueue& calls_;
  // By agent id: the time from which it counts as one that answers no
  // questions. That is never, once it has answered.
  std::map<std::string, io::Instant> silent_from_;
  std::map<uint64_t, std::weak_ptr<Request>> requests_;
  // An answer to a former leader must not fit a request of this one.
  uint64_t next_request_ = context_.clock.WallNow().time_since_epoch().count();
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RUN_WITNESS_H_
