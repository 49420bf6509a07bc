// Probes the instances that this host calls, and has the host route around
// those that it cannot reach. It needs no master, and a round starts no
// process.

#ifndef QUORATE_CORE_AGENT_OVERLAY_PEER_WATCH_H_
#define QUORATE_CORE_AGENT_OVERLAY_PEER_WATCH_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "core/agent/overlay/host_updater.h"
#include "core/agent/overlay/path_prober.h"
#include "core/network/overlay/reachability.h"

namespace quorate::agent {

class PeerWatch {
 public:
  static constexpr int kRoundsPerPathProbe = 5;
  // The kernel notes only new connections, so open ones are listed this often.
  static constexpr int kRoundsPerListing = 150;
  static_assert(2 * kRoundsPerListing < overlay::Reachability::kRoundsToForget);

  // The references outlive this object. `on_result` runs when the report may
  // have changed.
  PeerWatch(io::Clock& clock, io::HostNetwork& host, overlay::HostPlan& plan,
            HostUpdater& updater, std::function<void()> on_result)
      : clock_(clock),
        host_(host),
        plan_(plan),
        updater_(updater),
        on_result_(std::move(on_result)),
        paths_(host, plan.table(), updater.config()) {}

  void Start();
  // Resumes the rounds, which stop while there is no other host.
  void OnTableChanged();
  void AddTo(overlay::Report& report) const;

 private:
  bool IsAlone() const;
  absl::Status RunRound();
  void Watch(overlay::Address address);
  void ListConnections();

  io::Clock& clock_;
  io::HostNetwork& host_;
  overlay::HostPlan& plan_;
  HostUpdater& updater_;
  const std::function<void()> on_result_;
  overlay::Reachability reachability_;
  PathProber paths_;
  uint64_t round_ = 0;
  bool listed_ = false;
  bool resting_ = false;
  absl::Status problem_;
  std::unique_ptr<io::Job> listing_;
  io::Timer timer_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_PEER_WATCH_H_
