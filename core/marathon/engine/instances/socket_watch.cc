#include "core/marathon/engine/instances/socket_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/history/event.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/placement/sidecars.h"
#include "core/marathon/engine/private_messages.h"
#include "core/marathon/spec/encoding.h"
#include "core/marathon/spec/image_check.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/policy.h"
#include "core/marathon/spec/service_policies.h"
#include "core/marathon/state/durations.h"
#include "core/marathon/state/ports.h"
#include "core/volume_protocol/inquiry/channel.h"

namespace quorate::marathon {
namespace {

// A question's id is one of these, a blank and the task id.
constexpr char kForReadiness[] = "sockets";
constexpr char kForAddress[] = "opening";
constexpr char kForKill[] = "connections";

constexpr io::Duration kSocketPoll = std::chrono::milliseconds(250);
// These three are counted in answers, so that an outage does not use them up.
// The serving instance that is asked for its ports may be on a dead host.
constexpr int64_t kModelPatience = std::chrono::seconds(3) / kSocketPoll;
// A new version may have given up some of its ports, or all of them.
constexpr int64_t kFurtherPortPatience = std::chrono::seconds(30) / kSocketPoll;
constexpr int64_t kFirstPortPatience = std::chrono::minutes(5) / kSocketPoll;
// The connections of a pool never close, so each instance may take this long.
constexpr io::Duration kMaxConnectionWait = std::chrono::minutes(1);
// From here on, Linux chooses the ports, which differ between instances.
constexpr int kFirstEphemeralPort = 32768;

bool IsJudgedBySockets(const RunSpec& spec) {
  return PoliciesOf(spec).is_judged_by_sockets && !RunsOnce(spec);
}

std::set<int> DeclaredTcpPorts(const RunSpec& spec) {
  std::set<int> ports;
  for (const DeclaredPort& port : DeclaredPorts(spec)) {
    if (port.number != 0 && std::ranges::count(port.protocols, "tcp") > 0)
      ports.insert(port.number);
  }
  return ports;
}

// Prefers the active configuration. Returns null if none is available.
const Instance* AnyAvailable(const Workload& workload) {
  for (const Config config : {Config::kCurrent, Config::kOutdated}) {
    for (const Availability availability :
         {Availability::kAvailable, Availability::kLeaving}) {
      const auto& bucket = workload.instances.bucket(config, availability);
      if (!bucket.empty()) return *bucket.begin();
    }
  }
  return nullptr;
}

// After a failover, the instances that serve are unconfirmed at first.
bool MayHaveAvailable(const Workload& workload) {
  return AnyAvailable(workload) != nullptr ||
         workload.instances.Count(Availability::kUnconfirmed) > 0;
}

bool HasPassed(const Context& context, std::optional<io::Instant> time) {
  return time && *time <= context.clock.Now();
}

bool IsBeingDeployed(const Workload& workload, const Instance& instance) {
  return workload.deploying && workload.instances.IsCurrent(instance) &&
         instance.condition() == Condition::kRunning &&
         !instance.decommissioned;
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

// A service with a volume may be converting its data before it listens, which a
// rollback must not interrupt.
bool FailsUpgradeIfClosed(const Workload& workload, const Instance& instance) {
  return workload.verifying && workload.deploying && workload.replacing &&
         workload.instances.IsCurrent(instance) &&
         !WritesToVolume(*instance.spec);
}

std::string ClosedPortRejection(const Instance& instance) {
  return absl::StrCat(
      "after 5 minutes, the new task ", instance.tasks.front().id, " on ",
      instance.agent->name(), " does not listen on port ", instance.closed_port,
      " as its predecessor did (loopback and IPv6 do not count); if "
      "that is intended, add a healthcheck or use --no-verify, "
      "and if it needs longer, set the label ",
      kDeployDeadlineLabel);
}

}  // namespace

bool SocketWatch::ExpectsPortsOf(const Instance& instance) const {
  const RunSpec& spec = *instance.spec;
  // The ports of a sidecar open only after the predecessor has stopped.
  return IsJudgedBySockets(spec) &&
         SidecarsOf(context_.state, spec.id).empty() &&
         (!HasHealthChecks(spec) || HasImageCheck(spec)) &&
         (models_.contains(spec.id) ||
          MayHaveAvailable(context_.state.WorkloadOf(instance)));
}

void SocketWatch::WatchStart(const Instance& instance) {
  const Workload& workload = context_.state.WorkloadOf(instance);
  const std::string& id = instance.tasks.front().id;
  if (IsJudgedBySockets(*instance.spec) &&
      IsBeingDeployed(workload, instance) &&
      !DeclaredTcpPorts(*instance.spec).empty()) {
    openings_.try_emplace(workload.id, Opening{.task_id = id});
    PollSoon();
  }
  if (!instance.awaits_ports) return;
  starts_.try_emplace(id);
  PollSoon();
}

std::set<int> SocketWatch::AnsweringPorts(const Workload& workload) const {
  const auto opening = openings_.find(workload.id);
  if (opening == openings_.end() || !withdrawals_.has_balancers()) return {};
  const Instance* instance = context_.state.FindByTask(opening->second.task_id);
  if (instance == nullptr || !IsBeingDeployed(workload, *instance) ||
      !instance->PassesChecks())
    return {};
  return opening->second.ports;
}

io::Duration SocketWatch::WatchStop(const Instance& instance) {
  const io::Duration least = DrainTimeOf(*instance.spec);
  if (!IsJudgedBySockets(*instance.spec) || instance.inactive) return least;
  const std::string& id = instance.tasks.front().id;
  const auto [stop, is_new] = stops_.try_emplace(id);
  if (!is_new) return least;
  Ask(instance, kForReadiness);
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
  Ask(*instance, kForKill);
}

void SocketWatch::PollSoon() {
  if (std::exchange(polling_, true)) return;
  poll_ = context_.clock.RunAfter(kSocketPoll, [this] { Poll(); });
}

void SocketWatch::Poll() {
  State& state = context_.state;
  std::erase_if(starts_, [&](const auto& each) {
    const Instance* instance = state.FindByTask(each.first);
    return !instance || !instance->awaits_ports || instance->decommissioned;
  });
  std::erase_if(
      stops_, [&](const auto& each) { return !state.FindByTask(each.first); });
  std::erase_if(models_, [&](const auto& each) {
    const Workload* workload = state.FindWorkload(each.first);
    return workload == nullptr || workload->Wanted() == 0;
  });
  std::set<std::string> asked;  // The workloads whose model was asked.
  for (const auto& [id, start] : starts_) {
    const Instance& instance = *state.FindByTask(id);
    const Instance* model = AnyAvailable(state.WorkloadOf(instance));
    if (model && !start.has_model && asked.insert(model->spec->id).second)
      Ask(*model, kForReadiness);
    Ask(instance, kForReadiness);
  }
  for (const auto& [id, stop] : stops_) {
    if (!stop.killed && (stop.out_of_use || HasPassed(context_, stop.due)))
      Ask(*state.FindByTask(id), kForKill);
  }
  PollOpenings();
  polling_ = false;
  if (!starts_.empty() || !stops_.empty() || !openings_.empty()) PollSoon();
}

void SocketWatch::PollOpenings() {
  std::erase_if(openings_, [this](const auto& each) {
    const auto& [id, ports] = each.second;
    const Instance* instance = context_.state.FindByTask(id);
    if (instance == nullptr ||
        !IsBeingDeployed(context_.state.WorkloadOf(*instance), *instance))
      return true;
    if (!starts_.contains(id) && ports != DeclaredTcpPorts(*instance->spec))
      Ask(*instance, kForAddress);
    return false;
  });
}

void SocketWatch::Ask(const Instance& instance, absl::string_view purpose) {
  if (instance.condition() != Condition::kRunning ||
      !instance.tasks.front().process.is_up())
    return;
  volumes::Question question;
  question.set_sockets_of(instance.tasks.front().id);
  question.set_id(absl::StrCat(purpose, " ", question.sockets_of()));
  calls_.SendNow(PrivateMessage(instance.agent->id, volumes::kInquiryChannel,
                                question.SerializeAsString()));
}

void SocketWatch::OnAnswer(const std::string& agent_id,
                           const volumes::Answer& answer) {
  withdrawals_.OnAnswer(agent_id, answer);
  const std::pair<std::string, std::string> words =
      absl::StrSplit(answer.id(), absl::MaxSplits(' ', 1));
  const auto& [purpose, id] = words;
  if (purpose != kForReadiness && purpose != kForAddress && purpose != kForKill)
    return;
  Instance* instance = context_.state.FindByTask(id);
  if (instance == nullptr || instance->agent->id != agent_id ||
      !instance->tasks.front().process.is_up())
    return;
  const volumes::Answer::Sockets& sockets = answer.sockets();
  const Ports open(sockets.listening().begin(), sockets.listening().end());
  NoteOpening(*instance, open);
  if (purpose == kForAddress) return;
  if (answer.has_sockets() && !instance->awaits_ports) Learn(*instance, open);
  if (stops_.contains(id)) {
    if (purpose == kForKill) JudgeStop(*instance, answer);
  } else if (instance->awaits_ports && starts_.contains(id)) {
    if (!answer.has_sockets() || sockets.image_has_health_check())
      return tracker_.OnPortsOpen(*instance);
    JudgeStart(*instance, starts_.at(id), open);
  }
}

void SocketWatch::NoteOpening(const Instance& instance, Ports open) {
  const auto opening = openings_.find(instance.spec->id);
  if (opening == openings_.end() ||
      opening->second.task_id != instance.tasks.front().id)
    return;
  const Ports declared = DeclaredTcpPorts(*instance.spec);
  std::erase_if(open, [&](int port) { return !declared.contains(port); });
  opening->second.ports = std::move(open);
}

// An instance whose connections are unknown gets the whole drain time.
void SocketWatch::JudgeStop(const Instance& instance,
                            const volumes::Answer& answer) {
  const std::string& id = instance.tasks.front().id;
  Stop& stop = stops_.at(id);
  const bool is_done = answer.has_sockets()
                           ? answer.sockets().connections() == 0
                           : HasPassed(context_, stop.due);
  if (!is_done || std::exchange(stop.killed, true)) return;
  killer_.Forget(id);
  killer_.Kill(id, instance.agent->id);
}

// What the active configuration has shown outweighs an older instance.
void SocketWatch::Learn(const Instance& instance, const Ports& ports) {
  const Workload& workload = context_.state.WorkloadOf(instance);
  if (!workload.active || (instance.decommissioned && ports.empty())) return;
  Listeners& model = models_[workload.id];
  if (!model.spec || workload.instances.IsCurrent(instance) ||
      model.spec->last_config_change_at !=
          workload.active->last_config_change_at)
    model = {instance.spec, ports};
  for (const Config config : {Config::kCurrent, Config::kOutdated}) {
    for (const Instance* each :
         workload.instances.bucket(config, Availability::kPending)) {
      const auto start = starts_.find(each->tasks.front().id);
      if (start != starts_.end()) start->second.has_model = true;
    }
  }
}

// A port that the definition has renumbered is expected at its new number.
SocketWatch::Ports SocketWatch::ExpectedPorts(const RunSpec& spec) const {
  const auto model = models_.find(spec.id);
  if (model == models_.end()) return {};
  const Ports before = DeclaredTcpPorts(*model->second.spec);
  const Ports declared = DeclaredTcpPorts(spec);
  Ports added = declared;
  std::erase_if(added, [&](int port) { return before.contains(port); });
  Ports expected;
  for (const int port : model->second.ports) {
    if (before.contains(port) && !declared.contains(port) && !added.empty()) {
      expected.insert(added.begin(), added.end());
    } else if (port < kFirstEphemeralPort || declared.contains(port)) {
      expected.insert(port);
    }
  }
  return expected;
}

void SocketWatch::JudgeStart(Instance& instance, Start& start,
                             const Ports& open) {
  Workload& workload = context_.state.WorkloadOf(instance);
  ++start.answers;
  if (!start.has_model && start.answers < kModelPatience &&
      MayHaveAvailable(workload))
    return;
  if (!open.empty() && *open.begin() < kFirstEphemeralPort)
    ++start.answers_with_ports;
  Ports closed = ExpectedPorts(*instance.spec);
  std::erase_if(closed, [&](int port) { return open.contains(port); });
  // A port that is given up stays here, and becomes a warning about the app.
  instance.closed_port = 0;
  if (!closed.empty()) {
    const Ports declared = DeclaredTcpPorts(*instance.spec);
    const auto needed = std::ranges::find_first_of(closed, declared);
    instance.closed_port = needed == closed.end() ? *closed.begin() : *needed;
    const Ports before = DeclaredTcpPorts(*models_.at(workload.id).spec);
    const bool breaks_route =
        needed != closed.end() &&
        (before.contains(*needed) ||
         std::ranges::find_first_of(open, declared) == open.end());
    // A definition that has changed its ports may mean to give them up.
    const bool has_no_port = open.empty() && declared == before;
    if ((breaks_route || has_no_port) &&
        FailsUpgradeIfClosed(workload, instance)) {
      if (start.answers >= kFirstPortPatience &&
          !UpgradePolicyOf(*instance.spec).deadline_seconds)
        RejectDefinition(context_, instance, instance.tasks.front(),
                         ClosedPortRejection(instance));
      return;
    }
    // An instance that breaks a route never replaces one that serves it.
    if (breaks_route && instance.awaits_readiness) return;
    if (start.answers < kFirstPortPatience &&
        start.answers_with_ports < kFurtherPortPatience)
      return;
    context_.Record(
        instance, history::kind::kCheckFailed,
        absl::StrCat("it counts as ready, but does not listen on port ",
                     instance.closed_port, " as its predecessor did"));
  }
  Learn(instance, open);
  tracker_.OnPortsOpen(instance);
}

}  // namespace quorate::marathon
