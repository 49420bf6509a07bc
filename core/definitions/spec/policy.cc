#include "core/definitions/spec/policy.h"

#include <algorithm>
#include <chrono>

#include "core/definitions/spec/encoding.h"
#include "core/network/addresses/names.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kDefaultMinUptime = std::chrono::seconds(5);
constexpr io::Duration kDrainTimeWhenBalanced = std::chrono::seconds(3);

std::optional<io::Duration> AsDuration(std::optional<int> seconds) {
  if (!seconds) return std::nullopt;
  return std::chrono::seconds(*seconds);
}

}  // namespace

FailurePolicy FailurePolicyOf(const RunSpec& spec) {
  const UpgradePolicy upgrade = UpgradePolicyOf(spec);
  return {.deploy_deadline = AsDuration(upgrade.deadline_seconds),
          .on_failure = upgrade.on_failure == UpgradePolicy::OnFailure::kStop
                            ? FailurePolicy::OnFailure::kStop
                            : FailurePolicy::OnFailure::kRollback,
          .max_failures = RestartPolicyOf(spec).max_failures};
}

io::Duration MinUptimeOf(const RunSpec& spec) {
  const UpgradePolicy upgrade = UpgradePolicyOf(spec);
  const auto deadline = AsDuration(upgrade.deadline_seconds);
  return AsDuration(upgrade.min_uptime_seconds)
      .value_or(deadline ? std::min(kDefaultMinUptime, *deadline / 4)
                         : kDefaultMinUptime);
}

CanaryPolicy CanaryPolicyOf(const RunSpec& spec) {
  const UpgradePolicy upgrade = UpgradePolicyOf(spec);
  return {.instances = std::min(spec.instances, upgrade.canaries.value_or(0)),
          .promote_after = AsDuration(upgrade.promote_after_seconds)};
}

io::Duration DrainTimeOf(const RunSpec& spec) {
  return AsDuration(UpgradePolicyOf(spec).drain_seconds)
      .value_or(IsOnClusterNetwork(spec) || UsesBalancers(spec)
                    ? kDrainTimeWhenBalanced
                    : io::Duration::zero());
}

bool IsOnClusterNetwork(const RunSpec& spec) {
  return !spec.networks.empty() &&
         overlay::IsClusterNetwork(spec.networks.front().name);
}

}  // namespace quorate::marathon
