#include "core/marathon/engine/instances/status.h"

#include <string>
#include <utility>
#include <vector>

#include "core/definitions/spec/encoding.h"
#include "core/marathon/engine/health/checks.h"
#include "core/marathon/engine/instances/restarts.h"
#include "core/marathon/engine/rules/pinned_images.h"
#include "core/marathon/planning/tasks/checks.h"
#include "core/protocol/launch_spec/unfit_host.h"

namespace quorate::marathon {
namespace {

using mesos::v1::TaskStatus;

// An executor chooses the message, and each instance keeps one.
constexpr size_t kMaxMessageBytes = 4096;

bool UpdateCondition(Condition reported, Task& task, io::WallTime now) {
  // A repeated update may arrive after the answer to a reconciliation.
  const bool stale =
      reported < task.condition && task.condition != Condition::kUnreachable;
  if (stale || reported == task.condition) return false;
  task.condition = reported;
  task.updated_at = now;
  if (reported == Condition::kRunning && !task.started_at)
    task.started_at = now;
  return true;
}

bool UpdateUnmountedVolumes(const TaskStatus& status, Task& task) {
  if (!task.unmounted_volumes.empty()) return false;
  for (const mesos::v1::Label& label : status.labels().labels()) {
    if (label.key() == "QUORATE_UNMOUNTED_VOLUMES")
      task.unmounted_volumes = label.value().substr(0, kMaxMessageBytes);
  }
  return !task.unmounted_volumes.empty();
}

bool IsHostUnfit(const TaskStatus& status) {
  for (const mesos::v1::Label& label : status.labels().labels()) {
    if (label.key() == launch_spec::kUnfitHostLabel)
      return label.value() == "true";
  }
  return false;
}

bool UpdateAddresses(const TaskStatus& status, Task& task) {
  std::vector<std::string> addresses;
  for (const auto& network : status.container_status().network_infos()) {
    for (const auto& address : network.ip_addresses()) {
      if (address.has_ip_address()) addresses.push_back(address.ip_address());
    }
  }
  if (addresses.empty() || addresses == task.ip_addresses) return false;
  task.ip_addresses = std::move(addresses);
  return true;
}

bool UpdateCheck(const TaskStatus& status, const RunSpec& spec, Task& task,
                 io::WallTime now) {
  if (!status.has_check_status()) return false;
  const mesos::v1::CheckStatusInfo& in = status.check_status();
  CheckResult result;
  if (in.command().has_exit_code()) result.exit_code = in.command().exit_code();
  if (in.http().has_status_code()) result.http_status = in.http().status_code();
  if (in.tcp().has_succeeded()) result.tcp_succeeded = in.tcp().succeeded();
  if (HasPrimaryCheck(spec)) {
    // A busy primary must not lose its connections to one late answer.
    if (result == CheckResult()) return false;
    if (result.passed() && !(task.check && task.check->passed()))
      task.promoted_at = now;
  }
  return std::exchange(task.check, result) != result;
}

std::vector<int> ReportedChecks(const RunSpec& spec, size_t task) {
  if (spec.app()) return ChecksOnExecutor(spec.app()->health_checks);
  if (spec.pod()->containers[task].health_check) return {0};
  return {};
}

}  // namespace

Condition ConditionOf(mesos::v1::TaskState state) {
  switch (state) {
    case mesos::v1::TASK_STAGING:
      return Condition::kStaging;
    case mesos::v1::TASK_STARTING:
      return Condition::kStarting;
    case mesos::v1::TASK_RUNNING:
      return Condition::kRunning;
    case mesos::v1::TASK_KILLING:
      return Condition::kKilling;
    case mesos::v1::TASK_UNREACHABLE:
      return Condition::kUnreachable;
    case mesos::v1::TASK_FINISHED:
      return Condition::kFinished;
    case mesos::v1::TASK_FAILED:
      return Condition::kFailed;
    case mesos::v1::TASK_KILLED:
      return Condition::kKilled;
    case mesos::v1::TASK_ERROR:
      return Condition::kError;
    case mesos::v1::TASK_DROPPED:
      return Condition::kDropped;
    case mesos::v1::TASK_LOST:
    case mesos::v1::TASK_GONE:
    case mesos::v1::TASK_GONE_BY_OPERATOR:
      return Condition::kGone;
    default:
      return Condition::kUnknown;
  }
}

StatusEffect ApplyStatus(const TaskStatus& status, Instance& instance,
                         size_t index, io::WallTime now) {
  Task& task = instance.tasks[index];
  StatusEffect effect;
  effect.task_changed = UpdateCondition(ConditionOf(status.state()), task, now);
  // The agent repeats TASK_STARTING to report the progress of a slow launch.
  const bool is_progress = task.condition < Condition::kRunning &&
                           status.has_uuid() && status.has_message();
  if (effect.task_changed || is_progress) {
    task.message = status.message().substr(0, kMaxMessageBytes);
    task.host_unfit = IsHostUnfit(status);
    task.host_removed =
        status.state() == mesos::v1::TASK_GONE_BY_OPERATOR &&
        status.reason() == mesos::v1::TaskStatus::REASON_RECONCILIATION;
  }
  effect.task_changed |= ApplyProcessReport(status, instance, now);
  effect.task_changed |= UpdateAddresses(status, task);
  effect.task_changed |= UpdateCheck(status, *instance.spec, task, now);
  effect.task_changed |= UpdateUnmountedVolumes(status, task);
  if (task.image_digest.empty()) {
    task.image_digest = ImageDigestOf(status);
    effect.task_changed |= !task.image_digest.empty();
  }
  instance.confirmed = true;
  // A suspected instance is inactive before it is unreachable.
  if (instance.condition() == Condition::kUnreachable ||
      instance.condition() == Condition::kUnreachableInactive) {
    instance.unreachable_since = instance.unreachable_since.value_or(now);
  } else if (std::exchange(instance.unreachable_since, std::nullopt)) {
    instance.inactive = false;
    instance.probed = !HasOwnHealthChecks(*instance.spec);
  }
  if (status.reason() == TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED &&
      !status.has_healthy())
    task.excused_failure = status.message().substr(0, kMaxMessageBytes);
  if (!status.has_healthy() ||
      task.process.state == TaskProcess::State::kDown ||
      task.condition != Condition::kRunning) {
    return effect;
  }
  const Verdict verdict{.alive = status.healthy(),
                        .cause = status.message().substr(0, kMaxMessageBytes)};
  for (const int check : ReportedChecks(*instance.spec, index)) {
    const HealthResult* known = FindResult(task, check);
    // The master only repeats what the executor has reported.
    if (known && known->alive == verdict.alive && !status.has_uuid()) continue;
    if (RecordResult(task, check, verdict, now)) {
      effect.changed_checks.push_back(check);
    }
    if (!verdict.alive) effect.failed_checks.push_back(check);
  }
  return effect;
}

}  // namespace quorate::marathon
