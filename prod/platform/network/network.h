// io::Network over TCP.

#ifndef QUORATE_PROD_PLATFORM_NETWORK_NETWORK_H_
#define QUORATE_PROD_PLATFORM_NETWORK_NETWORK_H_

#include <memory>

#include "io/network.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class Resolver;

// `loop` must outlive the network, and the network its ports and connections.
//
// A connection fails within about a minute if the peer acknowledges neither
// pending data nor keep-alive probes, or keeps its window closed for that long.
class TcpNetwork final : public io::Network {
 public:
  explicit TcpNetwork(EventLoop* loop) : loop_(loop) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override;
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override;
  std::unique_ptr<io::Connector> Resolve(
      const std::string& host, const OnResolved& on_resolved) override;

 private:
  EventLoop* const loop_;
  std::shared_ptr<Resolver> resolver_;  // Null until a name is looked up.
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_NETWORK_NETWORK_H_
