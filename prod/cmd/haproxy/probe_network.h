// Finds out whether a TCP port answers, without its program noticing. As in
// HAProxy's checks, a reset takes the place of the handshake's last packet.
//
// The kernel holds that packet back for 200 ms. If this process stalls for
// longer, the program gets a connection that is then reset.

#ifndef QUORATE_PROD_CMD_HAPROXY_PROBE_NETWORK_H_
#define QUORATE_PROD_CMD_HAPROXY_PROBE_NETWORK_H_

#include <memory>

#include "io/network.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class ProbeNetwork final : public io::Network {
 public:
  explicit ProbeNetwork(EventLoop* loop) : loop_(loop) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(const io::Endpoint&,
                                                       OnAccepted) override {
    return absl::UnimplementedError("probes do not listen");
  }
  // If the port answers, the result is a null connection.
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected done) override;

 private:
  EventLoop* const loop_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_PROBE_NETWORK_H_
