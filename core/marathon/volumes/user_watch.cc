#include "core/marathon/volumes/user_watch.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/image_check.h"
#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/instances/run_witness.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kDefaultUserDeadline = std::chrono::minutes(10);
constexpr io::Duration kTimeForWitness = std::chrono::minutes(1);

// MovableVolume::IsServing counts these.
bool IsAvailableUser(const Instance& instance) {
  return instance.availability() == Availability::kAvailable;
}

io::Duration RequiredUptime(const RunSpec& spec) {
  return HasHealthChecks(spec) && !HasImageCheck(spec) &&
                 !UpgradePolicyOf(spec).min_uptime_seconds
             ? io::Duration::zero()
             : MinUptimeOf(spec);
}

}  // namespace

UserWatch::UserWatch(const TransferContext& context,
                     const MovableVolume& volume, std::string agent_id)
    : context_(context),
      volume_(volume),
      agent_id_(std::move(agent_id)),
      began_(context.Now()),
      steady_since_(began_) {
  for (const Workload* each : volume.Workloads()) {
    users_[each->id] = {each->active,
                        each->last_failure.value_or(TaskFailure()).time};
  }
}

absl::StatusOr<bool> UserWatch::Poll() {
  const io::Instant now = context_.Now();
  io::Duration uptime{}, deadline{};
  for (const Workload* each : volume_.Workloads()) {
    RETURN_IF_ERROR(CheckFailures(*each));
    deadline =
        std::max(deadline, FailurePolicyOf(*each->active)
                               .deploy_deadline.value_or(kDefaultUserDeadline));
  }
  decltype(tasks_) tasks;
  for (const Instance* user : volume_.Users()) {
    uptime = std::max(uptime, RequiredUptime(*user->spec));
    for (const Task& task : user->tasks)
      tasks.emplace_back(task.id, task.updated_at);
  }
  const bool serves =
      volume_.IsServing() &&
      std::ranges::all_of(volume_.Users(), [this](const Instance* each) {
        return !IsAvailableUser(*each) ||
               context_.engine.services->VerdictOn(*each).state ==
                   ServiceVerdict::kServing;
      });
  if (std::exchange(tasks_, tasks) != tasks || !serves) steady_since_ = now;
  if (steady_since_ == now) confirmations_.clear();
  if (serves && now - steady_since_ >= uptime && AreConfirmed()) return true;
  if (std::max(steady_since_, now - uptime - kTimeForWitness) - began_ <=
      deadline)
    return false;
  return client::Because(
      client::kUnfinishedCode,
      absl::DeadlineExceededError(
          "its users have not become available; see 'mesos why'"));
}

bool UserWatch::AreConfirmed() {
  for (const Instance* user : volume_.Users()) {
    if (!IsAvailableUser(*user) || confirmations_.contains(user->id)) continue;
    confirmations_[user->id] = context_.engine.witness->Confirm(
        *user, [this, id = user->id] { confirmations_[id] = nullptr; });
  }
  return std::ranges::all_of(confirmations_,
                             [](const auto& each) { return !each.second; });
}

absl::Status UserWatch::CheckFailures(const Workload& workload) {
  User& user = users_[workload.id];
  const std::optional<TaskFailure>& last = workload.last_failure;
  if (!last || std::exchange(user.failed_at, last->time) == last->time ||
      last->agent_id != agent_id_ || last->condition >= Condition::kDropped)
    return absl::OkStatus();
  steady_since_ = context_.Now();
  const bool may_await_another =
      std::ranges::any_of(users_, [&](const auto& other) {
        const Workload* each = context_.engine.state.FindWorkload(other.first);
        return each && each != &workload && other.second.failures == 0 &&
               each->instances.Count(Availability::kPending) > 0;
      });
  if (!may_await_another) ++user.failures;
  if (user.failures < kMaxFailures && !workload.suspended)
    return absl::OkStatus();
  return client::Because(client::kInstanceFailedCode,
                         absl::AbortedError(absl::StrCat(
                             "its user keeps failing there: ", last->message)));
}

bool UserWatch::blames_the_copy() const {
  return std::ranges::all_of(volume_.Workloads(), [this](const Workload* each) {
    const auto known = users_.find(each->id);
    return known != users_.end() && known->second.spec &&
           known->second.spec->config == each->active->config;
  });
}

}  // namespace quorate::marathon
