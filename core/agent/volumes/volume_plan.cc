#include "core/agent/volumes/volume_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/launches.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/values.h"
#include "core/protocol/volumes/mount.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::Volume;
using SourceKind = VolumePlan::Source;

bool IsAbsolute(absl::string_view path) { return absl::StartsWith(path, "/"); }

absl::Status SetPath(const std::string& path, SourceKind kind,
                     VolumePlan* plan) {
  ASSIGN_OR_RETURN(std::string normalized, launch_spec::NormalizePath(path));
  if (path.empty()) return absl::InvalidArgumentError("its source is empty");
  plan->kind = kind;
  plan->source = std::move(normalized);
  return absl::OkStatus();
}

absl::Status SetHostPath(const std::string& path, const ContainerConfig& config,
                         VolumePlan* plan) {
  if (!IsAbsolute(path)) return SetPath(path, SourceKind::kSandbox, plan);
  return SetPath(path,
                 launch_spec::IsDockerType(config.container)
                     ? SourceKind::kHostOrCreate
                     : SourceKind::kHost,
                 plan);
}

absl::Status SetSandboxPath(const Volume::Source::SandboxPath& source,
                            const ContainerConfig& config, VolumePlan* plan) {
  if (IsAbsolute(source.path())) {
    return absl::InvalidArgumentError("sandbox_path.path must be relative");
  }
  if (source.type() != source.PARENT) {
    return SetPath(source.path(), SourceKind::kSandbox, plan);
  }
  if (config.kind != ContainerConfig::Kind::kNested &&
      config.kind != ContainerConfig::Kind::kTask) {
    return absl::InvalidArgumentError(
        "only a nested container has a PARENT sandbox");
  }
  return SetPath(source.path(), SourceKind::kParentSandbox, plan);
}

absl::Status SetSource(const Volume& volume, const ContainerConfig& config,
                       VolumePlan* plan) {
  const Volume::Source& source = volume.source();
  if (volume.has_host_path() + volume.has_image() + volume.has_source() > 1) {
    return absl::InvalidArgumentError(
        "set only one of host_path, image and source");
  }
  if (volume.has_host_path())
    return SetHostPath(volume.host_path(), config, plan);
  if (source.has_host_path()) {
    if (source.host_path().mount_propagation().mode() ==
        mesos::v1::MountPropagation::BIDIRECTIONAL) {
      return absl::UnimplementedError(
          "BIDIRECTIONAL mount propagation is not supported");
    }
    return SetHostPath(source.host_path().path(), config, plan);
  }
  if (source.has_sandbox_path()) {
    return SetSandboxPath(source.sandbox_path(), config, plan);
  }
  if (const std::optional<volumes::Mount> named = volumes::MountOf(volume)) {
    plan->kind = SourceKind::kNamed;
    plan->source = named->resolved;  // The named volume step's result.
    plan->initialize = named->initialize && named->subpath.empty();
    plan->nocopy = named->nocopy;
    plan->subpath = named->subpath;
    return plan->subpath.empty()
               ? absl::OkStatus()
               : volumes::ValidateOption(volumes::kSubpath, plan->subpath);
  }
  if (source.docker_volume().driver() == volumes::kFilesDriver) {
    volumes::FileOptions& access = plan->access.emplace();
    for (const auto& option :
         source.docker_volume().driver_options().parameter())
      RETURN_IF_ERROR(access.Set(option.key(), option.value()));
    plan->kind = SourceKind::kFiles;
    plan->source = source.docker_volume().name();
    if (!source.has_secret()) return absl::OkStatus();
  }
  if (source.has_secret()) {
    plan->kind = SourceKind::kSecret;
    plan->source =
        source.secret().value().data();  // The secrets step's result.
    plan->read_only = true;
    return absl::OkStatus();
  }
  if (!volume.has_image() && !volume.has_source()) {
    return absl::InvalidArgumentError("it needs a host_path or a source");
  }
  return absl::UnimplementedError(absl::StrCat(
      "volumes of type ",
      volume.has_image() ? "image" : Volume::Source::Type_Name(source.type()),
      " are not supported; use a host path, a sandbox path or a secret"));
}

