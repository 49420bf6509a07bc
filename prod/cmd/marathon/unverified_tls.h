// TLS client connections that accept any certificate.
//
// They are only for HTTPS health and readiness checks, which in Marathon test
// that a task answers and not who it is. They must not carry secrets.

#ifndef QUORATE_PROD_CMD_MARATHON_UNVERIFIED_TLS_H_
#define QUORATE_PROD_CMD_MARATHON_UNVERIFIED_TLS_H_

#include <memory>

#include "absl/status/statusor.h"
#include "io/network.h"

namespace quorate::prod {

// Wraps the connections of `network`, which must outlive the result. A failed
// handshake is reported through Listener::OnClosed. Listen is not supported.
absl::StatusOr<std::unique_ptr<io::Network>> NewUnverifiedTlsNetwork(
    io::Network& network);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MARATHON_UNVERIFIED_TLS_H_
