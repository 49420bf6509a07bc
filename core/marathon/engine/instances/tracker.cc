#include "core/marathon/engine/instances/tracker.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "core/base/mutation.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/agents/network_publisher.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/engine/instances/restarts.h"
#include "core/marathon/engine/instances/run_witness.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/instances/socket_watch.h"
#include "core/marathon/engine/instances/status.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/engine/rules/one_shots.h"
#include "core/marathon/engine/rules/start_order.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/state/durations.h"
#include "core/marathon/state/replicas.h"
#include "core/marathon/state/slots.h"
#include "core/marathon/state/suspects.h"
#include "core/protocol/wire/pending_end.h"

namespace quorate::marathon {
namespace {

using mesos::v1::TaskStatus;
using Type = Event::Type;

// After an outage, a task that runs may first be reported as starting, because
// its next update waits for an acknowledgement. The launch timeout therefore
// leaves this long after any report.
constexpr io::Duration kTimeForNextUpdate = std::chrono::seconds(30);

// A new master is silent about an agent that died during the failover until
// --agent_reregister_timeout, ten minutes by default. Marathon waits this long.
constexpr io::Duration kTimeToConfirm = std::chrono::seconds(15);

// True if the task may be running, and a KILL call can reach it.
bool IsKillable(Condition condition) {
  return condition < Condition::kUnreachable;
}

bool IsOutOfReach(const Instance& instance) {
  return instance.unreachable_since || instance.inactive;
}

// No value for a task that an operator has killed.
std::optional<Ending> EndingOf(const TaskStatus& status, const Task& task) {
  const bool unhealthy =
      status.has_healthy()
          ? !status.healthy()
          : !std::ranges::all_of(task.health, &HealthResult::alive);
  switch (task.condition) {
    case Condition::kFinished:
      return Ending::kFinished;
    case Condition::kFailed:
    case Condition::kError:
      // A restarted agent has given up on the executor, whatever the task did.
      return status.reason() ==
                     TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT
                 ? Ending::kLost
                 : Ending::kCrashed;
    case Condition::kKilled:
      return unhealthy ? std::optional(Ending::kUnhealthy) : std::nullopt;
    case Condition::kDropped:
      return status.reason() == TaskStatus::REASON_INVALID_OFFERS ||
                     status.reason() == TaskStatus::REASON_AGENT_DRAINING
                 ? Ending::kLost
                 : Ending::kRefused;
    default:
      return Ending::kLost;
  }
}

// True if the status could only make a task that has ended look available. A
// failed check still explains the end, and a task that has exited by itself
// still gets its start recorded.
bool IsObsolete(const TaskStatus& status, const Task& task) {
  if (Mutated(NamedBug("marathon.trusts_returned_instance"))) return false;
  const std::optional<mesos::v1::TaskState> end = wire::PendingEndOf(status);
  if (!end || (status.has_healthy() && !status.healthy())) return false;
  return task.started_at || ConditionOf(*end) == Condition::kGone;
}

// True if the return of an inactive instance can end an available one.
bool WouldDisplace(const Workload& workload, const Instance& instance) {
  return workload.active && IsReplicated(*workload.active) &&
         !instance.decommissioned &&
         instance.condition() == Condition::kRunning &&
         workload.instances.Count(Availability::kAvailable) +
                 workload.instances.Count(Availability::kInactive) >
             workload.active->instances;
}

// Follow would expunge an unreachable instance that is being stopped. If that
// only costs its routes, the planner decides anew when the host answers.
void ReconsiderStop(const Workload& workload, Instance& instance) {
  if (std::exchange(instance.decommissioned, false))
    instance.decommissioned = !ServesUntilHostAnswers(workload, instance);
}

}  // namespace

Tracker::Tracker(Context& context, Killer& killer, io::Network& network)
    : context_(context),
      killer_(killer),
      prober_(context.clock, network, context.options.tls_network,
              context.options.party_of),
      monitor_(context.clock, context.random, prober_, *this),
      survey_(context.clock, network, context.state,
              [this](const Instance& instance) {
                return instance.confirmed && !suspicions_.IsListed(instance);
              }),
      suspicions_(context.clock, context.state.agents,
                  [this] { ReassessAll(); }) {}

void Tracker::Recover() {
  for (auto& [id, workload] : context_.state.workloads) {
    for (const auto& [instance_id, stored] : workload.instances.all()) {
      Instance& instance = *workload.instances.Find(instance_id);
      const auto reserved = context_.state.reservations.find(instance_id);
      if (reserved != context_.state.reservations.end())
        instance.volume_ids = reserved->second.volume_ids;
      if (instance.decommissioned) KillTasks(instance);
      if (instance.unreachable_since) {
        suspicions_.OnReported(instance);
      } else if (instance.inactive) {
        workload.instances.Update(
            instance, [&] { instance.suspicion = Suspicion::kSuspected; });
      }
      if (!HasOwnHealthChecks(*instance.spec)) continue;
      workload.instances.Update(instance, [&] { instance.probed = false; });
    }
  }
}

const Instance& Tracker::Add(Instance instance) {
  instance.slot = ChooseSlot(context_.state.WorkloadOf(instance), instance);
  instance.awaits_ports =
      context_.services && context_.services->ExpectsPortsOf(instance);
  Instance& added = context_.state.AddInstance(std::move(instance));
  context_.journal.Save(added);
  context_.Touch(context_.state.WorkloadOf(added));
  context_.Emit({.type = Type::kInstanceChanged}, added);
  ArmTimeout(added);
  if (context_.witness) context_.witness->OnLaunch(added);
  return added;
}

void Tracker::Decommission(Instance& instance) {
  if (instance.decommissioned) return;
  if (IsAwaitedRun(context_.state.WorkloadOf(instance), instance)) {
    RecordEnding(context_, instance, instance.tasks.front(), Ending::kLost,
                 Condition::kKilled, "It was stopped before its end");
  }
  Update(instance, [&] { instance.decommissioned = true; });
  context_.journal.Save(instance);
  context_.Emit({.type = Type::kInstanceChanged}, instance);
  Follow(instance);
}

void Tracker::OnPortsOpen(Instance& instance) {
  Update(instance, [&] { instance.awaits_ports = false; });
  context_.journal.Save(instance);
  context_.Emit({.type = Type::kInstanceChanged}, instance);
  Follow(instance);
}

void Tracker::SetEvacuating(Instance& instance, bool evacuating) {
  if (evacuating && !instance.decommissioned) {
    context_.Record(instance, history::kind::kMoving,
                    instance.move_requested
                        ? "a drain or a rebalancing moves it off this host"
                        : "it leaves this host before the maintenance");
    if (context_.services)
      context_.services->OnEvacuating(context_.state.WorkloadOf(instance));
  }
  Update(instance, [&] { instance.evacuating = evacuating; });
}

void Tracker::SetMoveRequested(Instance& instance, bool requested) {
  Update(instance, [&] { instance.move_requested = requested; });
  context_.journal.Save(instance);
}

void Tracker::SetPaused(Instance& instance, bool paused) {
  Update(instance, [&] { instance.paused = paused; });
}

void Tracker::OnReconfigured(Workload& workload) {
  for (const auto& [id, instance] : workload.instances.all()) {
    if (calls_) SendRestartRule(*calls_, instance);
    if (instance.suspicion != Suspicion::kNone) suspicions_.ReassessSoon();
    if (instance.unreachable_since && instance.confirmed)
      ArmTimeout(*workload.instances.Find(id));
  }
}

void Tracker::ReconsiderHold(Workload& workload) {
  if (workload.instances.all().size() != 1) return;
  Instance& only =
      *workload.instances.Find(workload.instances.all().begin()->first);
  if (!only.unreachable_since || only.inactive || IsHeld(only)) return;
  if (only.decommissioned) return Expunge(only);
  if (only.confirmed && !timeouts_.contains(only.id)) ArmTimeout(only);
}

bool Tracker::IsHeld(const Instance& instance) const {
  return HoldsSharedPath(context_.state.WorkloadOf(instance), instance);
}

void Tracker::OnSubscribed() {
  suspicions_.OnSubscribed();
  confirmation_wait_ = context_.clock.RunAfter(kTimeToConfirm, [this] {
    probes_decide_ = true;
    for (auto& [id, workload] : context_.state.workloads) {
      for (const Config config : {Config::kOutdated, Config::kCurrent}) {
        for (Instance* instance :
             workload.instances.bucket(config, Availability::kUnconfirmed)) {
          if (instance->condition() == Condition::kRunning)
            monitor_.Watch(*instance);
        }
      }
    }
  });
}

void Tracker::OnDisconnected() {
  suspicions_.OnDisconnected();
  probes_decide_ = false;
  confirmation_wait_.Cancel();
  for (auto& [id, workload] : context_.state.workloads) {
    for (const auto& [instance_id, stored] : workload.instances.all()) {
      Instance& instance = *workload.instances.Find(instance_id);
      workload.instances.Update(instance, [&] { instance.confirmed = false; });
    }
  }
  timeouts_.clear();
}

void Tracker::OnStatus(const TaskStatus& status) {
  const std::string& task_id = status.task_id().value();
  if (!IsKillable(ConditionOf(status.state()))) killer_.Forget(task_id);
  // Its host may just have returned, with the next attempt a minute away.
  if (ConditionOf(status.state()) != Condition::kKilling)
    killer_.Repeat(task_id);
  Instance* instance = context_.state.FindByTask(task_id);
  if (instance == nullptr) return OnUnknownTask(status);
  // The master has only forgotten the agent, which does not end the task.
  if (status.state() == mesos::v1::TASK_UNKNOWN && IsHeld(*instance)) {
    TaskStatus unreachable = status;
    unreachable.set_state(mesos::v1::TASK_UNREACHABLE);
    return OnStatus(unreachable);
  }
  const auto task = std::ranges::find(instance->tasks, task_id, &Task::id);
  if (!IsTerminal(task->condition)) {
    OnTaskStatus(status, *instance, task - instance->tasks.begin());
  } else if (IsKillable(ConditionOf(status.state()))) {
    OnUnknownTask(status);
  }
}

void Tracker::OnUnknownTask(const TaskStatus& status) {
  const std::string& task_id = status.task_id().value();
  const Condition condition = ConditionOf(status.state());
  const std::optional<TaskIdParts> parts = ParseTaskId(task_id);
  if (Workload* workload =
          parts ? context_.state.FindWorkload(parts->spec_id) : nullptr) {
    std::set<std::string>& unknown = workload->unknown_tasks;
    if (IsKillable(condition) ? unknown.insert(task_id).second
                              : unknown.erase(task_id) > 0)
      context_.Touch(*workload);
  }
  if (IsKillable(condition) && !Mutated(Bug::kMarathonOrphansKept)) {
    LOG(INFO) << "killing task " << task_id << ": it belongs to no instance";
    return killer_.Kill(task_id, status.agent_id().value());
  }
  if (!parts || !IsTerminal(condition) ||
      context_.state.reservations.contains(parts->instance_id)) {
    return;
  }
  context_.Emit({.type = Type::kUnknownInstanceTerminated,
                 .id = parts->instance_id,
                 .text = parts->spec_id,
                 .condition = condition});
}

void Tracker::OnTaskStatus(const TaskStatus& status, Instance& instance,
                           size_t index) {
  const Task& task = instance.tasks[index];
  if (IsObsolete(status, task)) {
    LOG(INFO) << "ignoring a late report that task " << task.id << " runs";
    return;
  }
  const bool was_reachable = !instance.unreachable_since;
  const Condition before = task.condition;
  const TaskProcess process = task.process;
  StatusEffect effect;
  Update(instance, [&] {
    effect = ApplyStatus(status, instance, index, context_.clock.WallNow());
    if (!was_reachable && !instance.unreachable_since) instance.expired = false;
    if (was_reachable && instance.unreachable_since)
      ReconsiderStop(context_.state.WorkloadOf(instance), instance);
  });
  suspicions_.OnReported(instance);
  if (context_.witness && before < Condition::kRunning)
    context_.witness->OnLaunch(instance);
  if (context_.recorder)
    context_.recorder->OnStatus(status, instance, task, before);
  if (!instance.decommissioned) OnProcessReport(status, instance, process);
  if (effect.task_changed || !effect.changed_checks.empty()) {
    context_.journal.Save(instance);
    context_.Emit({.type = Type::kStatusUpdate, .task = index}, instance);
  }
  if (!effect.failed_checks.empty()) RecordFailedCheck(context_, instance);
  for (const size_t check : effect.failed_checks) {
    context_.Emit({.type = Type::kFailedHealthCheck,
                   .task = index,
                   .check = check,
                   .text = status.message()},
                  instance);
  }
  for (const size_t check : effect.changed_checks) {
    context_.Emit({.type = Type::kHealthStatusChanged,
                   .task = index,
                   .check = check,
                   .alive = status.healthy()},
                  instance);
  }
  if (!instance.decommissioned && IsTerminal(task.condition)) {
    OnTaskEnded(status, instance, task);
    // A pod goes on only without containers that have finished successfully.
    if (task.condition != Condition::kFinished &&
        !IsTerminal(instance.condition())) {
      return Decommission(instance);
    }
  } else if (!instance.decommissioned && was_reachable &&
             instance.unreachable_since) {
    RecordEnding(context_, instance, task, Ending::kLost, task.condition,
                 task.message);
  }
  Follow(instance);
}

// A process that has been restarted has to prove itself like a new instance.
void Tracker::OnProcessReport(const TaskStatus& status, Instance& instance,
                              const TaskProcess& before) {
  if (calls_) SendRestartRule(*calls_, instance);
  const TaskProcess& process = instance.tasks.front().process;
  if (process.state == before.state && process.restarts == before.restarts)
    return;
  RecordProcessChange(context_, status, instance, before);
  monitor_.Forget(instance);
  if (process.restarts != before.restarts) {
    // Without another instance, clients gain nothing from waiting for its
    // ports.
    const InstanceSet& all = context_.state.WorkloadOf(instance).instances;
    const bool has_peer = all.Count(Availability::kAvailable) +
                              all.Count(Availability::kLeaving) >
                          0;
    Update(instance, [&] {
      instance.awaits_readiness = true;
      instance.readiness.reset();
      instance.awaits_ports |= has_peer && context_.services &&
                               context_.services->ExpectsPortsOf(instance);
    });
  }
  context_.Emit({.type = Type::kInstanceChanged}, instance);
}

void Tracker::OnTaskEnded(const TaskStatus& status, const Instance& instance,
                          const Task& task) {
  std::optional<Ending> ending = EndingOf(status, task);
  if (!ending && RunsOnce(*instance.spec)) ending = Ending::kLost;
  if (!ending ||
      (ending == Ending::kFinished && !IsTerminal(instance.condition()))) {
    return;
  }
  LOG(INFO) << "task " << task.id << " has ended with "
            << TaskStateName(task.condition);
  if (ending == Ending::kUnhealthy) {
    const auto failed =
        std::ranges::find(task.health, false, &HealthResult::alive);
    const size_t check = failed == task.health.end() ? 0 : failed->check;
    if (HasHealthChecks(*instance.spec)) {
      context_.Emit({.type = Type::kUnhealthyInstanceKill,
                     .check = check,
                     .text = task.message},
                    instance);
    }
  }
  RecordEnding(context_, instance, task, *ending, task.condition, task.message);
}

void Tracker::OnHealth(Instance& instance, int check,
                       const std::optional<Verdict>& verdict, bool all_probed) {
  if (instance.paused && verdict && !verdict->alive) return;
  Task& task = instance.tasks.front();
  const bool counts = instance.confirmed || probes_decide_;
  const int limit =
      instance.spec->app()->health_checks[check].max_consecutive_failures;
  const bool spared =
      verdict && NoteSilence(instance, counts ? limit : 0, *verdict);
  if (spared && survey_.most_hosts_silent()) {
    Update(instance, [&] { instance.probed = false; });
    return Reassess(instance);
  }
  bool changed = false;
  Update(instance, [&] {
    instance.probed |= all_probed;
    if (!verdict) return;
    // Without a master, it may be Marathon that is cut off. Such failures show
    // in the results, but they do not add up to a kill.
    if (!counts) {
      for (HealthResult& result : task.health) result.consecutive_failures = 0;
    }
    changed = RecordResult(task, check, *verdict, context_.clock.WallNow());
  });
  Reassess(instance);
  if (!verdict) return;
  Event event{.check = static_cast<size_t>(check),
              .alive = verdict->alive,
              .text = verdict->cause};
  const auto emit = [&](Type type) {
    event.type = type;
    context_.Emit(event, instance);
  };
  if (!verdict->alive) emit(Type::kFailedHealthCheck);
  if (changed) {
    context_.journal.Save(instance);
    emit(Type::kHealthStatusChanged);
  }
  if (limit == 0 || !counts || spared ||
      FindResult(task, check)->consecutive_failures < limit) {
    return;
  }
  LOG(INFO) << "killing task " << task.id << " after " << limit
            << " failed health checks: " << verdict->cause;
  emit(Type::kUnhealthyInstanceKill);
  RecordEnding(
      context_, instance, task, Ending::kUnhealthy, Condition::kKilled,
      "Task was killed since its health check failed: " + verdict->cause);
  Decommission(instance);
}

// An instance on a silent host may work, and may return. At the limit of
// failures it therefore expires: it is replaced first, and killed afterwards.
bool Tracker::NoteSilence(Instance& instance, int limit,
                          const Verdict& verdict) {
  const bool was_silent = instance.unanswered_probes > 0;
  if (!verdict.host_silent && !was_silent) return false;
  const bool spared = verdict.host_silent &&
                      (survey_.most_hosts_silent() || AllowsSurplus(instance));
  Update(instance, [&] {
    instance.unanswered_probes =
        verdict.host_silent ? instance.unanswered_probes + 1 : 0;
    instance.expired =
        spared && (instance.expired ||
                   (limit > 0 && instance.unanswered_probes >= limit));
  });
  if (instance.expired) context_.Touch(context_.state.WorkloadOf(instance));
  if (verdict.host_silent != was_silent)
    context_.Emit({.type = Type::kInstanceChanged}, instance);
  return spared;
}

std::shared_ptr<void> Tracker::ConfirmRunning(
    const Instance& instance, const std::function<void()>& done) {
  return context_.witness ? context_.witness->Confirm(instance, done) : nullptr;
}

void Tracker::OnReadiness(Instance& instance, ReadinessResult result) {
  const App* app = instance.spec->app();
  const auto& started_at = instance.tasks.front().started_at;
  if (result.ready && started_at && app && !app->readiness_checks.empty() &&
      !(instance.readiness && instance.readiness->ready)) {
    Workload& workload = context_.state.WorkloadOf(instance);
    workload.time_to_readiness = context_.clock.WallNow() - *started_at;
    context_.Save(workload);
  }
  Update(instance, [&] {
    instance.awaits_readiness = !result.ready || result.awaits_uptime;
    instance.readiness = std::move(result);
  });
  if (!instance.readiness->ready) return;
  context_.journal.Save(instance);
  // Load balancers wait for readiness.
  context_.Emit({.type = Type::kInstanceChanged}, instance);
}

void Tracker::Update(Instance& instance, const std::function<void()>& change) {
  Workload& workload = context_.state.WorkloadOf(instance);
  const Availability availability = instance.availability();
  const Condition condition = instance.condition();
  const std::optional<bool> healthy = instance.healthy();
  const auto published = NetworkPublisher::StateOf(instance);
  const bool was_away = IsOutOfReach(instance);
  const bool was_dependable = IsDependable(instance);
  const bool was_restarting = IsRestarting(instance);
  const bool had_started = HasStarted(instance);
  const auto primary = [&] {
    return HasPrimaryCheck(*instance.spec) ? PrimaryOf(workload.instances)
                                           : nullptr;
  };
  const Instance* const former_primary = primary();
  workload.instances.Update(instance, change);
  if (context_.recorder && IsOutOfReach(instance) != was_away &&
      !IsTerminal(instance.condition())) {
    context_.recorder->OnReachability(instance, /*reachable=*/was_away);
  }
  const bool failed_over = primary() != former_primary;
  if (instance.availability() != availability || failed_over ||
      IsDependable(instance) != was_dependable ||
      IsRestarting(instance) != was_restarting ||
      (workload.deploying && HasStarted(instance) != had_started) ||
      NetworkPublisher::StateOf(instance) != published)
    context_.Touch(workload);
  if (instance.condition() != condition || failed_over) {
    context_.Emit({.type = Type::kInstanceChanged}, instance);
  }
  if (instance.healthy() != healthy && !IsTerminal(instance.condition())) {
    context_.Emit({.type = Type::kInstanceHealthChanged}, instance);
  }
}

void Tracker::Follow(Instance& instance) {
  const Condition condition = instance.condition();
  if (IsTerminal(condition) ||
      (instance.decommissioned && instance.unreachable_since &&
       !IsHeld(instance))) {
    return Expunge(instance);
  }
  Reassess(instance);
  if (instance.decommissioned) KillTasks(instance);
  // Nothing should wait for a kill that its agent is unlikely to receive.
  if (instance.decommissioned && instance.inactive) return Expunge(instance);
  if (condition == Condition::kRunning && !instance.decommissioned) {
    monitor_.Watch(instance);
  } else {
    monitor_.Forget(instance);
  }
  if (context_.services)
    context_.services->Wake(context_.state.WorkloadOf(instance));
  ArmTimeout(instance);
}

void Tracker::Reassess(Instance& instance) {
  Suspicions::Assessment next = suspicions_.Assess(instance);
  if (next.inactive && !instance.inactive) {
    const RunSpecPtr& active = context_.state.WorkloadOf(instance).active;
    if (IsHeld(instance) || (next.suspicion == Suspicion::kSuspected &&
                             active && IsLoneWorker(*active)))
      next = {.suspicion = Suspicion::kSuspected};
  }
  if (instance.inactive && !next.inactive &&
      WouldDisplace(context_.state.WorkloadOf(instance), instance)) {
    next.inactive = suspicions_.IsOnProbation(instance);
  }
  if (next == Suspicions::Assessment{instance.suspicion, instance.inactive,
                                     instance.address_reused})
    return;
  const bool was_inactive = instance.inactive;
  const bool is_stored =
      next.inactive == was_inactive && next.suspicion == instance.suspicion;
  LOG_IF(INFO, next.inactive && !was_inactive)
      << "replacing instance " << instance.id << ": its host "
      << instance.agent->hostname << " is silent";
  Update(instance, [&] {
    instance.suspicion = next.suspicion;
    instance.inactive = next.inactive;
    instance.address_reused = next.address_reused;
  });
  if (!is_stored) context_.journal.Save(instance);
  context_.Touch(context_.state.WorkloadOf(instance));
  context_.Emit({.type = Type::kInstanceChanged}, instance);
}

void Tracker::ReassessAll() {
  std::vector<Instance*> given_up;
  for (auto& [id, workload] : context_.state.workloads) {
    for (const auto& [instance_id, stored] : workload.instances.all()) {
      Instance& instance = *workload.instances.Find(instance_id);
      Reassess(instance);
      if (instance.decommissioned && instance.inactive)
        given_up.push_back(&instance);
    }
  }
  for (const Instance* instance : given_up) Expunge(*instance);
}

// The stored times are wall times, so that a timeout survives a failover.
void Tracker::ArmTimeout(Instance& instance) {
  const UnreachableStrategy& strategy = instance.spec->unreachable;
  io::WallTime start = instance.staged_at;
  io::Duration limit = context_.options.task_launch_timeout;
  io::Duration least = std::min(limit, kTimeForNextUpdate);
  // The agent reports each advance of a pull, and itself ends one that stalls.
  if (PoliciesOf(*instance.spec).has_time_to_settle &&
      instance.condition() == Condition::kStarting &&
      !instance.tasks.front().message.empty())
    least = limit;
  if (instance.unreachable_since && !strategy.disabled && !IsHeld(instance)) {
    start = *instance.unreachable_since;
    least = io::Duration::zero();
    limit = FromSeconds(instance.inactive ? strategy.expunge_after_seconds
                                          : strategy.inactive_after_seconds);
  } else if (instance.decommissioned ||
             instance.condition() >= Condition::kRunning) {
    timeouts_.erase(instance.id);
    return;
  }
  const io::Duration elapsed =
      std::max(context_.clock.WallNow() - start, io::Duration::zero());
  timeouts_[instance.id].Start(context_.clock, std::max(limit - elapsed, least),
                               [this, &instance] { OnTimeout(instance); });
}

void Tracker::OnTimeout(Instance& instance) {
  if (!instance.unreachable_since) {
    LOG(WARNING) << "killing instance " << instance.id
                 << ": it did not start within --task_launch_timeout";
    context_.Record(instance, history::kind::kFailed,
                    "it did not start within --task_launch_timeout");
    RecordEnding(context_, instance, instance.tasks.front(), Ending::kCrashed,
                 Condition::kKilled,
                 "The task did not start within --task_launch_timeout");
    return Decommission(instance);
  }
  if (instance.inactive) {
    // The successor of a resident instance needs its reservation.
    if (HasPersistentVolumes(*instance.spec) ||
        Mutated(NamedBug("master.never_suspects_itself"))) {
      return Decommission(instance);
    }
    Update(instance, [&] { instance.expired = true; });
    return context_.Touch(context_.state.WorkloadOf(instance));
  }
  // The definition may have changed since the timeout was armed.
  if (IsHeld(instance)) return ArmTimeout(instance);
  Update(instance, [&] { instance.inactive = true; });
  context_.journal.Save(instance);
  ArmTimeout(instance);
}

void Tracker::KillTasks(const Instance& instance) {
  // Load balancers need time to stop using an instance.
  const bool in_use =
      instance.condition() == Condition::kRunning &&
      instance.healthy().value_or(!HasHealthChecks(*instance.spec));
  io::Duration delay = io::Duration::zero();
  if (in_use) {
    delay =
        sockets_ ? sockets_->WatchStop(instance) : DrainTimeOf(*instance.spec);
  }
  for (const Task& task : instance.tasks) {
    if (IsKillable(task.condition))
      killer_.Kill(task.id, instance.agent->id, delay);
  }
}

void Tracker::Expunge(const Instance& instance) {
  if (context_.recorder) context_.recorder->OnExpunged(instance);
  monitor_.Forget(instance);
  timeouts_.erase(instance.id);
  context_.journal.Delete(instance);
  context_.Touch(context_.state.WorkloadOf(instance));
  context_.state.RemoveInstance(instance);
}

void Tracker::CheckInvariants(Invariants& check) const {
  for (auto& [spec_id, workload] : context_.state.workloads) {
    InstanceSet& instances = workload.instances;
    for (const auto& [id, instance] : instances.all()) {
      const Config config =
          instances.IsCurrent(instance) ? Config::kCurrent : Config::kOutdated;
      check.Require(instances.bucket(config, instance.availability())
                        .contains(instances.Find(id)),
                    id, "an instance is indexed by its availability");
      check.Require(!IsTerminal(instance.condition()) &&
                        (!(instance.decommissioned && IsOutOfReach(instance)) ||
                         IsHeld(instance)),
                    id,
                    "an instance is expunged when it has ended or is given up");
      check.Require(instance.condition() >= Condition::kRunning ||
                        instance.decommissioned || !instance.confirmed ||
                        timeouts_.contains(id),
                    id, "a launch has a timeout");
    }
  }
}

void ReconfigureInstances(Context& context, Workload& workload) {
  InstanceSet& instances = workload.instances;
  std::map<Version, bool> differs;  // Each comparison copies the definitions.
  for (const auto& [id, stored] : instances.all()) {
    if (!instances.IsCurrent(stored)) continue;
    const auto [known, is_new] = differs.try_emplace(stored.spec->version);
    if (is_new) known->second = ConfigDiffers(*stored.spec, *workload.active);
    if (!known->second) continue;
    context.reconfigured.insert(workload.id);
    Instance& instance = *instances.Find(id);
    instances.Update(instance, [&] {
      instance.spec = workload.active;
      instance.predates_spec = true;
    });
    context.journal.Save(instance);
    context.Emit({.type = Event::Type::kInstanceChanged}, instance);
  }
}

}  // namespace quorate::marathon
