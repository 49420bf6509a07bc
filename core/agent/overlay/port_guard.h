// Closes the guarded host ports of network/addresses/restricted_ports.h, with
// or without the cluster network. The rules outlive the agent's process.
//
// Nothing is closed before a master has named the cluster's hosts, because that
// could cut off a load balancer.

#ifndef QUORATE_CORE_AGENT_OVERLAY_PORT_GUARD_H_
#define QUORATE_CORE_AGENT_OVERLAY_PORT_GUARD_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/network/addresses/restricted_ports.h"
#include "core/network/overlay/overlay.pb.h"
#include "io/clock.h"
#include "io/host_network.h"

namespace quorate::agent {

class PortGuard {
 public:
  // The rules return this soon after a firewall's reload, or after a failure.
  static constexpr io::Duration kCheckInterval = std::chrono::seconds(5);

  // The references outlive this object. `on_result` runs when the report may
  // have changed.
  PortGuard(io::Clock& clock, io::HostNetwork& host, std::string table,
            std::function<void()> on_result)
      : clock_(clock),
        host_(host),
        table_(std::move(table)),
        on_result_(std::move(on_result)) {}

  // Replaces the ports of all containers.
  void SetPorts(overlay::RestrictedPorts ports);
  void OnUpdate(const overlay::Update& update);
  void AddTo(overlay::Report& report) const;

 private:
  void Write();

  io::Clock& clock_;
  io::HostNetwork& host_;
  const std::string table_;
  const std::function<void()> on_result_;
  overlay::RestrictedPorts ports_;
  bool master_has_answered_ = false;
  std::optional<std::set<std::string>> networks_;  // A master of 3.5 has none.
  std::set<overlay::Address> callers_;
  std::optional<std::string> written_;  // No value if the rules are in doubt.
  uint32_t generation_ = 0;             // That of the host's rules before then.
  std::string obstacle_;
  bool writing_ = false;
  std::unique_ptr<io::Job> job_;
  io::Timer timer_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_PORT_GUARD_H_
