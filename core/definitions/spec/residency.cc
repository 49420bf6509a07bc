#include "core/definitions/spec/residency.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"

namespace quorate::marathon {
namespace {

// The id names a directory on the agent.
constexpr size_t kMaxAppBytesInVolumeId = 100;

void AppendResources(const ResourceSpec& resources, std::string& shape) {
  for (const double value : {resources.cpus, resources.mem, resources.disk}) {
    absl::StrAppend(&shape, " ", std::llround(value * 1000));
  }
  absl::StrAppend(&shape, " ", resources.gpus);
}

void AppendApp(const RunSpec& spec, std::string& shape) {
  for (const ResourceSpec& part : ResourceParts(spec))
    AppendResources(part, shape);
  for (const int port : RequestedHostPorts(spec))
    absl::StrAppend(&shape, " port:", port);
}

void AppendPod(const RunSpec& spec, const Pod& pod, std::string& shape) {
  shape += " pod";
  AppendResources(spec.executor_resources.value_or(kDefaultExecutorResources),
                  shape);
  for (const PodContainer& container : pod.containers) {
    AppendResources(container.resources, shape);
    for (const PodEndpoint& port : container.endpoints) {
      if (port.host_port) absl::StrAppend(&shape, " port:", *port.host_port);
    }
  }
}

}  // namespace

std::vector<const VolumeSpec*> PersistentVolumesOf(const RunSpec& spec) {
  std::vector<const VolumeSpec*> volumes;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (volume.persistent) volumes.push_back(&volume);
  }
  return volumes;
}

std::string ReservationShape(const RunSpec& spec) {
  if (!HasPersistentVolumes(spec)) return "";
  std::string shape = spec.role;
  if (spec.app()) {
    AppendApp(spec, shape);
  } else {
    AppendPod(spec, *spec.pod(), shape);
  }
  std::vector<const VolumeSpec*> volumes = PersistentVolumesOf(spec);
  std::ranges::sort(volumes, {}, NameOfVolume);
  for (const VolumeSpec* volume : volumes) {
    absl::StrAppend(&shape, " ", NameOfVolume(volume), "/",
                    volume->persistent->type, "/", volume->persistent->size);
  }
  return shape;
}

std::string VolumeLayout(const RunSpec& spec) {
  std::vector<const VolumeSpec*> volumes = PersistentVolumesOf(spec);
  if (volumes.empty()) return "";
  std::ranges::sort(volumes, {}, NameOfVolume);
  std::string layout = absl::StrCat(spec.app() ? "an app" : "a pod",
                                    " with the role '", spec.role, "'");
  for (const VolumeSpec* volume : volumes) {
    const PersistentVolume& disk = *volume->persistent;
    absl::StrAppend(&layout, " and the ", disk.type, " volume '",
                    NameOfVolume(volume), "'");
    // A MOUNT disk cannot be resized.
    if (disk.type == "mount")
      absl::StrAppend(&layout, " of ", disk.size, " MiB");
  }
  return layout;
}

std::vector<ResourceSpec> ResourceParts(const RunSpec& spec) {
  std::vector<ResourceSpec> parts;
  if (const App* app = spec.app()) {
    parts.push_back(app->resources);
    if (app->executor.empty() || app->executor == "//cmd") return parts;
  } else {
    for (const PodContainer& container : spec.pod()->containers) {
      parts.push_back(container.resources);
    }
  }
  parts.push_back(spec.executor_resources.value_or(kDefaultExecutorResources));
  return parts;
}

std::vector<int> RequestedHostPorts(const RunSpec& spec) {
  std::vector<int> ports;
  const auto add = [&](const auto& mappings) {
    for (const auto& mapping : mappings) {
      if (mapping.host_port) ports.push_back(*mapping.host_port);
    }
  };
  if (const App* app = spec.app()) {
    for (const PortDefinition& port : app->port_definitions) {
      ports.push_back(app->require_ports ? port.port : 0);
    }
    if (app->container) add(app->container->port_mappings);
  } else {
    for (const PodContainer& each : spec.pod()->containers) add(each.endpoints);
  }
  return ports;
}

std::string SandboxPathOf(const VolumeSpec& volume) {
  return volume.name.empty() ? volume.container_path : "volumes/" + volume.name;
}

const std::string& NameOfVolume(const VolumeSpec* volume) {
  return volume->name.empty() ? volume->container_path : volume->name;
}

std::string VolumeId(absl::string_view instance_id, const VolumeSpec& volume,
                     const VolumeIds* adopted) {
  if (adopted != nullptr) {
    const auto stored = adopted->find(NameOfVolume(&volume));
    if (stored != adopted->end()) return stored->second;
  }
  constexpr absl::string_view kMarker = ".instance-";
  const size_t marker = instance_id.rfind(kMarker);
  return absl::StrCat(
      instance_id.substr(0, std::min(marker, kMaxAppBytesInVolumeId)), "#",
      NameOfVolume(&volume), "#", instance_id.substr(marker + kMarker.size()));
}

}  // namespace quorate::marathon
