#include "core/marathon/spec/anonymous_volumes.h"

#include <algorithm>
#include <variant>

#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/named_mounts.h"
#include "core/marathon/spec/networking.h"

namespace quorate::marathon {

bool MayReplicateVolumes(const RunSpec& spec) {
  return IsComposeService(spec) && IsReplicated(spec) &&
         spec.instances <= kMaxReplicas && NetworkOwnerOf(spec).empty() &&
         !UpgradePolicyOf(spec).canaries &&
         LostHostPolicyOf(spec).on_suspicion !=
             LostHostPolicy::OnSuspicion::kReplace &&
         std::ranges::all_of(VolumesOf(spec), [&](const VolumeSpec& volume) {
           return !IsNamed(volume) ||
                  (IsExclusive(volume) && !IsPerReplica(volume) &&
                   volume.external->name.starts_with(spec.id + "/"));
         });
}

void ReplicateVolumes(Service& service) {
  for (Mount& mount : service.mounts) {
    if (auto* volume = std::get_if<Mount::NamedVolume>(&mount.source))
      volume->name += kReplicaSuffix;
  }
  service.task.indexed = true;
  service.restart.only_on_failure = false;  // No index may stay vacant.
  service.upgrade.capacity = {1, 0};
}

void ReplicateVolumesIfScaled(RunSpec& spec) {
  if (spec.instances <= 1 || !spec.app() || !HasExclusiveVolume(spec) ||
      !MayReplicateVolumes(spec))
    return;
  Service service = DecodeService(spec);
  ReplicateVolumes(service);
  spec = EncodeService(service);
}

}  // namespace quorate::marathon
