// While encryption is pending, runs WireGuard beside the clear tunnel, and
// finds the hosts whose packets arrive through it. A failure leaves the network
// as it is.

#ifndef QUORATE_CORE_AGENT_OVERLAY_ENCRYPTION_TRIAL_H_
#define QUORATE_CORE_AGENT_OVERLAY_ENCRYPTION_TRIAL_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/agent/overlay/host_updater.h"

namespace quorate::agent {

class EncryptionTrial {
 public:
  static constexpr io::Duration kInterval = std::chrono::seconds(4);

  // The references outlive this object. `on_result` runs when the report may
  // have changed.
  EncryptionTrial(io::Clock& clock, io::HostNetwork& host,
                  const overlay::HostPlan& plan, const HostUpdater& updater,
                  std::function<void()> on_result)
      : clock_(clock),
        host_(host),
        plan_(plan),
        updater_(updater),
        on_result_(std::move(on_result)) {}

  // Starts or ends the trial, as the table asks.
  void Follow();
  void AddTo(overlay::Report& report) const;

 private:
  void Run();
  void OnOutput(const absl::StatusOr<std::string>& output);

  io::Clock& clock_;
  io::HostNetwork& host_;
  const overlay::HostPlan& plan_;
  const HostUpdater& updater_;
  const std::function<void()> on_result_;
  bool running_ = false;
  std::optional<std::string> obstacle_;  // No value before the first result.
  std::string public_key_;
  std::set<overlay::Address> heard_;  // Subnets.
  std::unique_ptr<io::Job> job_;
  io::Timer timer_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_ENCRYPTION_TRIAL_H_
