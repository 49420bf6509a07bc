// TLS as a layer over an io::Network.
//
//   auto network = NewTlsNetwork(loop, tcp, {.enabled = true, .ca_file = ca});
//
// Connect reports success only after the handshake, so nothing is sent to a
// server that is not verified. The server's certificate must name the address
// that was dialed, or a host name that Resolve has returned it for. If the
// authorities are the cluster's own, any host name in the certificate that
// resolves to that address is enough, since peers announce only addresses.

#ifndef QUORATE_PROD_PLATFORM_TLS_NETWORK_H_
#define QUORATE_PROD_PLATFORM_TLS_NETWORK_H_

#include <memory>

#include "absl/status/statusor.h"
#include "io/clock.h"
#include "io/network.h"
#include "prod/platform/tls/options.h"

namespace quorate::prod {

// `clock` and `plain` outlive the result. InvalidArgument names the setting or
// the file that cannot be used.
absl::StatusOr<std::unique_ptr<io::Network>> NewTlsNetwork(
    io::Clock& clock, io::Network& plain, const TlsOptions& options);

// Whether the options need that layer at all.
bool NeedsTlsNetwork(const TlsOptions& options);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_TLS_NETWORK_H_
