// Passes a login or a logout of the web UI to the leading master, which keeps
// the sessions.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_SESSION_RELAY_H_
#define QUORATE_CORE_FRAMEWORK_HOST_SESSION_RELAY_H_

#include <list>
#include <optional>

#include "core/base/http/client.h"
#include "core/base/http/server.h"
#include "io/environment.h"

namespace quorate::framework_host {

class SessionRelay {
 public:
  explicit SessionRelay(io::Environment& environment)
      : environment_(environment) {}

  // This server has accepted the request's login. The status is 501 if the
  // masters have no session for it, and the page then keeps to the password.
  void Forward(const std::optional<io::Endpoint>& master,
               const http::Request& request, http::Responder responder);

 private:
  io::Environment& environment_;
  std::list<http::ClientConnection> connections_;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_SESSION_RELAY_H_
