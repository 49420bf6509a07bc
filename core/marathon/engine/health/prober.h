// Makes the HTTP, HTTPS and TCP requests of the checks that Marathon itself
// runs.

#ifndef QUORATE_CORE_MARATHON_ENGINE_HEALTH_PROBER_H_
#define QUORATE_CORE_MARATHON_ENGINE_HEALTH_PROBER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/budget/shares.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::marathon {

struct ProbeTarget {
  enum class Protocol { kTcp, kHttp, kHttps };
  Protocol protocol = Protocol::kHttp;
  io::Endpoint endpoint;
  std::string host;  // For the Host header.
  std::string path;
  io::Duration timeout{};
  std::string owner = {};  // The id of the app or pod.
};

// Empty for TCP.
struct ProbeResponse {
  int status = 0;
  std::string content_type;
  std::string body;  // Only if it was asked for.
};

class Prober {
 public:
  using Done = std::function<void(const absl::StatusOr<ProbeResponse>&)>;
  using PartyOf = std::function<budget::Party(const std::string& owner)>;

  // Further probes wait, so that checks cannot use up the file descriptors.
  static constexpr size_t kMaxConnections = 512;
  // A longer body is cut off.
  static constexpr size_t kMaxBodyBytes = 4096;

  // One request. Destroying it cancels the callback, and is allowed inside it.
  class Probe {
   public:
    virtual ~Probe() = default;
  };

  // HTTPS probes fail if `tls_network` is null. The prober outlives its probes.
  // With `party_of`, each party has a share of the connections.
  Prober(io::Clock& clock, io::Network& network, io::Network* tls_network,
         PartyOf party_of = nullptr);

  // Calls `done` once, from the event loop. The timeout starts when the probe
  // connects. Without `read_body` the probe ends at the response's header. A
  // probe that fails after this process has stalled is repeated, a few times at
  // most, because the stall may have used up its time.
  [[nodiscard]] std::unique_ptr<Probe> Start(ProbeTarget target, bool read_body,
                                             Done done);

 private:
  class Request;
  struct Queue {
    budget::Party party;
    size_t connections = 0;
    std::map<uint64_t, Request*> waiting;  // By ticket.
  };

  Queue& QueueOf(const std::string& owner);
  // The queue of the oldest probe that may connect now, or null.
  Queue* NextQueue();
  void AdmitLater();
  // Ticks while probes are open. A tick that is late shows a stall.
  void WatchForStalls();
  // The number of stalls so far, including one that is just ending.
  uint64_t CountStalls();

  io::Clock& clock_;
  io::Network& network_;
  io::Network* const tls_network_;
  const PartyOf party_of_;
  size_t connections_ = 0;
  uint64_t next_ticket_ = 0;
  std::map<std::string, Queue> queues_;  // By the party's name.
  bool admitting_ = false;
  io::Timer admit_;
  uint64_t stalls_ = 0;
  std::optional<io::Instant> tick_due_;
  io::Timer tick_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_HEALTH_PROBER_H_
