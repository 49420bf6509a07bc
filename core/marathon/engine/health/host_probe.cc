#include "core/marathon/engine/health/host_probe.h"

#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "core/marathon/engine/health/checks.h"

namespace quorate::marathon {
namespace {

std::set<io::Endpoint> EndpointsOnHostOf(const Instance& instance) {
  std::set<io::Endpoint> endpoints;
  if (const Agent& agent = *instance.agent; agent.port != 0) {
    endpoints.insert({agent.ip, static_cast<uint16_t>(agent.port)});
  }
  if (instance.spec->app() == nullptr) return endpoints;
  for (const HealthCheckSpec& check : instance.spec->app()->health_checks) {
    if (check.RunsOnExecutor()) continue;
    const absl::StatusOr<ProbeTarget> target = TargetOf(instance, check);
    if (target.ok()) endpoints.insert(target->endpoint);
  }
  return endpoints;
}

}  // namespace

// io::Network has one code for a refusal and for a host without a route, so the
// C library's text for ECONNREFUSED decides.
bool IsRefusal(const absl::Status& status) {
  return absl::IsUnavailable(status) &&
         absl::StrContains(status.message(), "refused");
}

HostProbe::HostProbe(io::Clock& clock, Prober& prober, const Instance& instance,
                     io::Duration wait_limit, Done done)
    : done_(std::move(done)) {
  for (const io::Endpoint& endpoint : EndpointsOnHostOf(instance)) {
    probes_.push_back(
        prober.Start({.protocol = ProbeTarget::Protocol::kTcp,
                      .endpoint = endpoint,
                      .timeout = wait_limit,
                      .owner = instance.spec->id},
                     /*read_body=*/false, [this](const auto& response) {
                       if (response.ok() || IsRefusal(response.status()))
                         Finish(true);
                     }));
  }
  timeout_.Start(clock, wait_limit, [this] { Finish(false); });
}

void HostProbe::Finish(bool answered) {
  probes_.clear();
  timeout_.Cancel();
  std::exchange(done_, nullptr)(answered);
}

}  // namespace quorate::marathon
