#include "core/definitions/spec/run_spec.h"

#include <algorithm>

#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/named_mounts.h"

namespace quorate::marathon {
namespace {

// A copy without the fields that do not affect a running instance.
RunSpec ConfigOf(RunSpec spec) {
  spec.instances = 0;
  spec.version = spec.last_scaling_at = spec.config = Version();
  spec.claims_since = Version();
  spec.contested_claims.clear();
  if (App* app = std::get_if<App>(&spec.body)) {
    // Posting an answer back fills in this default, and must not restart.
    for (HealthCheckSpec& check : app->health_checks) {
      if (!check.port && !check.port_index) check.port_index = 0;
    }
  }
  return spec;
}

bool HasVolume(const RunSpec& spec, VolumeSpec::Kind kind) {
  return std::ranges::count(VolumesOf(spec), kind, &VolumeSpec::kind) > 0;
}

}  // namespace

bool ConfigDiffers(const RunSpec& a, const RunSpec& b) {
  return ConfigOf(a) != ConfigOf(b);
}

const std::vector<VolumeSpec>& VolumesOf(const RunSpec& spec) {
  static const auto* const kNone = new std::vector<VolumeSpec>;
  if (const Pod* pod = spec.pod()) return pod->volumes;
  return spec.app()->container ? spec.app()->container->volumes : *kNone;
}

ResourceSpec InstanceResources(const RunSpec& spec) {
  if (const App* app = spec.app()) return app->resources;
  ResourceSpec total =
      spec.executor_resources.value_or(kDefaultExecutorResources);
  for (const PodContainer& container : spec.pod()->containers) {
    total.cpus += container.resources.cpus;
    total.mem += container.resources.mem;
  }
  return total;
}

bool HasPersistentVolumes(const RunSpec& spec) {
  return HasVolume(spec, VolumeSpec::Kind::kPersistent);
}

bool HasHealthChecks(const RunSpec& spec) {
  if (const App* app = spec.app()) return !app->health_checks.empty();
  return std::ranges::any_of(spec.pod()->containers, [](const PodContainer& c) {
    return c.health_check.has_value();
  });
}

std::vector<int> ServicePorts(const RunSpec& spec) {
  std::vector<int> ports;
  const App* app = spec.app();
  if (app == nullptr) return ports;
  for (const PortDefinition& port : app->port_definitions) {
    ports.push_back(port.port);
  }
  if (app->container) {
    for (const PortMapping& mapping : app->container->port_mappings) {
      ports.push_back(mapping.service_port);
    }
  }
  return ports;
}

std::vector<std::string> PortNames(const RunSpec& spec) {
  std::vector<std::string> names;
  const App* app = spec.app();
  if (app == nullptr) return names;
  for (const PortDefinition& port : app->port_definitions) {
    names.push_back(port.name);
  }
  if (app->container) {
    for (const PortMapping& mapping : app->container->port_mappings) {
      names.push_back(mapping.name);
    }
  }
  return names;
}

std::string LaunchObstacle(const RunSpec& spec) {
  if (std::ranges::any_of(VolumesOf(spec), [](const VolumeSpec& volume) {
        return volume.external && !IsNamed(volume) && !IsFiles(volume);
      })) {
    return "external volumes need a volume driver, which the agents do not "
           "support; mount the storage on the agents and use a host volume "
           "instead";
  }
  return "";
}

}  // namespace quorate::marathon
