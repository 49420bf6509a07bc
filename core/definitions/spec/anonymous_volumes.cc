#include "core/definitions/spec/anonymous_volumes.h"

#include <algorithm>
#include <variant>

#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {

bool MayReplicateVolumes(const RunSpec& spec) {
  return PoliciesOf(spec).keeps_data_in_image_volumes && IsReplicated(spec) &&
         spec.instances <= kMaxReplicas && NetworkOwnerOf(spec).empty() &&
         !UpgradePolicyOf(spec).canaries &&
         LostHostPolicyOf(spec).on_suspicion !=
             LostHostPolicy::OnSuspicion::kReplace &&
         std::ranges::all_of(VolumesOf(spec), [&](const VolumeSpec& volume) {
           return !IsPerReplica(volume) &&
                  (!IsExclusive(volume) ||
                   volume.external->name.starts_with(spec.id + "/"));
         });
}

void ReplicateVolumes(Service& service) {
  for (Mount& mount : service.mounts) {
    auto* volume = std::get_if<Mount::NamedVolume>(&mount.source);
    if (volume != nullptr && !volume->shared && !mount.read_only)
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

bool HasOwnAndCommonVolumes(const RunSpec& spec) {
  bool has_own = false;
  bool has_common = false;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (!IsNamed(volume)) continue;
    const bool is_own = volume.external->name.ends_with(kReplicaSuffix);
    if (!is_own && (IsExclusive(volume) || IsPerReplica(volume))) return false;
    (is_own ? has_own : has_common) = true;
  }
  return has_own && has_common;
}

}  // namespace quorate::marathon
