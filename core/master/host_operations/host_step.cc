#include "core/master/host_operations/host_step.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/hosts/endpoints.h"
#include "core/master/host_operations/guards.h"
#include "core/master/host_operations/operation_store.h"
#include "core/master/state/spare.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/evacuation.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using wire::EvacuationRequest;

// A shorter silence of Marathon is not worth a line.
constexpr io::Duration kNormalSilence = std::chrono::seconds(3);
// How long the checks give an agent to find a new leader.
constexpr io::Duration kAgentTimeout = std::chrono::seconds(10);
// How long Marathon may take to stop the last services, one after another.
constexpr io::Duration kStopWaitLimit = std::chrono::seconds(60);
constexpr size_t kMaxLineBytes = 1000;

std::set<std::string> AnsweringMarathons(const Cluster& cluster) {
  std::set<std::string> ids;
  for (const auto& [id, framework] : cluster.frameworks()) {
    if (AnswersEvacuations(*framework) && !IsSpare(cluster, *framework))
      ids.insert(id);
  }
  return ids;
}

bool Remains(const HostOperation& operation, HostOperation::Step step) {
  return std::ranges::count(operation.steps(), step) > 0;
}

// Whether the remaining steps rely on a deactivation that is already done.
bool NeedsDeactivation(const HostOperation& operation) {
  const HostOperation::Step step = operation.steps(0);
  if (step == HostOperation::CHECK_VOLUMES)
    return Remains(operation, HostOperation::KILL);
  if (step == HostOperation::AWAIT_EMPTY || step == HostOperation::AWAIT_HOSTS)
    return operation.request().has_host() && !operation.request().dead();
  return step == HostOperation::MOVE_INSTANCES || step == HostOperation::KILL;
}

}  // namespace

const HostStep::Definition& HostStep::DefinitionOf(HostOperation::Step step) {
  static constexpr Definition kSteps[] = {
      {"checking the quorums", &HostStep::ChangeLogs},
      {"checking the host", &HostStep::Check},
      {"moving volumes", &HostStep::MoveVolumes},
      {"deactivating the agent", &HostStep::Deactivate},
      {"moving instances", &HostStep::MoveInstances},
      {"looking for volumes", &HostStep::CheckVolumes},
      {"killing the remaining tasks", &HostStep::Kill},
      {answers::kStoppingStep, &HostStep::AwaitEmpty},
      {"waiting for the other hosts", &HostStep::AwaitHosts},
      {"marking the agent as gone", &HostStep::MarkGone},
      {"leaving the logs", &HostStep::ChangeLogs},
      {"retiring the load balancer", &HostStep::RetireBalancer},
      {"revoking the host", &HostStep::Revoke},
      {"reactivating the agent", &HostStep::Reactivate},
      {"cancelling the moves", &HostStep::Withdraw},
  };
  static_assert(std::size(kSteps) == HostOperation::Step_ARRAYSIZE);
  return kSteps[step];
}

const char* HostStep::NameOf(HostOperation::Step step) {
  return DefinitionOf(step).name;
}

HostStep::HostStep(const HostParts& parts, HostOperation operation,
                   std::function<void()> wake)
    : parts_(parts),
      context_(parts.context),
      operation_(std::move(operation)),
      wake_(std::move(wake)),
      start_(context_.clock().Now()),
      poll_(context_) {}

absl::StatusOr<bool> HostStep::Advance() {
  waiting_.clear();
  for (const std::string& id : operation_.agent_ids()) {
    const AgentPhase phase = PhaseOf(context_, id);
    if (phase == AgentPhase::kActive && NeedsDeactivation(operation_))
      return absl::CancelledError("the agent has been reactivated");
    // It may be back under a new id, with new tasks.
    if (phase == AgentPhase::kUnknown &&
        Remains(operation_, HostOperation::AWAIT_EMPTY))
      return client::Because(
          client::kSilentHostCode,
          absl::NotFoundError(
              "the agent has unregistered; see 'mesos agents'"));
  }
  Result result = (this->*DefinitionOf(operation_.steps(0)).run)();
  waiting_.resize(std::min<size_t>(waiting_.size(), wire::kMaxEvacuationLines));
  return result;
}

