// Serves v0 scheduler drivers in the master's process, as a client of the v1
// scheduler API. The master sees ordinary v1 frameworks.
//
//   if (v0::IsMessage(request)) {
//     return gateway.Receive(std::move(request), std::move(responder));
//   }

#ifndef QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_GATEWAY_H_
#define QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_GATEWAY_H_

#include <map>
#include <optional>
#include <string>

#include "core/base/http/server.h"
#include "core/framework/v0/authenticator.h"
#include "core/framework/v0/messenger.h"
#include "core/framework/v0/options.h"
#include "core/framework/v0/scheduler_session.h"
#include "io/environment.h"

namespace quorate::v0 {

class SchedulerGateway {
 public:
  // `address` is the one in the master's pid. `environment` and whatever the
  // hooks use outlive the gateway.
  SchedulerGateway(io::Environment& environment, const Options& options,
                   const io::Endpoint& address, MasterHooks master);

  // These require IsMessage. The first is for http::Server::CheckHeads.
  std::optional<http::Response> CheckHead(const http::Request& head) {
    return messenger_.CheckHead(head);
  }
  void Receive(http::Request request, http::Responder responder);

 private:
  absl::Status Dispatch(const Message& message);
  // Returns ResourceExhausted if there is no room for another session.
  absl::StatusOr<SchedulerSession*> FindOrAdd(const Sender& sender);

  const MasterHooks master_;
  Messenger messenger_;
  Authenticator authenticator_;
  std::map<std::string, SchedulerSession> sessions_;  // By sender.
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_SCHEDULER_GATEWAY_H_
