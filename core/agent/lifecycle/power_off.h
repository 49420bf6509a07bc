// Ends the agent's tasks in order before its host shuts down.
//
// Marathon first moves and then stops its instances, for as long as it answers
// (core/protocol/wire/power_off.h). The agent withdraws and drains what is
// left, so it needs no master. It keeps its id, and nothing has to be undone
// after the next boot.

#ifndef QUORATE_CORE_AGENT_LIFECYCLE_POWER_OFF_H_
#define QUORATE_CORE_AGENT_LIFECYCLE_POWER_OFF_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/agent/lifecycle/drain.h"

namespace quorate::agent {

class PowerOff {
 public:
  // The references outlive the object.
  struct Context {
    io::Clock& clock;
    const Workload& workload;
    Drain& drain;
    std::function<bool()> recovering;
    std::function<void(const wire::AgentMessage&)> send;
    // Keeps new connections of the cluster network away from this host.
    std::function<void()> withdraw;
    std::function<void()> on_done;
  };

  explicit PowerOff(Context context) : context_(std::move(context)) {}

  // A repetition has no effect.
  void Start();
  bool started() const { return step_ != Step::kIdle; }

  // Returns false if `message` is on another channel.
  bool OnMessage(const wire::FrameworkMessage& message);

 private:
  enum class Step {
    kIdle,
    kRecovering,
    kMoving,
    kStopping,
    kWithdrawing,
    kKilling,
    kReporting,
    kDone,
  };

  void Poll();
  void Advance();
  bool IsStepOver() const;
  bool AwaitsMarathon() const;

  const Context context_;
  Step step_ = Step::kIdle;
  io::Instant began_;                // The start of the step.
  io::Duration longest_grace_ = {};  // Among the tasks that ran then.
  io::Instant last_answer_;
  std::map<std::string, bool> busy_;  // This step's answers, by framework id.
  io::Timer poll_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LIFECYCLE_POWER_OFF_H_
