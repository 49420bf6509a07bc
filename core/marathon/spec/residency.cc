#include "core/marathon/spec/residency.h"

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

void AppendApp(const RunSpec& spec, const App& app, std::string& shape) {
  AppendResources(app.resources, shape);
  if (!app.executor.empty() && app.executor != "//cmd") {
    AppendResources(spec.executor_resources.value_or(kDefaultExecutorResources),
                    shape);
  }
  for (const PortDefinition& port : app.port_definitions) {
    absl::StrAppend(&shape, " port:", app.require_ports ? port.port : 0);
  }
  for (const PortMapping& port : app.container->port_mappings) {
    if (port.host_port) absl::StrAppend(&shape, " port:", *port.host_port);
  }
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
  if (const App* app = spec.app()) {
    AppendApp(spec, *app, shape);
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
