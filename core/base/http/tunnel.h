// Carries connections through a server with HTTP's CONNECT method (RFC 9110,
// 9.3.6), for clients that reach only that server.
//
//   CONNECT 10.0.0.2:8080 HTTP/1.1
//   Authorization: Bearer ...
//
// After status 200 the server only copies bytes, so TLS runs from end to end.

#ifndef QUORATE_CORE_BASE_HTTP_TUNNEL_H_
#define QUORATE_CORE_BASE_HTTP_TUNNEL_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::http {

class TunnelServer {
 public:
  // Beyond this, the oldest connection that is not yet admitted is dropped.
  static constexpr size_t kMaxWaiting = 1000;
  // Once there are this many, the logins get equal shares.
  static constexpr size_t kMaxTunnels = 1024;
  static constexpr size_t kMaxTunnelsPerLogin = 512;

  // `admit` gets each request, whose target is a valid IP:PORT. Status 200
  // allows the tunnel, and any other response goes to the client. If `network`
  // uses TLS, tunnels carry nothing else. It and `clock` outlive the server.
  TunnelServer(io::Clock& clock, io::Network& network, Handler admit);
  // Cuts all tunnels.
  ~TunnelServer();

  // Whether a connection that begins with these bytes is for this server.
  static bool Wants(absl::string_view first_bytes);
  void Adopt(std::unique_ptr<io::Connection> connection,
             absl::string_view first_bytes);

  size_t tunnels() const { return open_.size(); }

 private:
  class Tunnel;
  using Tunnels = std::map<uint64_t, std::shared_ptr<Tunnel>>;

  io::Clock& clock_;
  io::Network& network_;
  const Handler admit_;
  uint64_t next_id_ = 0;
  Tunnels waiting_;
  Tunnels open_;
};

// A network whose connections pass through any of several TunnelServers. It
// begins with the one that served last, and tries the next as well whenever one
// fails or stays silent for kWaitLimit.
//
// Besides the usual errors, Connect reports Unauthenticated for status 401,
// PermissionDenied for 403, and Unimplemented if the server has no tunnels.
class TunnelNetwork final : public io::Network {
 public:
  static constexpr io::Duration kWaitLimit = std::chrono::milliseconds(250);

  struct Options {
    std::vector<io::Endpoint> servers;  // At least one.
    // Returns the current value of the Authorization header.
    std::function<std::string()> authorization;
    // If set, each connection is first tried without a tunnel on this network,
    // and a failure is reported with the error of that attempt.
    io::Network* direct = nullptr;
  };

  // `to_servers` should use TLS. All arguments outlive this network, which
  // outlives its connectors.
  TunnelNetwork(io::Clock& clock, io::Network& to_servers, Options options)
      : clock_(clock), to_servers_(to_servers), options_(std::move(options)) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(const io::Endpoint&,
                                                       OnAccepted) override {
    return absl::InvalidArgumentError("a tunnel accepts no connections");
  }
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override;
  std::unique_ptr<io::Connector> Resolve(
      const std::string& host, const OnResolved& on_resolved) override {
    return to_servers_.Resolve(host, on_resolved);
  }

 private:
  class Race;

  io::Clock& clock_;
  io::Network& to_servers_;
  Options options_;
  bool tunnel_won_last_ = false;
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_TUNNEL_H_
