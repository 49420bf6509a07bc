#include "core/marathon/engine/instances/summary.h"

#include <algorithm>
#include <chrono>

#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/state/replicas.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kFailureMemory = std::chrono::minutes(2);
constexpr io::Duration kRunAfterFailure = std::chrono::seconds(10);
constexpr int kRepeatedFailures = 3;

bool IsRecentFailure(io::WallTime time, io::WallTime now) {
  return std::chrono::abs(now - time) < kFailureMemory;
}

// The count of failures stays until the process exits again, however long it
// has been up since.
bool LacksUptime(const Workload& workload, const Instance& instance,
                 io::WallTime now) {
  const io::Duration uptime = MinUptimeOf(*instance.spec);
  return std::ranges::any_of(instance.tasks, [&](const Task& task) {
    const TaskProcess& process = task.process;
    const io::WallTime started =
        process.restarted_at.value_or(task.started_at.value_or(now));
    const bool has_failed = process.failures > 0 || workload.failures > 0;
    return (has_failed && !process.is_up()) ||
           std::chrono::abs(now - started) <
               (has_failed ? std::max(kRunAfterFailure, uptime) : uptime);
  });
}

void AddInstance(const Workload& workload, const Instance& instance,
                 bool is_closed, io::WallTime now, ServiceSummary& summary) {
  const TaskProcess& process = instance.tasks.front().process;
  summary.unsettled += !instance.decommissioned && !instance.inactive &&
                       (is_closed || instance.healthy() == false ||
                        (instance.awaits_readiness && process.restarts > 1));
  if (instance.unreachable_since || instance.suspicion != Suspicion::kNone) {
    summary.silent_host = instance.agent->hostname;
    summary.is_failing = true;
    return;
  }
  summary.serving += instance.condition() == Condition::kRunning &&
                     !instance.decommissioned && instance.healthy() != false &&
                     instance.PassesChecks();
  summary.is_failing |=
      VerdictOnProcess(instance).state == ServiceVerdict::kFailed;
  summary.lacks_uptime |=
      !instance.decommissioned && LacksUptime(workload, instance, now);
  if (process.failures >= kRepeatedFailures && process.restarted_at &&
      IsRecentFailure(*process.restarted_at, now))
    summary.crash = process.message;
}

ServiceSummary::Primary PrimaryStateOf(const InstanceSet& instances) {
  if (!RoutesToPrimary(instances)) return ServiceSummary::kUnneeded;
  const Instance* primary = PrimaryOf(instances);
  if (primary == nullptr) return ServiceSummary::kMissing;
  return primary->healthy() == false ? ServiceSummary::kUnhealthy
                                     : ServiceSummary::kElected;
}

ServiceSummary::Status StatusOfService(const Workload& workload,
                                       const RunSpecPtr& spec,
                                       const ServiceSummary& summary) {
  using enum ServiceSummary::Status;
  if (!workload.deployment_id.empty()) return kDeploying;
  if (!spec || spec->instances == 0) return kStopped;
  if (summary.is_degraded) return kDegraded;
  return summary.outdated.live > 0 ||
                 (summary.is_unproven && summary.wanted > 0)
             ? kInterrupted
             : kRunning;
}

}  // namespace

OutdatedInstances CountOutdated(const Workload& workload,
                                const RunSpecPtr& spec) {
  OutdatedInstances outdated;
  // An agent that a deployment has skipped catches up when it is back.
  if (workload.agents && workload.HasCompleted() &&
      workload.deployment_id.empty())
    return outdated;
  const bool is_whole =
      workload.instances.Live(Config::kCurrent) >= workload.Wanted();
  for (const auto& [id, each] : workload.instances.all()) {
    if ((is_whole && each.inactive) ||
        (spec && each.spec->config == spec->config))
      continue;
    ++outdated.all;
    outdated.live += !each.decommissioned;
  }
  return outdated;
}

ServiceSummary Summarize(const Context& context, const Workload& workload) {
  const RunSpecPtr spec = context.state.catalog.FindSpec(workload.id);
  const InstanceSet& instances = workload.instances;
  const io::WallTime now = context.clock.WallNow();
  ServiceSummary summary = {
      .wanted = spec ? workload.Wanted(*spec) : 0,
      .available = instances.Count(Availability::kAvailable) +
                   instances.Count(Availability::kLeaving),
      .outdated = CountOutdated(workload, spec),
      .primary = PrimaryStateOf(instances),
      .fault = workload.service_record.failure_text,
      .is_unproven = workload.service_record.unproven,
      .is_failing = workload.suspended};
  if (const auto& last = workload.last_failure;
      last && IsRecentFailure(last->time, now)) {
    summary.is_failing = true;
    if (workload.failures >= kRepeatedFailures &&
        last->condition == Condition::kFailed)
      summary.crash = last->message;
  }
  const bool is_closed = summary.is_unproven &&
                         workload.deployment_id.empty() &&
                         !context.services->FaultOf(workload).empty();
  for (const auto& [id, each] : instances.all())
    AddInstance(workload, each, is_closed, now, summary);
  summary.is_degraded =
      summary.available < summary.wanted || !summary.fault.empty() ||
      (summary.wanted > 0 && summary.primary == ServiceSummary::kMissing);
  summary.status = StatusOfService(workload, spec, summary);
  return summary;
}

absl::string_view NameOf(ServiceSummary::Status status) {
  constexpr const char* kNames[] = {"Stopped", "Running", "Interrupted",
                                    "Degraded", "Deploying"};
  return kNames[status];
}

}  // namespace quorate::marathon