HostStep::Result HostStep::ChangeLogs() {
  const bool only_check = operation_.steps(0) == HostOperation::CHECK_QUORUM;
  if (!only_check)
    waiting_.emplace_back(
        "leaving the logs of the masters, Marathon and Chronos");
  Result result = Await([&](Done done) {
    logs_.emplace(context_, parts_.authority, operation_.host_ip(), only_check,
                  std::move(done));
  });
  if (result.ok()) return result;
  const absl::string_view cause = result.status().message();
  if (!only_check) {
    return absl::AbortedError(absl::StrCat(
        cause, ". Leave the host as it is, and run 'mesos leave' again"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      cause, parts_.authority.Masters().size() == 1
                 ? ". To end the cluster, use 'mesos leave --force'"
                 : ""));
}

HostStep::Result HostStep::Check() {
  for (const std::string& id : operation_.agent_ids()) {
    if (context_.cluster.recovered_agents().contains(id) &&
        elapsed() < kAgentTimeout)
      return false;
  }
  RETURN_IF_ERROR(CheckAgents(context_, operation_));
  const bool guards_volumes = Retires(request()) && !request().leave_volumes();
  std::set<std::string> movers;
  if (!request().now() && !request().dead())
    movers = OccupantsOf(context_, operation_).marathons;
  if (request().move_volumes()) movers.merge(AllMarathons(context_.cluster));
  std::set<std::string> asked = movers;
  if (guards_volumes) asked.merge(AllMarathons(context_.cluster));
  const auto reports = poll_.Ask(operation_, EvacuationRequest::INSPECT, asked);
  RETURN_IF_ERROR(reports.status());
  if (!AwaitReports(*reports)) {
    if (elapsed() < kMarathonTimeout) return false;
    return client::Because(
        client::kUnavailableCode,
        absl::FailedPreconditionError(absl::StrCat(
            reports->silent,
            " does not answer, so nothing was changed; start it, or ",
            movers.empty()
                ? "add --leave_volumes to go on without knowing the host's "
                  "volumes"
                : "kill the agent's services with 'mesos drain --now'")));
  }
  for (const auto& [id, report] : reports->by_framework) {
    if (!movers.contains(id)) continue;
    RETURN_IF_ERROR(CheckPermitted(report));
    RememberApps(id, report);
  }
  if (request().move_volumes() && asked.empty()) {
    return client::Because(
        client::kUnavailableCode,
        absl::FailedPreconditionError(
            "only Marathon moves volumes, and none is registered"));
  }
  if (guards_volumes && !request().move_volumes())
    RETURN_IF_ERROR(CheckNoVolumes(context_, operation_, *reports));
  if (guards_volumes && asked.empty()) {
    Note(
        "Marathon does not list the agent's volumes, because it is not "
        "connected; look into WORK_DIR/volumes before you give up the disk");
  }
  PlanSteps(context_, operation_);
  return true;
}

HostStep::Result HostStep::MoveVolumes() {
  return Direct(EvacuationRequest::MOVE_VOLUMES,
                AllMarathons(context_.cluster));
}

HostStep::Result HostStep::Deactivate() {
  return AwaitEachAgent(std::bind_front(&Drains::Deactivate, &parts_.drains));
}

HostStep::Result HostStep::MoveInstances() {
  Occupants occupants = OccupantsOf(context_, operation_);
  // Once another request has begun the kills, nobody waits for replacements.
  const bool before_kills =
      PhaseOf(context_, operation_.agent_ids(0)) == AgentPhase::kDeactivated;
  for (const std::string& id : operation_.marathons()) {
    if (before_kills && context_.cluster.FindFramework(id) != nullptr)
      occupants.marathons.insert(id);
  }
  const Result moved =
      Direct(EvacuationRequest::MOVE_INSTANCES, occupants.marathons);
  RETURN_IF_ERROR(moved.status());
  AwaitAgents();
  if (!request().has_max_grace_period_ns() ||
      elapsed() < io::Duration(request().max_grace_period_ns())) {
    for (const std::string& id : occupants.runs) {
      waiting_.push_back(absl::StrCat(
          "waiting for ",
          request().sees_all() ? "the Chronos run " + id : "a Chronos run",
          " to end; --max_grace_period limits the wait"));
    }
  }
  return *moved && waiting_.empty();
}

HostStep::Result HostStep::CheckVolumes() {
  if (NeedsDeactivation(operation_)) AwaitAgents();
  const auto reports = poll_.Ask(operation_, EvacuationRequest::INSPECT,
                                 AllMarathons(context_.cluster));
  RETURN_IF_ERROR(reports.status());
  if (!AwaitReports(*reports) || !waiting_.empty()) return false;
  RETURN_IF_ERROR(CheckNoVolumes(context_, operation_, *reports));
  for (const auto& [id, report] : reports->by_framework) {
    for (const std::string& note : report.notes())
      Note(note.substr(0, kMaxLineBytes));
  }
  return true;
}

// The agent's kills would hit instances that still get requests.
HostStep::Result HostStep::StopServices() {
  io::Duration wait_limit = kStopWaitLimit;
  if (request().has_max_grace_period_ns())
    wait_limit =
        std::min(wait_limit, io::Duration(request().max_grace_period_ns()));
  // Only the agent's kills tell Marathon that a volume is gone with its host.
  if (request().now() || request().leave_volumes() || elapsed() >= wait_limit ||
      change_ != nullptr)
    return true;
  const Occupants occupants = OccupantsOf(context_, operation_);
  return Direct(occupants.has_other_tasks || occupants.marathons.size() > 1
                    ? EvacuationRequest::STOP_PLACED_INSTANCES
                    : EvacuationRequest::STOP_INSTANCES,
                occupants.marathons);
}

HostStep::Result HostStep::Kill() {
  if (Result stopped = StopServices(); !stopped.value_or(false)) return stopped;
  mesos::v1::DrainConfig config;
  config.set_mark_gone(request().mark_gone());
  if (request().has_max_grace_period_ns()) {
    config.mutable_max_grace_period()->set_nanoseconds(
        request().max_grace_period_ns());
  }
  return AwaitEachAgent([&](const std::string& id, Done done) {
    parts_.drains.Drain(id, config, std::move(done));
  });
}

HostStep::Result HostStep::AwaitEmpty() {
  for (const std::string& id : operation_.agent_ids()) {
    if (PhaseOf(context_, id) == AgentPhase::kDraining)
      waiting_.push_back(absl::StrCat("agent ", id, " is draining"));
  }
  return waiting_.empty();
}

// A host that knows only the leaving master would lose the cluster.
HostStep::Result HostStep::AwaitHosts() {
  const std::string masters = hosts::EndpointsText(parts_.authority.Masters());
  const auto& reports = parts_.hosts.reports();
  const auto may_return = [this](const std::string& id) {
    return context_.cluster.recovered_agents().contains(id) &&
           elapsed() < kAgentTimeout;
  };
  for (const auto& [name, agent_ids] :
       AgentsByHost(context_.registry->state())) {
    if (name == request().host() ||
        (reports.contains(name) && reports.at(name).masters == masters))
      continue;
    if (parts_.hosts.IsConnected(agent_ids) ||
        std::ranges::any_of(agent_ids, may_return)) {
      waiting_.push_back(name +
                         " has yet to learn the current masters, which needs "
                         "mesos-renew there");
    }
  }
  return waiting_.empty();
}

HostStep::Result HostStep::MarkGone() {
  return AwaitEachAgent(std::bind_front(&Agents::MarkGone, &parts_.agents));
}

HostStep::Result HostStep::RetireBalancer() {
  Result retired = Direct(EvacuationRequest::RETIRE_BALANCER,
                          AnsweringMarathons(context_.cluster));
  if (retired.ok() && (*retired || elapsed() < kMarathonTimeout))
    return retired;
  Note(absl::StrCat(
      "'mesos status' may miss the host's load balancer until ",
      problems::Advice(problems::Remedy::kForgetBalancer,
                       request().host() + "-external"),
      " is run: ",
      retired.ok() ? "Marathon does not answer" : retired.status().message()));
  return true;
}

HostStep::Result HostStep::Revoke() {
  return Await(
      [&](const Done& done) { parts_.hosts.Remove(request().host(), done); });
}

// Kills that have begun cannot be taken back, so this waits for them.
HostStep::Result HostStep::Reactivate() {
  if (operation_.deactivated().empty()) return true;
  if (!*AwaitEmpty()) return false;
  Result result = AwaitEachAgent([&](const std::string& id, Done done) {
    const AgentPhase phase = PhaseOf(context_, id);
    if (std::ranges::count(operation_.deactivated(), id) == 0 ||
        phase == AgentPhase::kActive || phase == AgentPhase::kUnknown) {
      return done(absl::OkStatus());
    }
    parts_.drains.Reactivate(id, std::move(done));
  });
  if (result.value_or(false)) operation_.clear_deactivated();
  return result;
}

HostStep::Result HostStep::Withdraw() {
  Result withdrawn =
      Direct(EvacuationRequest::WITHDRAW, AnsweringMarathons(context_.cluster));
  // A Marathon that is away does not keep the agent out of service.
  if (withdrawn.ok() && !*withdrawn && elapsed() >= kNormalSilence &&
      Remains(operation_, HostOperation::REACTIVATE)) {
    operation_.add_steps(HostOperation::WITHDRAW);
    return true;
  }
  if (withdrawn.ok()) return withdrawn;
  Note(
      absl::StrCat("any moves that have begun go on, unless 'mesos rebalance "
                   "--cancel' ends them: ",
                   withdrawn.status().message()));
  return true;
}

HostStep::Result HostStep::Await(const std::function<void(Done)>& start) {
  if (change_ == nullptr) {
    change_ = std::make_shared<std::optional<absl::Status>>();
    start([change = change_, wake = wake_](const absl::Status& outcome) {
      *change = outcome;
      if (!absl::IsUnavailable(outcome)) wake();
    });
  }
  if (!change_->has_value()) return false;
  const absl::Status outcome = **std::exchange(change_, nullptr);
  if (outcome.ok()) return true;
  if (!absl::IsUnavailable(outcome)) return outcome;
  waiting_.emplace_back(outcome.message());
  return false;
}

HostStep::Result HostStep::AwaitEachAgent(
    const std::function<void(const std::string& id, Done)>& start) {
  for (; next_agent_ < operation_.agent_ids_size(); ++next_agent_) {
    const std::string& id = operation_.agent_ids(next_agent_);
    if (change_ == nullptr && PhaseOf(context_, id) == AgentPhase::kGone)
      continue;
    Result result = Await([&](Done done) { start(id, std::move(done)); });
    // The kills of an earlier leader may have retired the agent meanwhile.
    if (!result.ok() && PhaseOf(context_, id) == AgentPhase::kGone) continue;
    if (!result.value_or(false)) return result;
  }
  return true;
}

HostStep::Result HostStep::Direct(MarathonPoll::Action action,
                                  const std::set<std::string>& marathons) {
  const auto reports = poll_.Ask(operation_, action, marathons);
  RETURN_IF_ERROR(reports.status());
  for (const auto& [id, report] : reports->by_framework) {
    RETURN_IF_ERROR(CheckPermitted(report));
    for (const std::string& note : report.notes()) {
      Note(note.substr(0, kMaxLineBytes),
           std::ranges::count(report.left_down(), note) > 0);
    }
    RememberApps(id, report);
    if (report.has_error())
      return client::Because({report.codes().begin(), report.codes().end()},
                             absl::AbortedError(report.error()));
    for (const std::string& line : report.waiting())
      waiting_.push_back(line.substr(0, kMaxLineBytes));
  }
  return AwaitReports(*reports) && waiting_.empty();
}

bool HostStep::AwaitReports(const MarathonPoll::Reports& reports) {
  if (!reports.silent.empty() && elapsed() >= kNormalSilence)
    waiting_.push_back("waiting for " + reports.silent);
  return reports.silent.empty();
}

// A new leader knows neither the tasks nor the volumes of an agent until that
// has registered again.
void HostStep::AwaitAgents() {
  for (const std::string& id : operation_.agent_ids()) {
    if (PhaseOf(context_, id) == AgentPhase::kDeactivated &&
        !parts_.hosts.IsConnected({id}))
      waiting_.emplace_back("waiting for the agent to connect");
  }
}

void HostStep::RememberApps(const std::string& marathon,
                            const wire::EvacuationReport& report) {
  for (const std::string& id : report.apps()) {
    changed_ |= AddOnce(marathon, *operation_.mutable_marathons());
    changed_ |=
        AddOnce(id.substr(0, kMaxLineBytes), *operation_.mutable_apps());
  }
}

void HostStep::Note(const std::string& text, bool left_down) {
  // No other note may crowd out one that decides the command's exit status.
  const int limit = wire::kMaxEvacuationLines * (left_down ? 2 : 1);
  if (!AddOnce(text, *operation_.mutable_notes(), limit)) return;
  if (left_down) operation_.add_left_down(text);
  changed_ = true;
}

}  // namespace quorate::master
