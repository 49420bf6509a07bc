#include "sim/checkers/marathon/canary_limits.h"

#include <chrono>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

// 0 without the label.
int LabelNumber(const marathon::RunSpec& spec, const char* label) {
  const auto found = spec.labels.find(label);
  return found == spec.labels.end() ? 0 : std::stoi(found->second);
}

int CanariesOf(const marathon::RunSpec& spec) {
  return LabelNumber(spec, "QUORATE_CANARY_INSTANCES");
}

bool IsCanaryUpgrade(const marathon::SpecChange& change) {
  const auto& [before, after] = change;
  return before && after && before->instances > 0 && after->instances > 0 &&
         CanariesOf(*after) > 0 && after->config > before->config;
}

}  // namespace

void CanaryLimits::Check(const marathon::State& state) {
  for (const auto& [id, deployment] : state.deployments) {
    if (!deployment.plan->rollback_of.empty()) continue;
    for (const auto& [app, change] : deployment.plan->change->specs) {
      if (!IsCanaryUpgrade(change)) continue;
      const io::Instant start =
          starts_.try_emplace(change.after->config, world_.now()).first->second;
      const auto upgrade =
          upgrades_.try_emplace({id, app}, Upgrade{change, start}).first;
      CheckHold(*state.FindWorkload(app), upgrade->second);
    }
  }
  std::erase_if(upgrades_, [&](const auto& entry) {
    const std::string& id = entry.first.first;
    if (state.deployments.contains(id)) return false;
    const marathon::DeploymentOutcome* outcome = state.FindOutcome(id);
    if (outcome != nullptr) CheckEnd(state, *outcome, entry.second);
    return outcome != nullptr;
  });
}

void CanaryLimits::CheckHold(const marathon::Workload& workload,
                             const Upgrade& upgrade) {
  const marathon::RunSpec& spec = *upgrade.change.after;
  if (workload.canary &&
      workload.canary->phase == marathon::Canary::Phase::kPromoted) {
    const std::chrono::seconds period(
        LabelNumber(spec, "QUORATE_CANARY_PROMOTE_SECONDS"));
    // The clocks of the hosts drift.
    const bool is_due =
        period.count() > 0 && world_.now() - upgrade.start > period / 2;
    if (is_due || requested_.contains(spec.id)) return;
    return world_.Fail(absl::StrCat(spec.id, " is promoted without a cause"));
  }
  int count = 0;
  bool launched = false;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.spec->config != spec.config) continue;
    count += !instance.decommissioned && !instance.inactive;
    launched |= instance.spec->version == spec.version &&
                seen_tasks_.insert(instance.tasks.front().id).second;
  }
  if (!launched || count <= CanariesOf(spec)) return;
  world_.Fail(
      absl::StrCat(spec.id, " has ", count,
                   " new instances before its promotion; its label allows ",
                   CanariesOf(spec)));
}

void CanaryLimits::CheckEnd(const marathon::State& state,
                            const marathon::DeploymentOutcome& outcome,
                            const Upgrade& upgrade) {
  if (outcome.result != marathon::DeploymentOutcome::Result::kFailed) return;
  const marathon::RunSpec& old = *upgrade.change.before;
  const marathon::RunSpecPtr stored = state.catalog.FindSpec(old.id);
  if (stored && stored->config == old.config) return;
  world_.Fail(absl::StrCat(
      "the canary of ", old.id,
      " has failed, but the old version is not restored: ", outcome.reason));
}

}  // namespace quorate::sim
