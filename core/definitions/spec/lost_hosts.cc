#include "core/definitions/spec/lost_hosts.h"

#include <algorithm>
#include <vector>

#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {
namespace {

// A directory of the host may be on a shared file system.
bool MayShareData(const Mount& mount) {
  if (const auto* host = mount.As<Mount::HostPath>())
    return !mount.read_only && host->path.starts_with('/');
  const auto* other = mount.As<VolumeSpec>();
  return other != nullptr && other->external;
}

std::vector<std::string> ExclusivePathsOf(const RunSpec& spec) {
  std::vector<std::string> paths;
  if (!spec.app() || !spec.app()->container) return paths;
  const AppContainer& container = *spec.app()->container;
  for (const auto& [key, mount_point] : container.parameters) {
    if (key != "mountpoint") continue;
    // None of these gets a successor, and a job's trial runs no command.
    if (LostHostPolicyOf(spec).shares_writes || RunsOnEveryAgent(spec) ||
        IsScheduled(spec) || ComposeSourceOf(spec).one_off)
      break;
    for (const VolumeSpec& volume : container.volumes) {
      if (volume.kind == VolumeSpec::Kind::kHost && !volume.read_only &&
          IsWithin(ResolveId(volume.host_path, kRootId), mount_point))
        paths.push_back(volume.host_path);
    }
  }
  return paths;
}

}  // namespace

std::string ExclusivePathOf(const RunSpec& spec) {
  const std::vector<std::string> paths = ExclusivePathsOf(spec);
  return paths.empty() ? "" : paths.front();
}

bool WriteToSamePath(const RunSpec& one, const RunSpec& other) {
  for (const std::string& path : ExclusivePathsOf(one)) {
    const std::string first = ResolveId(path, kRootId);
    for (const std::string& other_path : ExclusivePathsOf(other)) {
      const std::string second = ResolveId(other_path, kRootId);
      if (IsWithin(first, second) || IsWithin(second, first)) return true;
    }
  }
  return false;
}

bool IsSoleWriter(const RunSpec& spec) {
  return spec.instances <= 1 && !ExclusivePathOf(spec).empty();
}

bool IsLoneWorker(const RunSpec& spec) {
  return PoliciesOf(spec).is_replaced_on_suspicion && spec.instances == 1 &&
         spec.upgrade.minimum_health_capacity == 0 && RoutesOf(spec).empty() &&
         LostHostPolicyOf(spec).on_suspicion !=
             LostHostPolicy::OnSuspicion::kReplace;
}

bool IsReplacedWhenUnreachable(const RunSpec& spec) {
  const UnreachableStrategy strategy = LostHostPolicyOf(spec).unreachable;
  return !strategy.disabled && strategy.inactive_after_seconds == 0 &&
         !HasLocalData(spec);
}

EarlyReplacement EarlyReplacementOf(const RunSpec& spec) {
  using enum LostHostPolicy::OnSuspicion;
  const LostHostPolicy policy = LostHostPolicyOf(spec);
  const auto choice = policy.on_suspicion;
  if (choice == kWait || !IsReplacedWhenUnreachable(spec) ||
      IsSingleInstance(spec) ||
      (!policy.shares_writes &&
       std::ranges::any_of(MountsOf(spec), MayShareData)))
    return EarlyReplacement::kNone;
  if (IsReplicated(spec) &&
      (choice == kReplace || PoliciesOf(spec).is_replaced_on_suspicion))
    return EarlyReplacement::kAll;
  // Marathon's apps have only this field to say that they must not run twice.
  return spec.upgrade.maximum_over_capacity > 0
             ? EarlyReplacement::kWithinCapacity
             : EarlyReplacement::kNone;
}

}  // namespace quorate::marathon
