// Keeps the host's network equal to a HostPlan. It applies changes one batch at
// a time. After any failure, and when a firewall's reload has removed its
// table, it applies the whole plan again.

#ifndef QUORATE_CORE_AGENT_OVERLAY_HOST_UPDATER_H_
#define QUORATE_CORE_AGENT_OVERLAY_HOST_UPDATER_H_

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/network/overlay/host_plan.h"
#include "io/clock.h"
#include "io/host_network.h"

namespace quorate::agent {

class HostUpdater {
 public:
  static constexpr io::Duration kCheckInterval = std::chrono::seconds(1);
  // After a failure, and on a host without tasks on the network.
  static constexpr io::Duration kSlowInterval = std::chrono::seconds(5);
  static constexpr io::Duration kCallTimeout = std::chrono::minutes(1);

  // The references outlive the updater. `on_result` runs after each batch.
  HostUpdater(io::Clock& clock, io::HostNetwork& host, overlay::HostPlan& plan,
              std::function<void()> on_result)
      : clock_(clock),
        host_(host),
        plan_(plan),
        on_result_(std::move(on_result)) {}

  // Must precede Update. The host's own part of `config` is filled in later.
  void Configure(const overlay::HostConfig& config);
  // Calls `done`, which may be null, when the host has the plan as it is now.
  void Update(io::Job::Done done);

  bool configured() const { return wanted_.has_value(); }
  bool working() const { return configured() && intact_; }
  // Like working, but false while the whole plan is being applied.
  bool built() const { return working() && (!rebuilding_ || calls_.empty()); }
  const overlay::HostConfig& config() const { return config_; }
  const absl::Status& problem() const { return problem_; }
  const std::string& public_key() const { return public_key_; }

 private:
  void Begin();
  void Enqueue(const std::vector<io::HostCall>& calls);
  void CallNext();
  void OnOutput(const absl::StatusOr<std::string>& output);
  void Finish(const absl::Status& status);
  void Check();

  io::Clock& clock_;
  io::HostNetwork& host_;
  overlay::HostPlan& plan_;
  const std::function<void()> on_result_;
  std::optional<overlay::HostConfig> wanted_;
  overlay::HostConfig config_;
  bool intact_ = false;      // The host has all that was taken from the plan.
  bool rebuilding_ = false;  // The current batch has the whole plan.
  absl::Status problem_;
  std::string public_key_;
  std::deque<io::HostCall> calls_;      // The first is running.
  std::vector<io::Job::Done> waiting_;  // For the next batch.
  std::vector<io::Job::Done> served_;   // By the current batch.
  std::unique_ptr<io::Job> job_;
  io::Instant rules_seen_at_;  // A call that needs the rules has succeeded.
  io::Timer timer_;  // The deadline of a call, or else the next check.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_HOST_UPDATER_H_
