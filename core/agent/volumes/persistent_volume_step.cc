#include "core/agent/volumes/persistent_volume_step.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/volumes/volume_plan.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

// The container that volumes are provided to.
struct Receiver {
  io::SandboxPath sandbox;
  std::string user;
  bool has_image = false;
};

absl::Status ProvideOne(io::Disk& disk, io::VolumeLinks& links,
                        const Receiver& receiver, const VolumePlan& plan) {
  // It is not created here: an empty directory would hide that data is missing.
  RETURN_IF_ERROR(disk.RealPath(plan.source).status());
  const absl::Status owned = links.SetOwner(plan.source, receiver.user);
  // The runtime step grants access to a user that only the image knows.
  if (receiver.has_image)
    return absl::IsNotFound(owned) ? absl::OkStatus() : owned;
  if (!owned.ok()) return owned;
  return links.Link(receiver.sandbox.Child(plan.target), plan.source,
                    receiver.user);
}

bool Contains(const std::vector<VolumePlan>& plans, const VolumePlan& plan) {
  return std::ranges::any_of(plans, [&plan](const VolumePlan& other) {
    return other.source == plan.source && other.target == plan.target;
  });
}

}  // namespace

PersistentVolumeStep::PersistentVolumeStep(
    io::Environment& environment, std::string work_dir,
    std::unique_ptr<io::VolumeLinks> links)
    : work_dir_(std::move(work_dir)),
      links_(std::move(links)),
      queue_(environment, "volume-links") {}

absl::Status PersistentVolumeStep::Check(const ContainerConfig& config) const {
  return PlanPersistentVolumes(work_dir_, config.volumes).status();
}

void PersistentVolumeStep::Prepare(Launch& launch, Done done) {
  const auto plans = PlanPersistentVolumes(work_dir_, launch.config.volumes);
  if (!plans.ok() || plans->empty()) return done(plans.status());
  if (HasImage(launch.config.container)) {
    for (const VolumePlan& plan : *plans) {
      launch.isolation.mounts.push_back(
          {io::Guard({plan.source, ""}),
           io::Guard(SandboxOf(launch).Child(plan.target))});
    }
  }
  Provide(launch, {}, std::move(done));
}

void PersistentVolumeStep::UpdateVolumes(
    const Launch& launch, const std::vector<mesos::v1::Resource>& before,
    Done done) {
  if (!HasImage(launch.config.container)) {
    return Provide(launch, before, std::move(done));
  }
  for (const mesos::v1::Resource& volume : launch.config.volumes) {
    if (std::ranges::any_of(before, [&volume](const auto& mounted) {
          return IsSameVolume(mounted, volume);
        })) {
      continue;
    }
    return done(absl::FailedPreconditionError(absl::StrCat(
        "Cannot add persistent volume '", volume.disk().persistence().id(),
        "' to a running executor that has an image; list the volume in the "
        "executor's resources")));
  }
  done(absl::OkStatus());
}

void PersistentVolumeStep::Provide(
    const Launch& launch, const std::vector<mesos::v1::Resource>& before,
    Done done) {
  auto plans = PlanPersistentVolumes(work_dir_, launch.config.volumes);
  if (!plans.ok()) return done(plans.status());
  std::vector<VolumePlan> stale = PlanPersistentVolumes(work_dir_, before)
                                      .value_or(std::vector<VolumePlan>());
  std::erase_if(stale,
                [&plans](const auto& old) { return Contains(*plans, old); });
  const Receiver receiver{SandboxOf(launch), launch.config.user,
                          HasImage(launch.config.container)};
  queue_.Run(
      [this, receiver, stale, plans = *std::move(plans)](io::Disk& disk) {
        absl::Status status;
        for (const VolumePlan& plan : stale) {
          status.Update(links_->Unlink(receiver.sandbox.Child(plan.target)));
        }
        for (const VolumePlan& plan : plans) {
          status.Update(launch_spec::Annotate(
              absl::StrCat("Cannot provide the persistent volume at '",
                           plan.target, "'"),
              ProvideOne(disk, *links_, receiver, plan)));
        }
        return status;
      },
      std::move(done));
}

}  // namespace quorate::agent
