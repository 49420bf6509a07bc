// Has an agent confirm that an instance still runs. A silent host reports no
// exit, so time alone does not show that an instance has stayed up.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RUN_WITNESS_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RUN_WITNESS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"

namespace quorate::marathon {

class RunWitness {
 public:
  RunWitness(Context& context, Inquiries& inquiries)
      : context_(context), inquiries_(inquiries) {}

  // Finds out whether the agent answers questions. One of Apache Mesos does
  // not.
  void OnLaunch(const Instance& instance);
  // Calls `done` later, unless the result is released first. Returns null, and
  // never calls it, if the agent answers no questions.
  std::shared_ptr<void> Confirm(const Instance& instance,
                                std::function<void()> done);

 private:
  struct Request;

  bool NeverAnswers(const std::string& agent_id) const;
  void Ask(Request& request);

  Context& context_;
  Inquiries& inquiries_;
  // By agent id: the time from which it counts as one that answers no
  // questions, unless it has answered by then.
  std::map<std::string, io::Instant> silent_from_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RUN_WITNESS_H_
