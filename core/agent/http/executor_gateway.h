// Serves v0 executor drivers in the agent's process, as a client of the v1
// executor API. The agent sees ordinary v1 executors.

#ifndef QUORATE_CORE_AGENT_HTTP_EXECUTOR_GATEWAY_H_
#define QUORATE_CORE_AGENT_HTTP_EXECUTOR_GATEWAY_H_

#include <map>
#include <optional>
#include <string>

#include "core/agent/checkpoint/store.h"
#include "core/agent/http/executor_addresses.h"
#include "core/agent/http/executor_session.h"
#include "core/base/http/server.h"
#include "core/framework/v0/messenger.h"
#include "core/framework/v0/options.h"
#include "core/security/auth/config.h"
#include "io/environment.h"

namespace quorate::v0 {

class ExecutorGateway {
 public:
  // `address` is the one in MESOS_SLAVE_PID. All references, and whatever the
  // hooks use, outlive the gateway.
  ExecutorGateway(io::Environment& environment, const Options& options,
                  const auth::Config& security, const io::Endpoint& address,
                  agent::Store& store, AgentHooks agent);

  // Asks the executors of the previous agent process to reregister. Call it
  // once they are restored and the executor API is open.
  void Reconnect();

  // These require IsMessage. The first is for http::Server::CheckHeads.
  std::optional<http::Response> CheckHead(const http::Request& head) {
    return messenger_.CheckHead(head);
  }
  void Receive(http::Request request, http::Responder responder);

 private:
  absl::Status Dispatch(const Message& message, const ExecutorRequest& request);
  absl::Status Register(const Sender& sender, const agent::Executor& executor);
  void Resume(ExecutorAddresses::ByContainer senders);
  ExecutorSession& Add(const Sender& sender, const agent::Executor& executor);
  std::string AgentIdOf(const agent::Run& run) const;

  const Options& options_;
  const auth::Config& security_;
  const AgentHooks agent_;
  Messenger messenger_;
  ExecutorAddresses addresses_;
  std::map<std::string, ExecutorSession> sessions_;  // By container id.
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_AGENT_HTTP_EXECUTOR_GATEWAY_H_
