#include "core/marathon/planning/tasks/containers.h"

#include <algorithm>

#include "absl/strings/strip.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/spec/service_policies.h"
#include "core/network/addresses/names.h"
#include "core/protocol/volumes/file_options.h"
#include "core/protocol/volumes/mount.h"

namespace quorate::marathon {
namespace {

using mesos::v1::ContainerInfo;
using mesos::v1::Volume;

// `Target` is a NetworkInfo or a DockerInfo. An empty `network` means any.
template <typename Target>
void AddPortMappings(const std::vector<BoundPort>& ports,
                     const std::string& network, Target* target) {
  for (const BoundPort& port : ports) {
    const std::vector<std::string>& names = port.declared.network_names;
    const bool elsewhere = !network.empty() && !names.empty() &&
                           std::ranges::find(names, network) == names.end();
    if (!port.host || elsewhere) continue;
    for (const std::string& protocol : port.declared.protocols) {
      auto& mapping = *target->add_port_mappings();
      mapping.set_host_port(*port.host);
      mapping.set_container_port(port.container);
      mapping.set_protocol(protocol);
    }
  }
}

// Docker has its own bridge, and takes the port mappings in its DockerInfo.
void AddNetworks(const RunSpec& spec, const LaunchSettings& settings,
                 const std::vector<BoundPort>& ports, ContainerInfo* info) {
  const bool docker = info->type() == ContainerInfo::DOCKER;
  for (const NetworkSpec& network : spec.networks) {
    const bool bridge = network.mode == NetworkSpec::Mode::kBridge;
    if (network.mode == NetworkSpec::Mode::kHost || (docker && bridge))
      continue;
    mesos::v1::NetworkInfo& added = *info->add_network_infos();
    added.set_name(bridge ? settings.bridge_name : network.name);
    // No definition may borrow the address of another.
    Labels labels = network.labels;
    labels.erase(overlay::kServiceLabel);
    if (PoliciesOf(spec).calls_from_its_address && IsReplicated(spec) &&
        info->network_infos_size() == 1 &&
        overlay::IsClusterNetwork(network.name))
      labels[overlay::kServiceLabel] = spec.id;
    if (!labels.empty()) SetLabels(labels, added.mutable_labels());
    if (!docker) AddPortMappings(ports, network.name, &added);
  }
}

void SetDocker(const RunSpec& spec, const AppContainer& container,
               const ImageSpec& image, const std::vector<BoundPort>& ports,
               ContainerInfo::DockerInfo* docker) {
  docker->set_image(ImageToLaunch(spec, image));
  docker->set_force_pull_image(image.force_pull);
  docker->set_privileged(container.privileged);
  for (const auto& [key, value] : container.parameters) {
    mesos::v1::Parameter& parameter = *docker->add_parameters();
    parameter.set_key(key);
    parameter.set_value(value);
  }
  if (spec.network_mode() == NetworkSpec::Mode::kHost) {
    return docker->set_network(ContainerInfo::DockerInfo::HOST);
  }
  docker->set_network(spec.network_mode() == NetworkSpec::Mode::kBridge
                          ? ContainerInfo::DockerInfo::BRIDGE
                          : ContainerInfo::DockerInfo::USER);
  AddPortMappings(ports, "", docker);
}

void SetImage(const RunSpec& spec, const ImageSpec& image,
              ContainerInfo* info) {
  mesos::v1::Image& out = *info->mutable_mesos()->mutable_image();
  out.set_type(mesos::v1::Image::DOCKER);
  out.mutable_docker()->set_name(ImageToLaunch(spec, image));
  out.set_cached(!image.force_pull);
  if (!image.pull_secret.empty()) {
    SetSecret(spec, image.pull_secret, out.mutable_docker()->mutable_config());
  }
}

void SetLinux(const LinuxSpec& spec, mesos::v1::LinuxInfo* info) {
  if (!spec.seccomp_profile.empty()) {
    info->mutable_seccomp()->set_profile_name(spec.seccomp_profile);
  }
  if (spec.seccomp_unconfined) {
    info->mutable_seccomp()->set_unconfined(*spec.seccomp_unconfined);
  }
  if (!spec.ipc_mode.empty()) {
    info->set_ipc_mode(spec.ipc_mode == "PRIVATE"
                           ? mesos::v1::LinuxInfo::PRIVATE
                           : mesos::v1::LinuxInfo::SHARE_PARENT);
  }
  if (spec.shm_size) info->set_shm_size(*spec.shm_size);
}

void SetExternalSource(const ExternalVolume& external, Volume::Source* source) {
  source->set_type(Volume::Source::DOCKER_VOLUME);
  Volume::Source::DockerVolume& volume = *source->mutable_docker_volume();
  volume.set_name(external.name);
  const auto add_option = [&](absl::string_view key, const std::string& value) {
    auto& parameter = *volume.mutable_driver_options()->add_parameter();
    parameter.set_key(std::string(key));
    parameter.set_value(value);
  };
  for (const auto& [key, value] : external.options) {
    if (key == "dvdi/driver") {
      volume.set_driver(value);
    } else {
      add_option(absl::StripPrefix(key, "dvdi/"), value);
    }
  }
  if (external.size) add_option("size", std::to_string(*external.size));
}

void SetFilesSource(const RunSpec& spec, const ExternalVolume& files,
                    Volume::Source* source) {
  SetExternalSource(files, source);
  source->mutable_docker_volume()->set_driver(volumes::kFilesDriver);
  source->mutable_docker_volume()->set_name(UploadName(spec.id, files.name));
  if (const auto secret = SecretOf(files)) {
    source->set_type(Volume::Source::SECRET);
    SetSecret(spec, *secret, source->mutable_secret());
  }
}

// The directory in the executor's sandbox that a pod's containers mount.
std::string SharedPathOf(const VolumeSpec& volume,
                         const ResourceList& volumes) {
  if (!volume.persistent) return SandboxPathOf(volume);
  // The original Marathon puts a volume at its name, with the data at the top.
  for (const mesos::v1::Resource& each : volumes) {
    if (each.disk().volume().container_path() == volume.name)
      return volume.name;
  }
  // A persistent volume belongs to the executor's user. The agent creates a
  // directory in it for the user of the first container that mounts it.
  return SandboxPathOf(volume) + "/content";
}

void AddVolume(const RunSpec& spec, const VolumeSpec& volume,
               const std::string& path, bool read_only, ContainerInfo* info,
               const ResourceList& volumes = {}) {
  // An app's persistent volume is one of the task's resources instead.
  if (volume.persistent && spec.app()) return;
  Volume& out = *info->add_volumes();
  out.set_container_path(path);
  out.set_mode(read_only ? Volume::RO : Volume::RW);
  const Mount mount = DecodeMount(volume);
  const auto* named = mount.As<Mount::NamedVolume>();
  if (const auto* host = mount.As<Mount::HostPath>()) {
    out.set_host_path(host->path);
  } else if (volume.kind == VolumeSpec::Kind::kSecret) {
    out.set_mode(Volume::RO);
    out.mutable_source()->set_type(Volume::Source::SECRET);
    SetSecret(spec, volume.secret, out.mutable_source()->mutable_secret());
  } else if (mount.is_files()) {
    SetFilesSource(spec, *volume.external, out.mutable_source());
  } else if (named != nullptr || mount.As<Mount::HostPin>()) {
    volumes::SetSource({.name = FullName(spec, *volume.external),
                        .lock = IsExclusive(volume) ? spec.id : "",
                        .wait = true,
                        .initialize = true,
                        .nocopy = named != nullptr && named->nocopy,
                        .subpath = named != nullptr ? named->subpath : ""},
                       out.mutable_source());
  } else if (volume.external) {
    SetExternalSource(*volume.external, out.mutable_source());
  } else {
    out.mutable_source()->set_type(Volume::Source::SANDBOX_PATH);
    auto& shared = *out.mutable_source()->mutable_sandbox_path();
    shared.set_type(Volume::Source::SandboxPath::PARENT);
    shared.set_path(SharedPathOf(volume, volumes));
  }
}

}  // namespace

void SetAppContainer(const RunSpec& spec, const LaunchSettings& settings,
                     const std::vector<BoundPort>& ports, ContainerInfo* info) {
  const App& app = *spec.app();
  info->set_type(ContainerInfo::MESOS);
  if (app.tty.value_or(false)) info->mutable_tty_info();
  if (!app.container) return;
  const AppContainer& container = *app.container;
  if (container.image && container.type == AppContainer::Type::kDocker) {
    info->set_type(ContainerInfo::DOCKER);
    SetDocker(spec, container, *container.image, ports, info->mutable_docker());
  } else if (container.image) {
    SetImage(spec, *container.image, info);
  }
  AddNetworks(spec, settings, ports, info);
  for (const VolumeSpec& volume : container.volumes) {
    AddVolume(spec, volume, volume.container_path, volume.read_only, info);
  }
  if (container.linux_info) {
    SetLinux(*container.linux_info, info->mutable_linux_info());
  }
}

void SetPodExecutorContainer(const RunSpec& spec,
                             const LaunchSettings& settings,
                             const std::vector<BoundPort>& ports,
                             ContainerInfo* info) {
  info->set_type(ContainerInfo::MESOS);
  AddNetworks(spec, settings, ports, info);
  if (const auto& linux_info = spec.pod()->linux_info) {
    SetLinux(*linux_info, info->mutable_linux_info());
  }
}

void SetPodContainer(const RunSpec& spec, const PodContainer& container,
                     ContainerInfo* info, const ResourceList& volumes) {
  const Pod& pod = *spec.pod();
  info->set_type(ContainerInfo::MESOS);
  if (container.tty.value_or(false)) info->mutable_tty_info();
  if (container.image) SetImage(spec, *container.image, info);
  for (const VolumeMount& mount : container.volume_mounts) {
    const auto volume =
        std::ranges::find(pod.volumes, mount.name, &VolumeSpec::name);
    if (volume == pod.volumes.end()) continue;  // Validation rules this out.
    AddVolume(spec, *volume, mount.mount_path, mount.read_only, info, volumes);
  }
  if (container.linux_info) {
    SetLinux(*container.linux_info, info->mutable_linux_info());
  }
  // Limits need a cgroup for each container, and all must have the same choice.
  const bool has_limits = std::ranges::any_of(pod.containers, [](auto& each) {
    return each.limits != ResourceLimits{};
  });
  if (!pod.legacy_shared_cgroups.value_or(!has_limits)) {
    info->mutable_linux_info()->set_share_cgroups(false);
  }
}

void SetSecret(const RunSpec& spec, const std::string& name,
               mesos::v1::Secret* secret) {
  const auto source = spec.secrets.find(name);
  secret->set_type(mesos::v1::Secret::REFERENCE);
  secret->mutable_reference()->set_name(
      source == spec.secrets.end() ? name : source->second);
}

void SetLabels(const Labels& labels, mesos::v1::Labels* out) {
  for (const auto& [key, value] : labels) {
    mesos::v1::Label& label = *out->add_labels();
    label.set_key(key);
    label.set_value(value);
  }
}

}  // namespace quorate::marathon
