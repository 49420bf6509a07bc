// Messages between our own processes: length- and CRC-framed payloads over a
// byte stream, after a handshake.
//
// On the wire: the greeting "QRT/1\n" and a handshake frame from each side,
// then frames. A frame is a little-endian u32 length, a u32 CRC-32C over the
// payload, and the payload. A bad length, checksum or handshake closes the
// link: the stream is corrupt or the peer is not a Quorate process.
//
// No HTTP method begins like the greeting, so both protocols share a port
// (port.h).

#ifndef QUORATE_CORE_PROTOCOL_LINK_LINK_H_
#define QUORATE_CORE_PROTOCOL_LINK_LINK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::wire {

inline constexpr absl::string_view kGreeting = "QRT/1\n";
inline constexpr size_t kMaxFrameBytes = 64 << 20;
// A link that has more than this queued refuses further messages.
inline constexpr size_t kMaxQueuedBytes = 128 << 20;
// Every release raises the protocol version, and the previous release's becomes
// the oldest. Version 4 is that of 3.5. All versions have the same frames, and
// nothing stores a version.
inline constexpr uint32_t kProtocolVersion = 5;
inline constexpr uint32_t kOldestProtocolVersion = kProtocolVersion - 1;

enum class Purpose : uint32_t {
  kLog = 1,
  kAgent = 2,
  kDetector = 3,  // The peer wants leader announcements.
};

// The inclusive range of protocol versions that a program supports. It has the
// previous release's, so that nodes can be upgraded and downgraded one by one.
struct Versions {
  uint32_t oldest = kOldestProtocolVersion;
  uint32_t newest = kProtocolVersion;

  friend bool operator==(const Versions&, const Versions&) = default;
};

// Returns the highest version that both sides support. If there is none,
// returns FailedPrecondition with a message for the operator of the program
// that supports `mine`.
absl::StatusOr<uint32_t> CommonVersion(const Versions& mine,
                                       const Versions& peers);

class Authenticator;

struct Handshake {
  Purpose purpose = Purpose::kLog;
  Versions versions;
  // 16 bytes, or empty when the sender does not know its cluster yet. Links
  // between different non-empty clusters are refused, as are those between
  // programs without a version in common.
  std::string cluster_id;
  std::string node_id;   // Log member id or agent id; may be empty.
  io::Endpoint address;  // Where the sender itself can be reached.

  // In this side's own handshake: authenticates the link, and outlives it.
  // Without one, the link is anonymous.
  Authenticator* authenticator = nullptr;
  // In the peer's handshake on an established link: the principal whose secret
  // both sides have proved to know. Empty if the link is anonymous.
  std::string principal;
};

// One established link: both handshakes are done. Destroying it closes.
class Link {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // `payload` is valid only during the call.
    virtual void OnMessage(absl::string_view payload) = 0;
    // The last callback.
    virtual void OnClosed(const absl::Status& reason) = 0;
  };

  virtual ~Link() = default;
  // Starts delivering messages to `listener`, which must outlive the link.
  virtual void Start(Listener* listener) = 0;
  // Returns false and drops the message, as the network might, if the link is
  // closed or its queue is full; protocols retransmit. Always returns false for
  // a payload above kMaxFrameBytes.
  virtual bool Send(absl::string_view payload) = 0;
  virtual const Handshake& peer() const = 0;
  // The highest protocol version that both sides support.
  virtual uint32_t version() const = 0;
  virtual io::Endpoint peer_address() const = 0;
};

// Maintains a link to one endpoint: it dials, and after a loss dials again with
// jittered exponential back-off. Destroying it closes the link.
class Dialer {
 public:
  struct Options {
    io::Duration connect_timeout = std::chrono::seconds(5);
    io::Duration handshake_timeout = std::chrono::seconds(5);
    io::Duration min_backoff = std::chrono::milliseconds(50);
    io::Duration max_backoff = std::chrono::seconds(2);
    // Redials without a delay after the loss of a link that was up for longer
    // than `max_backoff`. This is for the few callers that must know quickly
    // whether the peer is alive.
    bool redials_at_once = false;
  };
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnUp(const Handshake& peer) = 0;
    virtual void OnMessage(absl::string_view payload) = 0;
    virtual void OnDown(const absl::Status& reason) = 0;
    // An attempt has failed; the next one follows. Nothing may be destroyed in
    // this call.
    virtual void OnUnreachable(const absl::Status& /*reason*/) {}
    // There is no link because the peer at the endpoint is another program,
    // belongs to another cluster or has an incompatible version, or because
    // authentication failed. Called once for each reason, and with OK when the
    // problem is resolved.
    virtual void OnRefused(const absl::Status& /*reason*/) {}
  };

  virtual ~Dialer() = default;
  // Returns false if there is no link at the moment.
  virtual bool Send(absl::string_view payload) = 0;
  virtual bool up() const = 0;
  // The link's protocol version, or 0 if there is no link.
  virtual uint32_t version() const = 0;
};

// `mine` is called for each attempt, so the handshake may change.
std::unique_ptr<Dialer> NewDialer(io::Clock& clock, io::Network& network,
                                  io::Endpoint to,
                                  std::function<Handshake()> mine,
                                  Dialer::Options options, uint64_t jitter_seed,
                                  Dialer::Listener* listener);

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_LINK_LINK_H_
