// One listening port for HTTP and for our own links.

#ifndef QUORATE_CORE_PROTOCOL_LINK_PORT_H_
#define QUORATE_CORE_PROTOCOL_LINK_PORT_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/protocol/link/link.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::wire {

// Dispatches each connection by its first bytes. A link goes to `on_link` after
// its handshake; any other connection goes to `on_http` with the bytes read so
// far. A connection that is silent for 10 s counts as an idle HTTP client. A
// handshake must finish within 10 s, and at most 10,000 connections are kept
// waiting.
//
// The accepted links share one budget for incomplete and unsent frames. When it
// is exceeded, the links that have stalled longest are closed.
class Port {
 public:
  static constexpr size_t kMaxTotalLinkBytes = 2 * kMaxQueuedBytes;

  struct Callbacks {
    std::function<void(std::unique_ptr<io::Connection>, std::string first)>
        on_http;
    std::function<void(std::unique_ptr<Link>)> on_link;
    // Returns this side's handshake for the purpose that the peer requests.
    std::function<absl::StatusOr<Handshake>(const Handshake& peer)> handshake;
    // Optional. The process is short of descriptors and should close idle
    // connections.
    std::function<void()> on_shortage;
    // Optional. A link was refused, because its peer failed to authenticate.
    std::function<void(const io::Endpoint& peer, const absl::Status& reason)>
        on_refused;
    // Optional. Runs before `handshake`, and refuses the link with an error.
    // The peer is told the message of an Unauthenticated one.
    std::function<absl::Status(const io::Connection&, const Handshake& peer)>
        admit_link = nullptr;
  };

  virtual ~Port() = default;
  virtual io::Endpoint local() const = 0;
};

// `clock` outlives the port. Errors are those of Network::Listen.
absl::StatusOr<std::unique_ptr<Port>> OpenPort(io::Clock& clock,
                                               io::Network& network,
                                               const io::Endpoint& at,
                                               Port::Callbacks callbacks);

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_LINK_PORT_H_
