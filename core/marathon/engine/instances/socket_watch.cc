#include "core/marathon/engine/instances/socket_watch.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/instances/port_survey.h"
#include "core/marathon/state/durations.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kSocketPoll = std::chrono::milliseconds(250);
// The connections of a pool never close, so each instance may take this long.
constexpr io::Duration kMaxConnectionWait = std::chrono::minutes(1);

bool IsJudgedBySockets(const RunSpec& spec) {
  return PoliciesOf(spec).is_judged_by_sockets && !RunsOnce(spec);
}

// After a failover, the instances that serve are unconfirmed at first.
bool MayHaveAvailable(const Workload& workload) {
  using enum Availability;
  const InstanceSet& all = workload.instances;
  return all.Count(kAvailable) + all.Count(kLeaving) + all.Count(kUnconfirmed) >
         0;
}

bool HasPassed(const Context& context, std::optional<io::Instant> time) {
  return time && *time <= context.clock.Now();
}

io::Duration ConnectionWaitOf(const RunSpec& spec) {
  const UpgradePolicy policy = UpgradePolicyOf(spec);
  const io::Duration wait =
      std::min(FromSeconds(spec.app()->kill_grace_period_seconds.value_or(0)),
               kMaxConnectionWait);
  if (!policy.deadline_seconds) return wait;
  return std::min(wait, FromSeconds(*policy.deadline_seconds) / 4 /
                            std::max(spec.instances, 1));
}

}  // namespace

io::Duration SocketWatch::WatchStop(const Instance& instance) {
  const io::Duration least = DrainTimeOf(*instance.spec);
  if (!IsJudgedBySockets(*instance.spec) || instance.inactive) return least;
  const std::string& id = instance.tasks.front().id;
  const auto [stop, is_new] = stops_.try_emplace(id);
  if (!is_new) return least;
  PollSoon();
  const Workload& workload = context_.state.WorkloadOf(instance);
  // Another app may take over the names of one that is no longer wanted.
  if (UpgradePolicyOf(*instance.spec).drain_seconds || workload.Wanted() == 0)
    return least;
  const bool is_replaced = MayHaveAvailable(workload);
  calls_.After([this, id, least, is_replaced] {
    const Instance* withdrawn = context_.state.FindByTask(id);
    if (withdrawn == nullptr || !stops_.contains(id)) return;
    const io::Instant due = context_.clock.Now() + least;
    stops_.at(id).due = due;
    withdrawals_.Watch(*withdrawn, is_replaced, due);
  });
  // Without another instance, waiting would only prolong the outage.
  return is_replaced ? least + ConnectionWaitOf(*instance.spec) : least;
}

void SocketWatch::OnOutOfUse(const std::string& task_id) {
  const Instance* instance = context_.state.FindByTask(task_id);
  if (instance == nullptr || !stops_.contains(task_id)) return;
  stops_.at(task_id).out_of_use = true;
  Ask(*instance);
}

void SocketWatch::PollSoon() {
  if (std::exchange(polling_, true)) return;
  poll_ = context_.clock.RunAfter(kSocketPoll, [this] { Poll(); });
}

void SocketWatch::Poll() {
  State& state = context_.state;
  std::erase_if(
      stops_, [&](const auto& each) { return !state.FindByTask(each.first); });
  for (const auto& [id, stop] : stops_) {
    if (!stop.killed && (stop.out_of_use || HasPassed(context_, stop.due)))
      Ask(*state.FindByTask(id));
  }
  polling_ = false;
  if (!stops_.empty()) PollSoon();
}

void SocketWatch::Ask(const Instance& instance) {
  if (instance.condition() != Condition::kRunning ||
      !instance.tasks.front().process.is_up())
    return;
  const std::string& id = instance.tasks.front().id;
  std::unique_ptr<Inquiry>& inquiry = stops_.at(id).connections;
  if (!inquiry)
    inquiry =
        NewSocketInquiry(inquiries_, instance,
                         std::bind_front(&SocketWatch::OnAnswer, this, id));
  inquiry->Ask();
}

void SocketWatch::OnAnswer(const std::string& id,
                           const volumes::Answer& answer) {
  const Instance* instance = context_.state.FindByTask(id);
  if (instance == nullptr || !instance->tasks.front().process.is_up()) return;
  Stop& stop = stops_.at(id);
  // An instance whose connections are unknown gets the whole drain time.
  const bool is_done = answer.has_sockets()
                           ? answer.sockets().connections() == 0
                           : HasPassed(context_, stop.due);
  if (!is_done || std::exchange(stop.killed, true)) return;
  killer_.Forget(id);
  killer_.Kill(id, instance->agent->id);
}

}  // namespace quorate::marathon
