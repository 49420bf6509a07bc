// Tells the leader of one of a host's logs to go on without its missing
// changes.

#ifndef QUORATE_CORE_LOG_HOSTS_LOSS_ACCEPTANCE_H_
#define QUORATE_CORE_LOG_HOSTS_LOSS_ACCEPTANCE_H_

#include <functional>
#include <string>
#include <utility>

#include "core/log/hosts/replica_change.h"
#include "core/log/tool/client.h"

namespace quorate::log_tool {

class LossAcceptance {
 public:
  // The replica at `ip` leads, or names the leader.
  LossAcceptance(io::Environment& environment, const HostLog& log,
                 const std::string& ip, std::function<void(absl::Status)> done)
      : client_(environment, {.servers = {{ip, log.port}},
                              .authenticator = log.authenticator}) {
    log::AdminRequest request;
    request.set_accept_loss(true);
    client_.Ask(request, [done = std::move(done)](const auto& reply) {
      if (!reply.ok()) return done(reply.status());
      done({static_cast<absl::StatusCode>(reply->code()), reply->message()});
    });
  }

 private:
  Client client_;
};

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_HOSTS_LOSS_ACCEPTANCE_H_
