#include "core/marathon/engine/rules/start_order.h"

#include <algorithm>
#include <set>
#include <vector>

#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/rules/migrations.h"
#include "core/marathon/engine/rules/one_shots.h"

namespace quorate::marathon {
namespace {

bool HasStartedNewInstance(const Workload& workload) {
  return std::ranges::any_of(workload.instances.all(), [&](const auto& entry) {
    return workload.instances.IsCurrent(entry.second) &&
           HasStarted(entry.second);
  });
}

// Those that have an active definition. A group stands for all below it.
std::vector<const Workload*> DependenciesOf(const State& state,
                                            const RunSpec& spec) {
  std::vector<const Workload*> all;
  for (const std::string& id : PrerequisitesOf(state.catalog, {}, spec)) {
    all.push_back(state.FindWorkload(id));
    for (const RunSpecPtr& each : state.catalog.SpecsBelow(id))
      all.push_back(state.FindWorkload(each->id));
  }
  std::erase_if(all, [](const Workload* each) {
    return each == nullptr || !each->active;
  });
  return all;
}

// A service that crashes or is unhealthy holds nothing up, because the one-shot
// app may be what repairs it.
bool IsComingUp(const Workload& service, bool need_only_start,
                io::Instant now) {
  if (!HasLocalData(*service.active) || RunsOnce(*service.active) ||
      service.Wanted() == 0 || service.suspended ||
      service.backoff.TimeLeft(now) > io::Duration::zero())
    return false;
  return std::ranges::none_of(service.instances.all(), [&](const auto& entry) {
    const Instance& each = entry.second;
    return each.condition() == Condition::kRunning && !each.decommissioned &&
           each.availability() != Availability::kUnconfirmed &&
           (need_only_start || each.availability() != Availability::kPending);
  });
}

}  // namespace

bool HasStarted(const Instance& instance) {
  const TaskProcess& process = instance.tasks.front().process;
  return instance.condition() == Condition::kRunning &&
         (process.is_up() || process.restarts > 0);
}

std::string AwaitedDataService(const State& state, const Workload& workload,
                               io::Instant now) {
  if (!NeedsRun(workload)) return "";
  std::vector<const RunSpec*> specs = {workload.active.get()};
  for (size_t i = 0; i < specs.size(); ++i) {
    const std::set<std::string> start_only = StartOnlyDependencies(*specs[i]);
    for (const Workload* other : DependenciesOf(state, *specs[i])) {
      if (IsComingUp(*other, i > 0 || start_only.contains(other->id), now))
        return other->id;
      if (std::ranges::count(specs, other->active.get()) == 0)
        specs.push_back(other->active.get());
    }
  }
  return "";
}

std::string UnstartedDependency(const State& state, const Workload& workload) {
  // Once it has begun, a crash of the dependency does not hold it up again.
  if (!workload.deploying || !workload.active ||
      workload.instances.Live(Config::kCurrent) > 0)
    return "";
  for (const std::string& id : StartOnlyDependencies(*workload.active)) {
    const Workload* other = state.FindWorkload(id);
    if (other != nullptr && other->deploying &&
        other->deployment_id == workload.deployment_id &&
        !HasStartedNewInstance(*other))
      return id;
  }
  return "";
}

}  // namespace quorate::marathon
