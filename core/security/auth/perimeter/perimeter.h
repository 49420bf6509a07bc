// Keeps the Internet away from a port that serves anything without a login.
//
//   auth::Perimeter perimeter(environment, config, Server::kAgent, masters,
//                             &hosts);
//   wire::OpenPort(clock, network, at, perimeter.Guard({.on_http = ...}));
//
// Such a port serves only its own machine, the private ranges, the cluster's
// hosts, and Config::trusted_networks. Any other peer gets status 403, or the
// refusal of its link, with the name of the flag that would admit it.
//
// The decision is made for a whole connection, before its first request is
// parsed, so no route and no protocol on the port can omit it.

#ifndef QUORATE_CORE_SECURITY_AUTH_PERIMETER_PERIMETER_H_
#define QUORATE_CORE_SECURITY_AUTH_PERIMETER_PERIMETER_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/coordination/election/master_names.h"
#include "core/protocol/link/port.h"
#include "core/security/auth/config.h"
#include "io/environment.h"

namespace quorate::auth {

// The kind of program, which determines the logins that it can ask for.
enum class Server { kMaster, kAgent, kFramework };

// Whether no HTTP client can read or change anything without a login.
bool RequiresLogins(const Config& config, Server server);

// Parses the value of --trusted_networks, as "203.0.113.0/24,198.51.100.7".
absl::StatusOr<std::vector<std::string>> ParseNetworks(absl::string_view list);
// Ignores the entries that are neither an IPv4 network nor an address.
bool NetworksContain(const std::vector<std::string>& networks,
                     absl::string_view ip);

// The public addresses that the cluster vouches for.
class OwnHosts {
 public:
  virtual ~OwnHosts() = default;

  virtual std::vector<std::string> Networks() = 0;
  // While this is false, as after a start, a request from any other address
  // gets status 503, so that a host of the cluster tries again.
  virtual bool IsComplete() = 0;
  // Whether the peer is a member of the cluster, whatever its address.
  virtual bool IsMember(const wire::Handshake& /*peer*/) { return false; }
  // Returns false if Networks is current. Otherwise the `done` of the latest
  // call runs within seconds, even if the attempt fails.
  virtual bool Refresh(const std::function<void()>& /*done*/) { return false; }
};

class Perimeter {
 public:
  using OnHttp = decltype(wire::Port::Callbacks::on_http);

  // Beyond this, a connection is judged without waiting for OwnHosts::Refresh.
  static constexpr size_t kMaxWaiting = 256;
  static constexpr size_t kMaxRefusedAgents = 10;

  // `configured` has the hosts that the program's flags name. `environment`,
  // `config` and `hosts`, which may be null, outlive the perimeter.
  Perimeter(io::Environment& environment, const Config& config, Server server,
            std::vector<election::NamedMaster> configured, OwnHosts* hosts);
  ~Perimeter();

  // The perimeter must outlive the port that gets the result.
  wire::Port::Callbacks Guard(wire::Port::Callbacks callbacks);
  // For a port that serves only HTTP.
  OnHttp GuardHttp(OnHttp serve);

  // The addresses of some agents that were refused lately, and still would be.
  std::vector<std::string> RefusedAgents();

 private:
  struct Waiting;

  bool IsTrusted(const io::Connection& connection);
  bool IsOwnHost(const std::string& ip);
  void OnConnection(std::unique_ptr<io::Connection> connection,
                    std::string first);
  void OnRefreshed();
  void Judge(std::unique_ptr<io::Connection> connection, std::string first);
  absl::Status AdmitLink(const io::Connection& connection,
                         const wire::Handshake& peer);
  void NoteRefusedAgent(const std::string& ip);
  http::Response Refusal(const http::Request& request);
  std::string Explain(const std::string& ip) const;

  io::Environment& environment_;
  const Config& config_;
  const Server server_;
  const std::vector<election::NamedMaster> configured_;
  OwnHosts* const hosts_;
  OnHttp serve_;
  // Made for the first public peer, so a private cluster looks nothing up.
  std::optional<election::MasterNames> names_;
  std::vector<std::unique_ptr<Waiting>> waiting_;
  std::map<std::string, io::Instant> refused_agents_;  // The expiry, by ip.
  std::optional<io::Instant> logged_at_;
  http::Server refusals_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_PERIMETER_PERIMETER_H_
