// The loopback port to which HAProxy passes the calls of the sources' hooks.
// Only "PROJECT/SECRET" goes on to Marathon, in the load balancer's report, so
// no request from outside reaches a master or Marathon.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_HOOK_PORT_H_
#define QUORATE_CORE_NETWORK_HAPROXY_HOOK_PORT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/http/body_discarder.h"
#include "core/base/http/server.h"

namespace quorate::haproxy {

class HookPort {
 public:
  // Returns false if it has no room for the call.
  using OnCall = std::function<bool(const std::string& call)>;

  HookPort(io::Clock& clock, OnCall on_call);

  // Returns the value for ClientSettings::hook_port.
  absl::StatusOr<uint16_t> Listen(io::Network& network);

 private:
  void Serve(const http::Request& request, http::Responder responder);

  const OnCall on_call_;
  http::BodyDiscarder bodies_;
  http::Server server_;
  std::unique_ptr<io::Acceptor> acceptor_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_HOOK_PORT_H_
