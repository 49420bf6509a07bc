#include "core/definitions/spec/replacement.h"

#include <algorithm>
#include <vector>

#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {
namespace {

bool HasCheckOnPort(const TaskTemplate& task) {
  using enum HealthCheckSpec::Protocol;
  const auto uses_port = [](const HealthCheckSpec& check) {
    return check.protocol != kCommand && check.protocol != kImage;
  };
  return (task.check && uses_port(*task.check)) ||
         !task.readiness_checks.empty() ||
         std::ranges::any_of(task.health_checks, uses_port);
}

// The ports that agents map. A load balancer reaches any other
// one at the container's own address.
std::vector<PortMapping> LaunchedPorts(const Service& service) {
  std::vector<PortMapping> ports;
  for (const ServiceRoute& route : service.routes) {
    if (route.port.host_port || PublishedUdpPortOf(route.port) != 0 ||
        route.port.container_port == 0 || HasCheckOnPort(service.task))
      ports.emplace_back(route.port).service_port = 0;
  }
  return ports;
}

// A program may listen on $PORT, which is the first port at its launch.
bool RoutesLeaveFirstPort(const Service& before, const Service& after) {
  return !before.routes.empty() && !after.routes.empty() &&
         std::ranges::none_of(after.routes, [&](const ServiceRoute& route) {
           return route.port.container_port ==
                  before.routes.front().port.container_port;
         });
}

// A writer that is not `shared` takes a lock at its launch. Shared writers
// ignore that lock, so its holder can stay when they join it.
bool ServesAs(Mount launched, const Mount& wanted) {
  auto* old = std::get_if<Mount::NamedVolume>(&launched.source);
  const auto* next = wanted.As<Mount::NamedVolume>();
  if (old != nullptr && next != nullptr && (next->shared || wanted.read_only))
    old->shared = next->shared;
  return launched == wanted;
}

// Only a launch shows whether the image passes this check.
bool StartsToRequireMounts(const Service& before, const Service& after) {
  return after.image_volumes == ImageVolumes::kRequireMount &&
         before.image_volumes != after.image_volumes;
}

// A definition that release 3.1 has stored has no checksum. A step that is
// added or removed also changes the dependencies.
bool ChangesSteps(const Service& before, const Service& after) {
  return before.compose.steps != after.compose.steps &&
         (before.dependencies != after.dependencies ||
          (!before.compose.steps.empty() && !after.compose.steps.empty()));
}

}  // namespace

bool NeedsNewInstances(const RunSpec& before, const RunSpec& after) {
  if (!ConfigDiffers(before, after)) return false;
  if (!PoliciesOf(before).adopts_settings || !PoliciesOf(after).adopts_settings)
    return true;
  const Service old = DecodeService(before);
  const Service next = DecodeService(after);
  return old.task != next.task || old.mode != next.mode ||
         old.schedule.cron.empty() != next.schedule.cron.empty() ||
         ChangesSteps(old, next) ||
         !std::ranges::equal(old.mounts, next.mounts, ServesAs) ||
         LaunchedPorts(old) != LaunchedPorts(next) ||
         RoutesLeaveFirstPort(old, next) || StartsToRequireMounts(old, next);
}

Version SettingsVersionOf(const RunSpec& spec) {
  return PoliciesOf(spec).adopts_settings ? spec.version : spec.config;
}

}  // namespace quorate::marathon
