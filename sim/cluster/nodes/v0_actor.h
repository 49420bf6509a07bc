// The transport of a simulated v0 driver: a port of its own, and a link to the
// master or the agent.

#ifndef QUORATE_SIM_CLUSTER_NODES_V0_ACTOR_H_
#define QUORATE_SIM_CLUSTER_NODES_V0_ACTOR_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/framework/v0/link.h"
#include "core/framework/v0/message.h"
#include "io/environment.h"

namespace quorate::sim {

class V0Actor {
 public:
  // `ip` is that of the process' host. The callbacks must not destroy the
  // actor.
  V0Actor(io::Environment& environment, std::string id, const std::string& ip,
          std::function<void(const v0::Message&)> on_message,
          std::function<void()> on_link_broken);

  // Replaces the link. What the old one has not sent is lost.
  void LinkTo(const v0::Upid& server);
  // These require LinkTo, and connect again if the link is broken.
  void Send(const google::protobuf::MessageLite& message);
  void Send(absl::string_view name, absl::string_view body);

  // Parses `message` into `proto`, if it is of that type.
  template <typename Proto>
  static bool Read(const v0::Message& message, Proto* proto) {
    return message.Is<Proto>() && ParseOrDie(message, proto);
  }

 private:
  static bool ParseOrDie(const v0::Message& message,
                         google::protobuf::MessageLite* proto);

  io::Environment& environment_;
  const std::function<void(const v0::Message&)> on_message_;
  const std::function<void()> on_link_broken_;
  http::Server http_;
  const std::unique_ptr<io::Acceptor> acceptor_;
  const v0::Upid self_;
  v0::Upid server_;
  std::unique_ptr<v0::Link> link_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NODES_V0_ACTOR_H_
