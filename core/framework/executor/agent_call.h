// An idempotent call to the agent's operator API that is repeated until an
// agent answers it, so that it survives agent restarts.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_AGENT_CALL_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_AGENT_CALL_H_

#include <chrono>
#include <functional>
#include <memory>

#include "core/base/http/client.h"
#include "core/framework/executor/task_container.h"
#include "core/protocol/api/agent.pb.h"
#include "io/environment.h"

namespace quorate::executor {

// Launches and waits take as long as they take.
inline constexpr http::ClientOptions kLongCall = {
    .response_timeout = std::chrono::hours(24 * 365)};

// POST /api/v1 with `call` as protobuf.
http::Request AgentRequest(const ContainerContext& context,
                           const mesos::v1::agent::Call& call);

class AgentCall {
 public:
  static constexpr io::Duration kRetryInterval = std::chrono::milliseconds(250);

  // Gets the first response other than 408, 500 and 503. May destroy the call.
  using Done = std::function<void(const http::Response&)>;

  AgentCall(const ContainerContext& context, const mesos::v1::agent::Call& call,
            Done done);

 private:
  void Send();

  io::Clock& clock_;
  const http::Request request_;
  Done done_;
  http::ClientConnection connection_;
  io::Timer retry_;
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_AGENT_CALL_H_
