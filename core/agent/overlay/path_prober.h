// Pings the other hosts through the tunnel with packets of the full size, one
// host at a time, to find a blocked port or a wrong MTU.

#ifndef QUORATE_CORE_AGENT_OVERLAY_PATH_PROBER_H_
#define QUORATE_CORE_AGENT_OVERLAY_PATH_PROBER_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/agent/overlay/host_updater.h"
#include "core/overlay/table.h"

namespace quorate::agent {

class PathProber {
 public:
  static constexpr io::Duration kPause = std::chrono::seconds(2);
  static constexpr int kMaxReported = 16;

  // The references outlive the prober. `on_result` runs after each probe.
  PathProber(io::Clock& clock, io::HostNetwork& host,
             const overlay::Table& table, const HostUpdater& updater,
             std::function<void()> on_result)
      : clock_(clock),
        host_(host),
        table_(table),
        updater_(updater),
        on_result_(std::move(on_result)) {}

  // Call it once.
  void Start();
  void AddTo(overlay::Report& report) const;

 private:
  struct Failure {
    std::string result;
    bool repeated = false;  // One failure may come from a peer that starts.
  };

  const overlay::Entry* NextPeer();
  void Probe();

  io::Clock& clock_;
  io::HostNetwork& host_;
  const overlay::Table& table_;
  const HostUpdater& updater_;
  const std::function<void()> on_result_;
  std::map<std::string, Failure> failures_;  // By the peer's key.
  size_t round_ = 0;
  size_t position_ = 0;
  absl::Status problem_;
  std::unique_ptr<io::Job> job_;
  io::Timer timer_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_PATH_PROBER_H_
