// Carries out the master's messages in the order of their arrival. While an
// operation becomes durable, the messages behind it wait, because they may
// depend on its result.

#ifndef QUORATE_CORE_AGENT_LIFECYCLE_COMMANDS_H_
#define QUORATE_CORE_AGENT_LIFECYCLE_COMMANDS_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <string>

#include "core/agent/executors/executors.h"
#include "core/agent/lifecycle/drain.h"
#include "core/agent/operations/operations.h"
#include "core/base/queue_size.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

class Commands {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    Executors& executors;
    Operations& operations;
    Drain& drain;
    // Called when the master orders this agent to shut down.
    std::function<void(const std::string& reason)> shut_down;
    // Precedes that call if an operator has marked the agent gone.
    std::function<void()> on_marked_gone = [] {};
  };

  explicit Commands(Context context) : context_(std::move(context)) {}

  // False if too many messages wait; the message is then dropped.
  bool Add(wire::AgentMessage message);
  // Call when an operation is over.
  void Continue();
  // Drops the waiting messages, as a broken link would have.
  void Clear() { waiting_.clear(); }
  // The agent is shutting down, and ignores new tasks and operations.
  void RefuseNewWork() { refuses_new_work_ = true; }

  QueueSize queue() const {
    return {"waiting commands", waiting_.size(), kMaxWaiting};
  }

 private:
  static constexpr size_t kMaxWaiting = 100000;

  void Run(wire::AgentMessage message);

  const Context context_;
  std::deque<wire::AgentMessage> waiting_;
  bool refuses_new_work_ = false;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LIFECYCLE_COMMANDS_H_