absl::StatusOr<VolumePlan> PlanVolume(const Volume& volume,
                                      const ContainerConfig& config) {
  ASSIGN_OR_RETURN(std::string target,
                   launch_spec::NormalizePath(volume.container_path()));
  if (target.empty() || target == "/") {
    return absl::InvalidArgumentError(
        "a volume cannot replace the sandbox or the root directory");
  }
  VolumePlan plan{.target = std::move(target),
                  .read_only = volume.mode() == Volume::RO};
  RETURN_IF_ERROR(SetSource(volume, config, &plan));
  return plan;
}

bool IsAtOrBelow(const std::string& path, const std::string& directory) {
  return absl::StartsWith(path + "/", directory + "/");
}

absl::StatusOr<std::string> TargetOf(const mesos::v1::Resource& persistent) {
  const Volume& volume = persistent.disk().volume();
  if (volume.mode() == Volume::RO) {
    return absl::UnimplementedError("its mode must be RW");
  }
  absl::StatusOr<std::string> target =
      launch_spec::NormalizePath(volume.container_path());
  if (target.ok() && (target->empty() || IsAbsolute(*target))) {
    return absl::InvalidArgumentError(
        "its container_path must be a path inside the sandbox; to use an "
        "absolute path, add a container volume whose host_path is that "
        "relative path");
  }
  return target;
}

}  // namespace

absl::StatusOr<std::vector<VolumePlan>> PlanVolumes(
    const ContainerConfig& config) {
  ASSIGN_OR_RETURN(const auto parameters,
                   launch_spec::ParseDockerParameters(config.container));
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  if (!config.container.docker().volume_driver().empty()) {
    return absl::UnimplementedError("Docker volume drivers are not supported");
  }
#pragma GCC diagnostic pop
  std::vector<Volume> volumes = parameters.volumes;
  volumes.insert(volumes.begin(), config.container.volumes().begin(),
                 config.container.volumes().end());
  std::vector<VolumePlan> plans;
  std::set<std::string> targets;
  for (const Volume& volume : volumes) {
    absl::StatusOr<VolumePlan> plan = PlanVolume(volume, config);
    if (plan.ok() && !targets.insert(plan->target).second) {
      plan = absl::InvalidArgumentError("another volume has the same path");
    }
    if (!plan.ok()) {
      return launch_spec::Annotate(
          absl::StrCat("Cannot mount volume '", volume.container_path(), "'"),
          plan.status());
    }
    plans.push_back(*std::move(plan));
  }
  // A volume must not hide one below it.
  std::ranges::stable_sort(plans, {}, [](const VolumePlan& plan) {
    return std::ranges::count(plan.target, '/');
  });
  return plans;
}

absl::StatusOr<std::vector<VolumePlan>> PlanPersistentVolumes(
    const std::string& work_dir,
    const std::vector<mesos::v1::Resource>& resources) {
  std::vector<VolumePlan> plans;
  for (const mesos::v1::Resource& volume : resources) {
    if (!IsPersistentVolume(volume)) continue;
    absl::StatusOr<std::string> target = TargetOf(volume);
    const auto overlaps = [&target](const VolumePlan& other) {
      return IsAtOrBelow(*target, other.target) ||
             IsAtOrBelow(other.target, *target);
    };
    if (target.ok() && std::ranges::any_of(plans, overlaps)) {
      target = absl::InvalidArgumentError(
          "its container_path overlaps that of another persistent volume");
    }
    if (!target.ok()) {
      return launch_spec::Annotate(
          absl::StrCat("Cannot mount persistent volume '",
                       volume.disk().persistence().id(), "'"),
          target.status());
    }
    plans.push_back({.source = VolumeDirectory(work_dir, volume),
                     .target = *std::move(target)});
  }
  return plans;
}

std::optional<io::SandboxPath> FindInPersistentVolume(
    const std::string& work_dir,
    const std::vector<mesos::v1::Resource>& resources,
    const std::string& path) {
  for (const mesos::v1::Resource& volume : resources) {
    if (!IsPersistentVolume(volume)) continue;
    const absl::StatusOr<std::string> target = TargetOf(volume);
    if (!target.ok() || !IsAtOrBelow(path, *target)) continue;
    return io::SandboxPath{
        VolumeDirectory(work_dir, volume),
        path.substr(std::min(target->size() + 1, path.size()))};
  }
  return std::nullopt;
}

}  // namespace quorate::agent
