#include "core/marathon/engine/instances/service_watch.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/image_check.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/framework/history/event.h"
#include "core/marathon/engine/instances/route_watch.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/engine/rules/sidecars.h"
#include "core/marathon/engine/rules/start_order.h"
#include "core/marathon/state/replicas.h"

namespace quorate::marathon {
namespace {

// Agents are asked at these intervals: while something waits for the answer,
// while a service does not serve, and otherwise.
constexpr io::Duration kUrgentPoll = std::chrono::milliseconds(250);
constexpr io::Duration kDoubtfulPoll = std::chrono::seconds(2);
constexpr io::Duration kIdlePoll = std::chrono::seconds(30);
constexpr io::Duration kTimeToAnswer = std::chrono::seconds(3);
// A judgement reads all instances, so those of a large service are batched.
constexpr io::Duration kWakeDelayPerInstance = std::chrono::microseconds(200);

// The kernel announces no new listener, and most programs open their ports just
// after their start. The pauses therefore grow with the age of the process.
io::Duration PortPollOf(const Instance& instance, io::WallTime now) {
  constexpr io::Duration kFirstPoll = std::chrono::milliseconds(20);
  const Task& task = instance.tasks.front();
  if (!instance.awaits_ports || !task.started_at) return kIdlePoll;
  const io::Duration age =
      now - task.process.restarted_at.value_or(*task.started_at);
  return std::max(std::chrono::abs(age) / 2, kFirstPoll);
}

bool IsWatched(const RunSpecPtr& spec) {
  return spec && PoliciesOf(*spec).must_answer && !RunsOnce(*spec);
}

// A new leader sets `verifying` only for the running step.
bool IsOnTrial(const State& state, const Workload& workload) {
  return workload.deploying || workload.verifying || OwesProof(state, workload);
}

// Whether a failed verdict ends the workload's deployment.
bool DecidesDeployment(const State& state, const Workload& workload) {
  return workload.deploying
             ? workload.verifying || IsBeingRolledBack(state, workload)
             : HoldsDeployment(state, workload);
}

// Whether the service has all that its ports and routes may depend on.
bool IsDueToServe(const State& state, const Workload& workload) {
  return !IsOnTrial(state, workload) ||
         (OwesProof(state, workload) && HasLaunchedAll(state, workload));
}

// After a failover, the instances that serve are unconfirmed at first.
bool MayHaveServing(const Workload& workload) {
  using enum Availability;
  const InstanceSet& all = workload.instances;
  return all.Count(kAvailable) + all.Count(kLeaving) + all.Count(kUnconfirmed) >
         0;
}

bool ReplacesInstances(const State& state, const Workload& workload) {
  return (workload.replacing && DecidesDeployment(state, workload)) ||
         workload.service_record.unproven ||
         workload.instances.Count(Availability::kLeaving) > 0;
}

const PortRecord& LatestPortRecord(const Workload& workload) {
  static const auto* const kNone = new PortRecord;
  const std::vector<PortRecord>& records = workload.service_record.ports;
  return records.empty() ? *kNone : records.back();
}

InstanceObservation::Process ProcessStateOf(const Instance& instance) {
  using enum InstanceObservation::Process;
  const TaskProcess& process = instance.tasks.front().process;
  if (!instance.confirmed || instance.inactive || instance.unreachable_since ||
      instance.suspicion != Suspicion::kNone)
    return kSilent;
  if (instance.condition() != Condition::kRunning) return kLaunching;
  if (process.is_failing()) return kDown;
  if (!process.is_up()) return kInHook;
  if (!instance.awaits_readiness) return kUp;
  return process.restarts > 0 ? kRestarted : kYoung;
}

InstanceObservation::Health HealthStateOf(const Instance& instance,
                                          bool image_has_check) {
  using enum InstanceObservation::Health;
  if (!HasHealthChecks(*instance.spec)) return kUnchecked;
  const std::optional<bool> healthy = instance.healthy();
  if (healthy != true) return healthy ? kFailing : kPending;
  return image_has_check || !HasImageCheck(*instance.spec) ? kPassed
                                                           : kUnchecked;
}

SuccessionObservations ObserveSuccession(const State& state,
                                         const Workload& workload) {
  return {.replaces_instances = ReplacesInstances(state, workload),
          .has_predecessor = MayHaveServing(workload),
          .is_in_step = workload.deploying,
          .decides_deployment = DecidesDeployment(state, workload),
          .is_unproven = workload.service_record.unproven};
}

ServiceObservations::Primary ObservePrimary(const Workload& workload) {
  using enum ServiceObservations::Primary;
  if (!workload.service_record.unproven || !RoutesToPrimary(workload.instances))
    return kNoElection;
  if (const Instance* primary = PrimaryOf(workload.instances))
    return ProcessStateOf(*primary) == InstanceObservation::kSilent ? kAway
                                                                    : kElected;
  return workload.service_record.was_reachable ? kLost : kNeverElected;
}

bool IsReachable(const InstanceSet& instances) {
  return RoutesToPrimary(instances)
             ? PrimaryOf(instances) != nullptr
             : instances.Count(Availability::kAvailable) > 0;
}

io::Duration StartPeriodOf(const RunSpec& spec) {
  int seconds = 0;
  for (const HealthCheckSpec& check : spec.app()->health_checks)
    seconds = std::max(seconds, check.grace_period_seconds);
  return std::chrono::seconds(seconds);
}

bool HasDependants(const Catalog& catalog, const std::string& id) {
  return std::ranges::any_of(
      catalog.SpecsBelow(ParentId(id)), [&](const RunSpecPtr& each) {
        return std::ranges::count(each->dependencies, id) > 0;
      });
}

// The configuration under which `spec`, or an equal definition, has served. No
// value if its ports of that time may have been forgotten.
std::optional<Version> ConfigThatWorked(const State& state,
                                        const Workload& workload,
                                        const RunSpec& spec) {
  if (!state.revisions.contains(workload.id)) return std::nullopt;
  const RevisionTree& tree = state.revisions.at(workload.id);
  const Revision* own = tree.Find(tree.RevisionAt(spec.version));
  for (const auto& [id, each] : std::views::reverse(tree.all)) {
    if (own == nullptr || each.content != own->content || each.ran == 0 ||
        each.outcome != Revision::Outcome::kWorked)
      continue;
    // A deleted service has lost its definitions, but a rollback keeps the
    // time.
    const auto kept = workload.versions.find(each.definition);
    const Version config =
        (kept == workload.versions.end() ? spec : *kept->second).config;
    if (FindPortRecord(workload, config) != nullptr ||
        workload.service_record.ports.size() < kMaxPortRecords)
      return config;
  }
  return std::nullopt;
}

}  // namespace

ServiceVerdict VerdictOnProcess(const Instance& instance) {
  InstanceObservation seen{
      .process = ProcessStateOf(instance),
      .health = HealthStateOf(instance, /*image_has_check=*/true)};
  // Without clocks, a restart says nothing, and must not hide a failed check.
  if (seen.process == InstanceObservation::kRestarted)
    seen.process = InstanceObservation::kYoung;
  return JudgeProcess({.is_deploying = false}, seen);
}

ServiceWatch::Watched& ServiceWatch::EntryOf(const Workload& workload) {
  if (!watched_.contains(workload.id))
    watched_.emplace(
        workload.id,
        Watched{PortSurvey(context_, inquiries_,
                           [this](const Workload& each) { Wake(each); })});
  Watched& entry = watched_.at(workload.id);
  if (std::exchange(entry.spec, workload.active) == workload.active)
    return entry;
  entry.asked = AskedPortsOf(*entry.spec);
  entry.clocks.clear();
  entry.worked_as = ConfigThatWorked(context_.state, workload, *entry.spec);
  return entry;
}

PortDemand ServiceWatch::DemandOf(const Workload& workload,
                                  const Watched& entry) const {
  const PortRecord& before = LatestPortRecord(workload);
  // Between deployments, a closed port is listed even if it has never answered.
  const bool has_worked = entry.worked_as && (workload.deploying ||
                                              workload.service_record.unproven);
  PortDemand demand =
      has_worked ? DemandOfWorked(entry.asked, before,
                                  FindPortRecord(workload, *entry.worked_as))
                 : DemandOfNew(entry.asked, before);
  // A port that was given up for one replica is not awaited for the next.
  for (const auto& [id, each] : workload.instances.all()) {
    if (each.closed_port != 0 && !each.awaits_ports && each.open_ports &&
        workload.instances.IsCurrent(each))
      demand.awaited = PortsAmong(std::move(demand.awaited), *each.open_ports);
  }
  return demand;
}

InstanceObservation ServiceWatch::Observe(const Workload& workload,
                                          const Watched& entry,
                                          const Instance& instance) const {
  const Task& task = instance.tasks.front();
  const PortSurvey::Process& known = entry.survey.Of(instance);
  const ServiceRecord& record = workload.service_record;
  const io::WallTime now = context_.clock.WallNow();
  const io::WallTime started =
      task.process.restarted_at.value_or(task.started_at.value_or(now));
  InstanceObservation seen{
      .process = ProcessStateOf(instance),
      .health = HealthStateOf(instance, known.image_has_check),
      .sockets = known.sockets,
      .open = instance.open_ports.value_or(PortSet()),
      .replaces = instance.awaits_ports,
      .is_old =
          !instance.awaits_ports &&
          started + kTimeToSettle <
              (record.unproven ? std::min(now, entry.spec->version) : now),
      .task_id = task.id};
  if (const auto clocks = entry.clocks.find(task.id);
      clocks != entry.clocks.end())
    seen.waited = clocks->second.waited;
  const bool is_overdue =
      known.unanswered_since &&
      context_.clock.Now() - *known.unanswered_since > kTimeToAnswer;
  if (is_overdue ||
      (record.unproven && !instance.awaits_readiness && !known.has_lasted))
    seen.sockets = InstanceObservation::kUnanswered;
  return seen;
}

ServiceObservations ServiceWatch::Observe(const Workload& workload,
                                          const Watched& entry) const {
  const State& state = context_.state;
  const RunSpec& spec = *entry.spec;
  const ServiceRecord& record = workload.service_record;
  ServiceObservations service{
      .ports = DemandOf(workload, entry),
      .is_wanted = workload.Wanted() > 0,
      .is_suspended = workload.suspended,
      .is_deploying = IsOnTrial(state, workload),
      .deadline = FailurePolicyOf(spec).deploy_deadline,
      .has_data = WritesToVolume(spec),
      .may_copy_data = workload.verifying && HasReplicaVolumes(spec),
      .awaits_predecessor = record.ports.empty() && MayHaveServing(workload),
      .taken_port = routes_.TakenPortOf(workload.id),
      .retries_port = entry.retries_port,
      .stored_failure = record.failure,
      .stored_text = record.failure_text,
      .primary = ObservePrimary(workload),
      .start_period = StartPeriodOf(spec),
      .starts_first = spec.upgrade.minimum_health_capacity >= 1 &&
                      !HasReplicaVolumes(spec)};
  // Only a new instance is asked for the ports of its predecessor.
  service.has_callers = !entry.asked.declared.empty() ||
                        (std::ranges::any_of(workload.instances.all(),
                                             [](const auto& each) {
                                               return each.second.awaits_ports;
                                             }) &&
                         HasDependants(state.catalog, workload.id));
  service.succession = ObserveSuccession(state, workload);
  service.may_convert_data = service.has_data && workload.verifying;
  // A short deadline is meant to undo an upgrade soon, and nothing else.
  if (service.deadline < kTimeToSettle && !workload.verifying &&
      !OwesProof(state, workload))
    service.deadline.reset();
  if (entry.clocks.contains("")) service.waited = entry.clocks.at("").waited;
  // An upgrade that was stopped may have left only outdated instances.
  const bool is_outdated = !service.is_deploying &&
                           workload.instances.Live(Config::kCurrent) == 0 &&
                           workload.instances.Live() > 0;
  for (const auto& [id, each] : workload.instances.all()) {
    if (!each.decommissioned &&
        (is_outdated || workload.instances.IsCurrent(each)))
      service.instances.push_back(Observe(workload, entry, each));
  }
  if (is_outdated) service.ports = {};
  if (record.unproven && entry.asked.needs_balancer && !is_outdated)
    service.balancers = routes_.Observe(workload);
  return service;
}

std::optional<ServiceVerdict> ServiceWatch::VerdictOn(
    const Workload& workload) const {
  const auto entry = watched_.find(workload.id);
  if (entry == watched_.end() || entry->second.spec != workload.active)
    return std::nullopt;
  return JudgeService(Observe(workload, entry->second));
}

ServiceVerdict ServiceWatch::VerdictOn(const Instance& instance) const {
  const Workload& workload = context_.state.WorkloadOf(instance);
  const auto entry = watched_.find(workload.id);
  ServiceVerdict process = VerdictOnProcess(instance);
  if (process.state != ServiceVerdict::kServing || entry == watched_.end() ||
      entry->second.spec != workload.active ||
      workload.service_record.unproven ||
      !workload.instances.IsCurrent(instance))
    return process;
  PortDemand demand = DemandOf(workload, entry->second);
  // The record soon shows the ports of this instance, even if it has none.
  if (instance.closed_port != 0 && instance.open_ports == PortSet() &&
      entry->second.asked.declared.contains(instance.closed_port))
    demand.required.insert(instance.closed_port);
  return JudgePorts({.ports = std::move(demand)},
                    Observe(workload, entry->second, instance));
}

std::string ServiceWatch::FaultOf(const Workload& workload) const {
  const ServiceVerdict verdict = VerdictOn(workload).value_or(ServiceVerdict());
  const bool is_awaited = workload.service_record.unproven &&
                          (IsDueToServe(context_.state, workload) ||
                           verdict.cause == ServiceCause::kUnreachable);
  return verdict.HasExpired() || is_awaited ? verdict.text : "";
}

PortSet ServiceWatch::AnsweringPorts(const Workload& workload) const {
  if (!workload.deploying || !watched_.contains(workload.id) ||
      !workload.active ||
      std::ranges::none_of(routes_.Observe(workload), [](const auto& each) {
        return each.state == BalancerObservation::kConnected ||
               each.state == BalancerObservation::kLoaded ||
               each.state == BalancerObservation::kUnable;
      }))
    return {};
  for (const auto& [id, each] : workload.instances.all()) {
    if (workload.instances.IsCurrent(each) && !each.decommissioned &&
        each.PassesChecks() && each.open_ports)
      return PortsAmong(*each.open_ports,
                        watched_.at(workload.id).asked.declared);
  }
  return {};
}

bool ServiceWatch::ExpectsPortsOf(const Instance& instance) const {
  const RunSpec& spec = *instance.spec;
  const Workload& workload = context_.state.WorkloadOf(instance);
  // The ports of a sidecar open only after the predecessor has stopped.
  if (!IsWatched(instance.spec) ||
      !SidecarsOf(context_.state, spec.id).empty() ||
      (HasHealthChecks(spec) && !HasImageCheck(spec) &&
       !ReplacesInstances(context_.state, workload)))
    return false;
  if (MayHaveServing(workload)) return true;
  // A stopped service may listen only once its dependants have started.
  if (const DeploymentPlan* plan = LockingPlan(context_.state, workload)) {
    const RunSpecPtr& before = plan->change->specs.at(spec.id).before;
    if (!before || before->instances == 0) return false;
  }
  return !LatestPortRecord(workload).open.empty();
}

bool ServiceWatch::KeepsOldRoutes(const Workload& workload) {
  if (!workload.service_record.unproven) return false;
  const PortSet moved =
      PortsWithout(DemandOf(workload, EntryOf(workload)).required,
                   LatestPortRecord(workload).open);
  return std::ranges::any_of(workload.instances.all(), [&](const auto& each) {
    const Instance& instance = each.second;
    return workload.instances.IsCurrent(instance) && !instance.decommissioned &&
           !std::ranges::includes(instance.open_ports.value_or(PortSet()),
                                  moved);
  });
}

bool ServiceWatch::KeepsOldInstances(const Workload& workload) {
  if (!IsWatched(workload.active)) return false;
  Watched& entry = EntryOf(workload);
  return entry.keeps_old_instances =
             workload.replacing && OwesProof(context_.state, workload) &&
             workload.instances.Count(Config::kCurrent,
                                      Availability::kAvailable) > 0 &&
             HoldsOldInstances(Observe(workload, entry));
}

void ServiceWatch::OnActivated(Workload& workload, const RunSpecPtr& old) {
  ServiceRecord& record = workload.service_record;
  if (!IsWatched(workload.active)) {
    record = {};
    return;
  }
  Watched& entry = EntryOf(workload);
  // An upgrade that stops first leaves no later chance to ask.
  for (const auto& [id, each] : workload.instances.all())
    entry.survey.Ask(each, io::Duration::zero());
  const RunSpec& spec = *workload.active;
  const DeploymentPlan* plan = LockingPlan(context_.state, workload);
  const bool is_requested = plan != nullptr && plan->rollback_of.empty();
  // With a restart that is not verified, the user vouches for the definition.
  const bool is_vouched_for = is_requested && !plan->verify &&
                              SpecChange{old, workload.active}.Restarts();
  if (!is_vouched_for && old && (old->instances > 0 || spec.instances == 0) &&
      !ConfigDiffers(*old, spec))
    return;
  record.unproven = is_requested ? plan->verify : !entry.worked_as;
  record.failure = ServiceCause::kNone;
  record.failure_text.clear();
  record.waived.clear();
}

void ServiceWatch::OnEvacuating(const Workload& workload) {
  if (!IsWatched(workload.active)) return;
  // A move that stops first leaves no later chance to ask.
  for (const auto& [id, each] : workload.instances.all())
    EntryOf(workload).survey.Ask(each, kDoubtfulPoll);
}

void ServiceWatch::RenewDeadline(const Workload& workload) {
  if (!IsWatched(workload.active) || routes_.TakenPortOf(workload.id).empty())
    return;
  Watched& entry = EntryOf(workload);
  AdvanceClocks(entry);
  CauseClocks& waited = entry.clocks[""].waited;
  waited.Add(ServiceCause::kPortTaken, -waited[ServiceCause::kPortTaken]);
  entry.retries_port = true;
  Wake(workload);
}

void ServiceWatch::Wake(const Workload& workload) {
  if (!IsWatched(workload.active)) {
    watched_.erase(workload.id);
    return;
  }
  Watched& entry = EntryOf(workload);
  if (std::exchange(entry.is_woken, true)) return;
  entry.wake = context_.clock.RunAfter(
      kWakeDelayPerInstance * std::ssize(workload.instances.all()),
      [this, id = workload.id] { Judge(std::string(id)); });
}

// A pause of this process counts for no more than one poll.
void ServiceWatch::AdvanceClocks(Watched& entry) {
  const io::Instant now = context_.clock.Now();
  const io::Duration passed =
      std::min(now - std::exchange(entry.judged_at, now), kDoubtfulPoll);
  std::erase_if(entry.clocks, [this](const auto& each) {
    return !each.first.empty() && !context_.state.FindByTask(each.first);
  });
  for (auto& [task_id, clocks] : entry.clocks) {
    for (ServiceCause& cause : clocks.running)
      clocks.waited.Add(std::exchange(cause, ServiceCause::kNone), passed);
  }
}

void ServiceWatch::Judge(const std::string& id) {
  Workload* workload = context_.state.FindWorkload(id);
  if (workload == nullptr || !IsWatched(workload->active)) {
    watched_.erase(id);
    return;
  }
  Watched& entry = EntryOf(*workload);
  entry.is_woken = false;
  entry.wake.Cancel();
  AdvanceClocks(entry);
  entry.survey.Update(*workload);
  if (!workload->service_record.was_reachable &&
      IsReachable(workload->instances)) {
    workload->service_record.was_reachable = true;
    context_.Save(*workload);
  }
  if (workload->service_record.unproven && !KeepsOldRoutes(*workload))
    ReconfigureInstances(context_, *workload);
  ServiceObservations service = Observe(*workload, entry);
  std::vector<const Instance*> pending;
  for (const auto& [key, each] : workload->instances.all()) {
    if (!each.decommissioned &&
        JudgeInstance(*workload, entry, *workload->instances.Find(key),
                      service))
      pending.push_back(&each);
  }
  // An instance that has just become ready has yet to be probed.
  if (!service.balancers.empty())
    service.balancers = routes_.Observe(*workload);
  // A stored failure must not keep the clock of the present cause from running.
  service.stored_failure = ServiceCause::kNone;
  const ServiceVerdict verdict = JudgeService(service);
  if (verdict.state == ServiceVerdict::kServing) {
    if (!workload->service_record.unproven) entry.clocks.erase("");
  } else if (IsDueToServe(context_.state, *workload) ||
             verdict.cause == ServiceCause::kUnreachable ||
             (entry.keeps_old_instances &&
              (verdict.cause == ServiceCause::kBalancersProbing ||
               verdict.cause == ServiceCause::kNoPrimary))) {
    entry.clocks[""].running[0] = verdict.cause;
  }
  entry.retries_port &= !verdict.HasExpired();
  Store(*workload, verdict);
  if (context_.reconfigured.contains(id) ||
      (entry.keeps_old_instances && !KeepsOldInstances(*workload)))
    context_.Touch(*workload);
  Poll(*workload, entry, verdict, pending);
  if (verdict.HasExpired() && DecidesDeployment(context_.state, *workload))
    on_expired_(*workload, verdict);
}

bool ServiceWatch::JudgeInstance(Workload& workload, Watched& entry,
                                 Instance& instance,
                                 const ServiceObservations& service) {
  using Seen = InstanceObservation;
  const State& state = context_.state;
  const bool is_current = workload.instances.IsCurrent(instance);
  if (!is_current && !instance.awaits_ports) return false;
  const Seen seen = Observe(workload, entry, instance);
  const ServiceVerdict process = JudgeProcess(service, seen);
  // An upgrade that waits at its canaries also launches the stable definition.
  const ServiceVerdict ports =
      is_current
          ? JudgePorts(service, seen)
          : JudgePorts({.ports = DemandOfNew(AskedPortsOf(*instance.spec),
                                             LatestPortRecord(workload))},
                       seen);
  const bool has_ports = ports.state == ServiceVerdict::kServing;
  Clocks& clocks = entry.clocks[seen.task_id];
  if (has_ports && process.state == ServiceVerdict::kServing &&
      !service.is_deploying)
    clocks = {};
  clocks.running[0] = process.cause;
  if (seen.process == Seen::kSilent || seen.process == Seen::kLaunching)
    return false;
  if ((seen.health == Seen::kUnchecked || seen.health == Seen::kPassed) &&
      (seen.replaces || IsDueToServe(state, workload)))
    clocks.running[1] = ports.cause;
  if (!instance.awaits_ports) return !has_ports;

  if (seen.sockets == Seen::kListed &&
      std::exchange(instance.closed_port, ports.port) != ports.port)
    context_.journal.Save(instance);
  const Succession succession =
      JudgeSuccession(service, seen, ports, is_current);
  if (succession == Succession::kWaits) return true;
  if (succession == Succession::kIgnoresPorts) instance.closed_port = 0;
  if (is_current && !ports.waived.empty()) {
    workload.service_record.waived.insert(ports.waived.begin(),
                                          ports.waived.end());
    context_.Save(workload);
  }
  if (instance.closed_port != 0)
    context_.Record(
        instance, history::kind::kCheckFailed,
        absl::StrCat("it counts as ready, but does not listen on port ",
                     instance.closed_port, " as its predecessor did"));
  tracker_.OnPortsOpen(instance);
  return false;
}

void ServiceWatch::Store(Workload& workload, const ServiceVerdict& verdict) {
  ServiceRecord& record = workload.service_record;
  const auto before =
      std::tuple(record.unproven, record.failure, record.failure_text);
  const bool serves = verdict.state == ServiceVerdict::kServing;
  // The instances store their own crashes, failed checks and roles.
  if (serves ||
      (verdict.state == ServiceVerdict::kFailed && !verdict.text.empty() &&
       verdict.cause != ServiceCause::kNoPrimary)) {
    record.failure = verdict.cause;
    record.failure_text = verdict.text;
  }
  // A service that has ended for good has done all that it was asked to.
  const bool has_run = workload.Wanted() == 0
                           ? workload.active->instances > 0
                           : workload.instances.Live(Config::kCurrent) > 0;
  if (serves && has_run && !workload.deploying &&
      std::exchange(record.unproven, false)) {
    record.waived.insert(verdict.waived.begin(), verdict.waived.end());
    ReconfigureInstances(context_, workload);
  }
  // The host of an instance that has crashed may fall silent afterwards.
  if (verdict.cause == ServiceCause::kCrashing &&
      HoldsDeployment(context_.state, workload))
    record.unproven = true;
  if (before != std::tie(record.unproven, record.failure, record.failure_text))
    context_.Save(workload);
}

void ServiceWatch::Poll(const Workload& workload, Watched& entry,
                        const ServiceVerdict& verdict,
                        const std::vector<const Instance*>& pending) {
  const bool is_unproven =
      workload.service_record.unproven && workload.Wanted() > 0;
  const bool has_successor =
      std::ranges::any_of(pending, &Instance::awaits_ports);
  io::Duration interval = kIdlePoll;
  if (is_unproven || has_successor ||
      (verdict.state != ServiceVerdict::kServing && !verdict.HasExpired()))
    interval = kDoubtfulPoll;
  if (IsOnTrial(context_.state, workload) ||
      (has_successor && !verdict.HasExpired()))
    interval = kUrgentPoll;
  // In a long deployment, most services have yet to begin or have passed. An
  // evaluation ends either state, and wakes the service.
  if (pending.empty() &&
      (workload.deploying
           ? !UnstartedDependency(context_.state, workload).empty()
           : !is_unproven && verdict.state == ServiceVerdict::kServing))
    interval = kIdlePoll;

  io::Duration pause = interval;
  for (const Instance* each : pending) {
    const io::Duration own =
        std::min(interval, PortPollOf(*each, context_.clock.WallNow()));
    entry.survey.Ask(*each, own);
    pause = std::min(pause, own);
  }
  // A moved instance's successor also owes the ports that have opened lately.
  const bool is_moving = std::ranges::any_of(
      workload.instances.all(),
      [](const auto& each) { return each.second.evacuating; });
  // One new instance tells the deployment when an address begins to answer.
  bool shows_addresses = workload.deploying;
  for (const auto& [id, each] : workload.instances.all()) {
    const PortSurvey::Process& known = entry.survey.Of(each);
    const bool is_current = workload.instances.IsCurrent(each);
    if (is_current && !each.awaits_readiness && !known.has_lasted &&
        !known.unanswered_since) {
      entry.survey.Ask(each, io::Duration::zero());
    } else if (is_current && each.open_ports &&
               (std::exchange(shows_addresses, false) ||
                !verdict.text.empty())) {
      entry.survey.Ask(each, interval);
    } else {
      entry.survey.Ask(each, known.unanswered_since || is_moving ? kDoubtfulPoll
                                                                 : kIdlePoll);
    }
  }
  // An answer must not put off the next question.
  const io::Instant now = context_.clock.Now();
  if (entry.poll_at > now && entry.poll_at <= now + pause) return;
  entry.poll_at = now + pause;
  entry.poll = context_.clock.RunAfter(
      pause, [this, id = workload.id] { Judge(std::string(id)); });
}

}  // namespace quorate::marathon
