// Keeps the host's own firewall open for tasks, and reports what it cannot
// open. Docker and ufw change that firewall whenever they start.

#ifndef QUORATE_CORE_AGENT_OVERLAY_FIREWALL_WATCH_H_
#define QUORATE_CORE_AGENT_OVERLAY_FIREWALL_WATCH_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "core/agent/overlay/host_updater.h"

namespace quorate::agent {

class FirewallWatch {
 public:
  // A burst of changes causes one check in this time.
  static constexpr io::Duration kInterval = std::chrono::seconds(1);
  // Changes of legacy iptables do not show in the generation of the rules.
  static constexpr io::Duration kMaxAge = std::chrono::seconds(15);

  // The references outlive this object. `bridge` is the device of the agent's
  // default network.
  FirewallWatch(io::Clock& clock, io::HostNetwork& host,
                const HostUpdater& updater, std::string bridge,
                std::function<void()> on_result)
      : clock_(clock),
        host_(host),
        updater_(updater),
        bridge_(std::move(bridge)),
        on_result_(std::move(on_result)) {}

  void Start();
  // A sentence with the remedy, or "".
  const std::string& obstacle() const { return obstacle_; }
  // The address of a container that was lately refused the metadata service, or
  // "".
  const std::string& wants_metadata() const { return wants_metadata_; }

 private:
  void Look();

  io::Clock& clock_;
  io::HostNetwork& host_;
  const HostUpdater& updater_;
  const std::string bridge_;
  const std::function<void()> on_result_;
  uint32_t generation_ = 0;
  io::Instant due_ = io::Instant::min();
  std::string obstacle_;
  std::string wants_metadata_;
  std::unique_ptr<io::Job> job_;
  std::unique_ptr<io::Job> change_;
  io::Timer timer_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_FIREWALL_WATCH_H_
