// Passes the web UI's requests on to Marathon and Chronos, so that a browser
// needs only the address of one master.
//
//   GET /ui/marathon/v2/apps   becomes   GET /v2/apps   at the leading Marathon
//
// A request keeps its caller's login, and the framework authorizes it. The
// master adds no rights, and never repeats a request.
//
// A master with logins first checks that the framework asks for one too. A
// framework that does not may rely on a firewall, which every user of the
// master would get around. A master without logins passes on no login, because
// it cannot tell who has registered the framework.

#ifndef QUORATE_CORE_MASTER_UI_FRAMEWORK_PROXY_H_
#define QUORATE_CORE_MASTER_UI_FRAMEWORK_PROXY_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/server.h"
#include "core/base/http/url.h"
#include "core/security/auth/config.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::master::ui {

// A registered framework that has the name of the wanted program.
struct NamedFramework {
  std::string principal;
  std::string webui_url;
  bool connected = true;
};

// Chooses the address of `program`, "marathon" or "chronos". Any framework can
// take that name, so a master with logins needs it as an authenticated
// principal. A master without logins would open a framework that only a
// firewall protects, so it needs the operator's `relay_without_logins`.
absl::StatusOr<http::Url> ChooseFramework(std::vector<NamedFramework> named,
                                          const std::string& program,
                                          const auth::Config& security,
                                          bool relay_without_logins);

class FrameworkProxy {
 public:
  static constexpr size_t kMaxRequests = 1000;
  // How long the framework may stay silent. Event streams have heartbeats.
  static constexpr io::Duration kTimeout = std::chrono::seconds(28);
  // How long the proxy remembers that a framework asks for a login.
  static constexpr io::Duration kLoginCheckInterval = std::chrono::seconds(10);

  // `clock` and `network` outlive the proxy. Destruction cuts all requests.
  FrameworkProxy(io::Clock& clock, io::Network& network, bool with_logins);
  ~FrameworkProxy();

  // Serves a request below /ui/PROGRAM. Answers 404 for a path outside the
  // frameworks' APIs, 501 if only one side has logins, 502 if `url` does not
  // answer, and 503 at kMaxRequests.
  void Forward(const std::string& program, const http::Url& url,
               http::Request request, http::Responder responder);

  size_t requests() const { return exchanges_.size(); }

 private:
  struct Exchange;

  void CheckLoginsAndSend(uint64_t id, const io::Endpoint& address);
  void Send(uint64_t id, const io::Endpoint& address);
  // Drops a request, and answers it if it has no response yet.
  void End(uint64_t id, const absl::Status& cause);

  io::Clock& clock_;
  io::Network& network_;
  const bool with_logins_;
  // The addresses that have asked for a login, and when.
  std::map<io::Endpoint, io::Instant> checked_;
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Exchange>> exchanges_;
};

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_FRAMEWORK_PROXY_H_
