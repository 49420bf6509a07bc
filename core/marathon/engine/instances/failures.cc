#include "core/marathon/engine/instances/failures.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/rules/first_starts.h"
#include "core/marathon/engine/rules/missing_migrations.h"
#include "core/marathon/engine/rules/modes.h"
#include "core/marathon/engine/rules/one_shots.h"
#include "core/marathon/engine/rules/pinned_images.h"
#include "core/marathon/engine/rules/port_rivals.h"
#include "core/marathon/engine/rules/rejections.h"
#include "core/marathon/state/durations.h"

namespace quorate::marathon {
namespace {

// A series of failures ends with a task that has worked for this long, and with
// a pause of this plus the longest launch delay.
constexpr io::Duration kQuietPeriod = std::chrono::minutes(10);

bool HasWorked(const Instance& instance, const Task& task, io::WallTime now,
               io::Duration least) {
  const auto was_alive = [](const HealthResult& result) {
    return result.first_success.has_value();
  };
  // The results of the checks end with a service's process.
  return task.started_at &&
         now - task.process.restarted_at.value_or(*task.started_at) > least &&
         (!HasHealthChecks(*instance.spec) || !task.process.is_up() ||
          std::ranges::any_of(task.health, was_alive));
}

void Delay(Context& context, Workload& workload, const Instance& ended) {
  const BackoffStrategy& strategy = workload.active->backoff;
  const io::WallTime now = context.clock.WallNow();
  // The second test is for a clock that was set back.
  if (ended.staged_at < workload.backoff_grew_at &&
      workload.backoff_grew_at <= now) {
    return workload.backoff.Repeat(strategy, context.clock.Now());
  }
  workload.backoff_grew_at = now;
  workload.backoff.Increase(strategy, context.clock.Now());
}

// Only a task that has never worked says something about its agent.
void RateAgent(Context& context, const Instance& instance, const Task& task,
               Ending ending) {
  if (ending == Ending::kLost) return;
  const scheduler::LaunchFailures::Launch launch{
      instance.agent->id, instance.spec->id, instance.spec->config};
  const io::WallTime now = context.clock.WallNow();
  if (ending == Ending::kFinished ||
      HasWorked(instance, task, now, scheduler::LaunchFailures::kEarly)) {
    return context.launch_failures.RecordSuccess(launch);
  }
  context.launch_failures.RecordFailure(launch, task.started_at.has_value(),
                                        now);
}

void CountFailure(Context& context, Workload& workload, const Task& task) {
  workload.failures = std::max(workload.failures, task.process.failures) + 1;
  const std::optional<int> limit =
      RestartPolicyOf(*workload.active).max_failures;
  if (!limit || workload.suspended || workload.failures < *limit) return;
  workload.suspended = true;
  std::string& message = workload.last_failure->message;
  message = absl::StrCat("Suspended after ", workload.failures,
                         " consecutive failures (", kMaxFailuresLabel,
                         "). The last one: ", message);
  LOG(WARNING) << "suspending " << workload.id << " after " << workload.failures
               << " consecutive failures";
  context.Emit({.type = Event::Type::kSuspended,
                .spec = workload.active,
                .text = message});
}

// True if `ending` shows that the instances of a deployment do not stay up. The
// loss of an agent says nothing about them.
bool FailsVerification(const Workload& workload, const Instance& instance,
                       Ending ending) {
  // Scaling up does not answer for the instances that ran before it.
  if (!workload.verifying ||
      (!workload.replacing &&
       (instance.predates_spec ||
        instance.spec->version != workload.active->version))) {
    return false;
  }
  if (ending == Ending::kFinished) return instance.awaits_readiness;
  // A limit on failures allows further attempts to start. It does not exempt an
  // instance that has counted as available, since an old one may have gone for
  // it.
  const bool may_retry = instance.awaits_readiness &&
                         RestartPolicyOf(*workload.active).max_failures;
  return (ending == Ending::kCrashed || ending == Ending::kUnhealthy) &&
         !may_retry;
}

// The agent has said that another host may do better. Launches return to it
// again and again only if none does.
bool IsFaultOfHost(const Context& context, const Instance& instance,
                   const Task& task) {
  return !task.started_at && task.host_unfit &&
         !context.launch_failures.KeepsFailing(
             {instance.agent->id, instance.spec->id, instance.spec->config},
             /*since=*/{}, context.clock.WallNow());
}

// Spreading sends an instance to every agent, so one that cannot start tasks
// would fail every verified deployment. A failure on a second agent, or of the
// replacement, shows that the definition is at fault.
bool MayBlameAgent(const Workload& workload, const Instance& instance,
                   const Task& task, Condition condition, bool is_unfit) {
  if (task.started_at || condition != Condition::kFailed) return false;
  if (const TaskFailure* excused = ExcusedFailure(workload)) {
    // A launch returns to the agent that has failed only if no other will do.
    return excused->agent_id == instance.agent->id
               ? instance.staged_at < excused->time
               : is_unfit;
  }
  if (is_unfit) return true;
  const auto& shares = workload.instances.shares();
  return instance.spec->version == workload.active->version &&
         shares.size() > shares.count(instance.agent->id);
}

std::string RejectionOf(const Instance& instance, const Task& task,
                        Condition condition, const std::string& message) {
  return absl::StrCat(
      "the new task ", task.id, " on ", instance.agent->name(), " ended with ",
      TaskStateName(condition),
      condition == Condition::kFinished ? " right after its start" : "",
      message.empty() ? "" : ": ", message);
}

// True if `instance` needs no replacement after its exit with 0. One that has
// not passed verification must not take the place of an old one that runs, or
// that the upgrade has stopped.
bool MayEndForGood(const Workload& workload, const Instance& instance) {
  if (!workload.instances.IsCurrent(instance)) return false;
  if (RunsOnce(*instance.spec)) return true;
  const bool has_predecessor =
      workload.instances.Live(Config::kOutdated) > 0 ||
      (workload.replacing && workload.replaces_working);
  return RestartsOnlyOnFailure(*instance.spec) &&
         (!has_predecessor ||
          !FailsVerification(workload, instance, Ending::kFinished));
}

TaskFailure FailureOfTask(const Instance& instance, const Task& task,
                          Condition condition, const std::string& message,
                          io::WallTime now) {
  return {.task_id = task.id,
          .agent_id = instance.agent->id,
          .host = instance.agent->hostname,
          .condition = condition,
          .message = message,
          .time = now,
          .version = instance.spec->version,
          .host_removed = task.host_removed};
}

void RecordSuccess(Context& context, Workload& workload) {
  CountFinishedRun(workload);
  if (RunsOnce(*workload.active)) {
    workload.completed_at = TimeAfterSwitches(context.state, *workload.active,
                                              context.clock.WallNow());
  }
  Resume(context, workload);
}

// Decides on another attempt after the workload's `last_failure`. A lost run
// gets none, because it may still be at work. A dropped one never started.
void RecordFailedRun(Context& context, Workload& workload, const Instance& run,
                     Ending ending) {
  if (Mutated(NamedBug("marathon.ignores_failed_step")))
    return RecordSuccess(context, workload);
  TaskFailure& failure = *workload.last_failure;
  const int attempts = RestartPolicyOf(*run.spec).max_failures.value_or(1);
  if (failure.condition == Condition::kDropped ||
      IsFaultOfHost(context, run, run.tasks.front()) ||
      (ending == Ending::kCrashed && ++workload.failures < attempts)) {
    return Delay(context, workload, run);
  }
  workload.suspended = true;
  failure.message =
      absl::StrCat("the one-shot task ", failure.task_id, " on ",
                   run.agent->name(), " is ", TaskStateName(failure.condition),
                   failure.message.empty() ? "" : ": ", failure.message);
}

std::string HintAt(Context& context, const Instance& instance, Ending ending) {
  const Workload& workload = context.state.WorkloadOf(instance);
  return ending == Ending::kCrashed && instance.tasks.front().started_at &&
                 workload.active && workload.instances.IsCurrent(instance)
             ? NamePortRival(context, workload, instance)
             : "";
}

}  // namespace

const TaskFailure* ExcusedFailure(const Workload& workload) {
  const std::optional<TaskFailure>& last = workload.last_failure;
  // Any other such failure has ended the deployment.
  const bool excused = workload.verifying && workload.active && last &&
                       last->condition == Condition::kFailed &&
                       last->version == workload.active->version &&
                       !RestartPolicyOf(*workload.active).max_failures;
  return excused ? &*last : nullptr;
}

void RecordEnding(Context& context, const Instance& instance, const Task& task,
                  Ending ending, Condition condition,
                  const std::string& cause) {
  Workload& workload = context.state.WorkloadOf(instance);
  const std::string message = cause + HintAt(context, instance, ending);
  if (ending != Ending::kFinished) ++workload.total_failures;
  RateAgent(context, instance, task, ending);
  // A suspended workload keeps showing the failure that suspended it.
  if (workload.suspended) return;
  if (ending == Ending::kFinished && MayEndForGood(workload, instance))
    return RecordSuccess(context, workload);
  const io::WallTime now = context.clock.WallNow();
  const bool is_unfit = IsFaultOfHost(context, instance, task);
  const bool rejects =
      workload.instances.IsCurrent(instance) &&
      FailsVerification(workload, instance, ending) &&
      !(task.started_at && MayBeLaunchedAgain(context.state, workload, now)) &&
      !MayBlameAgent(workload, instance, task, condition, is_unfit);
  const io::WallTime previous =
      workload.last_failure ? workload.last_failure->time : now;
  if (ending != Ending::kFinished)
    workload.last_failure =
        FailureOfTask(instance, task, condition, message, now);
  UnpinMissingImages(message, workload);
  const bool delays = ending != Ending::kUnhealthy && ending != Ending::kLost;
  if (IsAwaitedRun(workload, instance)) {
    RecordFailedRun(context, workload, instance, ending);
  } else if (workload.instances.IsCurrent(instance)) {
    const BackoffStrategy& strategy = workload.active->backoff;
    const bool paused =
        now - previous >
        kQuietPeriod + FromSeconds(strategy.max_launch_delay_seconds);
    if (ending == Ending::kFinished || paused ||
        HasWorked(instance, task, now, kQuietPeriod)) {
      workload.failures = 0;
    }
    // An app that does its work and exits is not in a crash loop.
    if (ending == Ending::kFinished &&
        HasWorked(instance, task, now, MinUptimeOf(*instance.spec))) {
      workload.backoff.Reset();
    }
    if (delays) Delay(context, workload, instance);
    if ((ending == Ending::kCrashed || ending == Ending::kUnhealthy) &&
        !is_unfit) {
      CountFailure(context, workload, task);
    }
    if (rejects) {
      RejectDefinition(context, instance, task,
                       RejectionOf(instance, task, condition, message));
    }
  } else if (delays && workload.AwaitsPromotion()) {
    Delay(context, workload, instance);
  }
  context.Save(workload);
}

void RecordSetback(Context& context, const Instance& instance, Ending ending) {
  Workload& workload = context.state.WorkloadOf(instance);
  const Task& task = instance.tasks.front();
  const bool failed = ending != Ending::kFinished;
  const Condition condition =
      failed ? Condition::kFailed : Condition::kFinished;
  if (failed) ++workload.total_failures;
  if (workload.suspended) return;
  const std::string message =
      task.process.message + HintAt(context, instance, ending);
  if (failed)
    workload.last_failure = FailureOfTask(instance, task, condition, message,
                                          context.clock.WallNow());
  context.Save(workload);
  if (workload.instances.IsCurrent(instance) &&
      FailsVerification(workload, instance, ending) &&
      !IsInFirstStart(context.state, workload))
    RejectDefinition(context, instance, task,
                     RejectionOf(instance, task, condition, message));
}

void RecordFailedCheck(Context& context, const Instance& instance) {
  // Only the agent knows an image's own number. This is Docker's default.
  constexpr int kRetriesOfImage = 3;
  Workload& workload = context.state.WorkloadOf(instance);
  if (instance.slot == 0 || !HasReplicaVolumes(*instance.spec) ||
      instance.decommissioned || !workload.replacing ||
      !workload.instances.IsCurrent(instance) ||
      !FailsVerification(workload, instance, Ending::kUnhealthy) ||
      IsInFirstStart(context.state, workload))
    return;
  const Task& task = instance.tasks.front();
  for (const HealthResult& result : task.health) {
    int retries = instance.spec->app()
                      ->health_checks[result.check]
                      .max_consecutive_failures;
    if (retries == HealthCheckSpec::kAsInImage) retries = kRetriesOfImage;
    if (result.first_success || retries == 0 ||
        result.consecutive_failures < retries)
      continue;
    RejectDefinition(
        context, instance, task,
        absl::StrCat("the new task ", task.id, " on ", instance.agent->name(),
                     " has not become healthy: ", result.last_failure_cause));
  }
}

void Suspend(Context& context, Workload& workload) {
  workload.suspended = true;
  context.Save(workload);
}

void Resume(Context& context, Workload& workload) {
  workload.backoff.Reset();
  workload.failures = 0;
  workload.suspended = false;
  context.Save(workload);
}

}  // namespace quorate::marathon
