#include "core/marathon/spec/replacement.h"

#include <algorithm>
#include <vector>

#include "core/marathon/spec/encoding.h"

namespace quorate::marathon {
namespace {

bool HasCheckOnPort(const TaskTemplate& task) {
  using enum HealthCheckSpec::Protocol;
  return task.check || !task.readiness_checks.empty() ||
         std::ranges::any_of(
             task.health_checks, [](const HealthCheckSpec& check) {
               return check.protocol != kCommand && check.protocol != kImage;
             });
}

// The ports that are set up at the launch. A load balancer reaches any other
// one at the container's own address.
std::vector<PortMapping> LaunchedPorts(const Service& service) {
  std::vector<PortMapping> ports;
  for (const ServiceRoute& route : service.routes) {
    if (route.port.host_port || route.port.container_port == 0 ||
        HasCheckOnPort(service.task))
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

// `shared` decides whether a writer takes a lock, and is nothing to a reader.
std::vector<Mount> LaunchedMounts(std::vector<Mount> mounts) {
  for (Mount& mount : mounts) {
    if (auto* named = std::get_if<Mount::NamedVolume>(&mount.source))
      named->shared |= mount.read_only;
  }
  return mounts;
}

// Only a launch shows whether the image passes this check.
bool StartsToRequireMounts(const Service& before, const Service& after) {
  return after.image_volumes == ImageVolumes::kRequireMount &&
         before.image_volumes != after.image_volumes;
}

}  // namespace

bool NeedsNewInstances(const RunSpec& before, const RunSpec& after) {
  if (!ConfigDiffers(before, after)) return false;
  if (!IsComposeService(before) || !IsComposeService(after)) return true;
  const Service old = DecodeService(before);
  const Service next = DecodeService(after);
  return old.task != next.task || old.mode != next.mode ||
         LaunchedMounts(old.mounts) != LaunchedMounts(next.mounts) ||
         LaunchedPorts(old) != LaunchedPorts(next) ||
         RoutesLeaveFirstPort(old, next) || StartsToRequireMounts(old, next);
}

Version SettingsVersionOf(const RunSpec& spec) {
  return IsComposeService(spec) ? spec.version : spec.last_config_change_at;
}

}  // namespace quorate::marathon
