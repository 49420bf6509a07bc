// Marathon's network. It answers health and readiness probes in place of the
// tasks, and passes all other traffic on.

#ifndef QUORATE_SIM_SIMULATE_CLUSTER_PROBE_NETWORK_H_
#define QUORATE_SIM_SIMULATE_CLUSTER_PROBE_NETWORK_H_

#include <functional>
#include <memory>
#include <utility>

#include "io/clock.h"
#include "io/network.h"

namespace quorate::whatif {

class ProbeNetwork final : public io::Network {
 public:
  // kNotReady passes a health check, and fails a readiness check.
  enum class Answer { kNoProbe, kPasses, kRefused, kSilence, kNotReady };
  using Oracle = std::function<Answer(const io::Endpoint& target)>;

  // `clock` and `network` outlive this object.
  ProbeNetwork(io::Clock& clock, io::Network& network, Oracle oracle)
      : clock_(clock), network_(network), oracle_(std::move(oracle)) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override;
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override;

 private:
  io::Clock& clock_;
  io::Network& network_;
  const Oracle oracle_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_CLUSTER_PROBE_NETWORK_H_
