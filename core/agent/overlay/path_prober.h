// Pings the other hosts through the tunnel with packets of the full size, one
// host at a time, to find a blocked port or a wrong MTU.

#ifndef QUORATE_CORE_AGENT_OVERLAY_PATH_PROBER_H_
#define QUORATE_CORE_AGENT_OVERLAY_PATH_PROBER_H_

#include <map>
#include <string>

#include "core/network/overlay/host_config.h"
#include "core/network/overlay/table.h"
#include "io/host_network.h"

namespace quorate::agent {

class PathProber {
 public:
  static constexpr int kMaxReported = 16;

  // The references outlive the prober.
  PathProber(io::HostNetwork& host, const overlay::Table& table,
             const overlay::HostConfig& config)
      : host_(host), table_(table), config_(config) {}

  void OnAnswer(const io::ProbeAnswer& answer);
  // The gateway of the host whose turn it is, unless that has answered; or 0.
  overlay::Address awaited() const {
    return passed_ == Passed::kNone ? gateway_ : 0;
  }
  // Judges that host, and probes the next.
  void NextTurn();
  void AddTo(overlay::Report& report) const;

 private:
  enum class Passed { kNone, kSmall, kAll };
  struct Failure {
    Passed passed = Passed::kAll;
    bool repeated = false;  // One failure may come from a peer that starts.
  };

  const overlay::Entry* NextPeer();

  io::HostNetwork& host_;
  const overlay::Table& table_;
  const overlay::HostConfig& config_;
  std::map<std::string, Failure> failures_;  // By the peer's key.
  size_t round_ = 0;
  size_t position_ = 0;
  // These describe the current turn.
  std::string peer_;
  overlay::Address gateway_ = 0;
  Passed passed_ = Passed::kAll;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_PATH_PROBER_H_
