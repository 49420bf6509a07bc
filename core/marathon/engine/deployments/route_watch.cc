#include "core/marathon/engine/deployments/route_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/deployments/first_starts.h"
#include "core/marathon/engine/private_messages.h"
#include "core/marathon/spec/encoding.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/networking.h"
#include "core/marathon/spec/policy.h"
#include "core/marathon/spec/service_policies.h"
#include "core/marathon/state/ports.h"
#include "core/marathon/state/replicas.h"
#include "core/problems/remedies.h"
#include "core/volume_protocol/inquiry/channel.h"
#include "core/volume_protocol/inquiry/inquiry.pb.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kRoutePoll = std::chrono::milliseconds(250);
constexpr io::Duration kPortSweep = std::chrono::seconds(30);
// These are counted in polls and answers, so that an outage or a jump of the
// clock does not use them up.
constexpr int64_t kAnswersOfNewInstance = kTimeToSettle / kRoutePoll;
constexpr int64_t kAnswersOfHealthyInstance =
    std::chrono::seconds(30) / kRoutePoll;
constexpr int64_t kAnswersOfOldInstance = std::chrono::seconds(10) / kRoutePoll;
constexpr int64_t kAnswersAfterDeadline = std::chrono::seconds(1) / kRoutePoll;
constexpr int64_t kPollsOfSilentAgent = std::chrono::seconds(30) / kRoutePoll;
constexpr int64_t kPollsOfSilentBalancer = std::chrono::seconds(5) / kRoutePoll;
constexpr int64_t kAnswersIfSomeReach = std::chrono::seconds(5) / kRoutePoll;
constexpr int64_t kAnswersIfNoneReaches = std::chrono::seconds(30) / kRoutePoll;
// A load balancer whose failed probes hold a deployment reports every second.
constexpr io::Duration kMaxAgeOfProbes = std::chrono::seconds(5);
constexpr io::Duration kMaxPauseOfReports = std::chrono::seconds(25);
constexpr io::Duration kRouteReportLifetime = std::chrono::seconds(60);
constexpr int64_t kPollsIfAllAreSilent = kRouteReportLifetime / kRoutePoll;
constexpr size_t kMaxAskedBalancers = 256;
constexpr size_t kMaxNamedPorts = 10;

bool HasPortsToWatch(const RunSpec& spec) {
  return PoliciesOf(spec).must_answer && spec.instances > 0 &&
         !RunsOnce(spec) && !PublishedTcpPortsOf(spec).empty();
}

// Scaling and restarting change no route.
bool MustAnswer(const DeploymentPlan& plan, const SpecChange& entry) {
  return plan.verify && plan.rollback_of.empty() && entry.after &&
         HasPortsToWatch(*entry.after) &&
         (!entry.before || entry.before->instances == 0 ||
          ConfigDiffers(*entry.before, *entry.after));
}

// A service may listen only when those that depend on it are up, so the wait
// follows all launches. It precedes the removals, which a failure thus spares.
bool IsAtLastLaunches(const Deployment& deployment) {
  const std::vector<Step>& steps = deployment.plan->steps;
  for (size_t i = deployment.step + 1; i < steps.size(); ++i) {
    if (steps[i].empty() || steps[i].front().type != Action::Type::kStop)
      return false;
  }
  return true;
}

bool CanWitness(const Workload& workload, const Instance* instance) {
  return instance != nullptr && workload.instances.IsCurrent(*instance) &&
         instance->condition() == Condition::kRunning &&
         instance->suspicion == Suspicion::kNone && !instance->decommissioned;
}

bool HasLoaded(const RouteWatch::BalancerReport& report, const std::string& id,
               Version version) {
  return report.loaded.contains(id) && report.loaded.at(id) == version;
}

// The addresses, as "IP:PORT", that the load balancers get for the current
// instances. Each has the port on which the program must listen for it.
std::map<std::string, int> RoutedAddressesOf(const Workload& workload) {
  const bool has_primary = RoutesToPrimary(workload.instances);
  const Instance* primary =
      has_primary ? PrimaryOf(workload.instances) : nullptr;
  std::map<std::string, int> addresses;
  for (const auto& [id, instance] : workload.instances.all()) {
    const Task& task = instance.tasks.front();
    if (!CanWitness(workload, &instance) || !task.process.is_up() ||
        (has_primary ? &instance != primary : !instance.PassesChecks()))
      continue;
    for (const BoundPort& port : BoundPorts(instance)) {
      const auto add = [&](const std::string& ip) {
        addresses[absl::StrCat(ip, ":", port.published())] = port.container;
      };
      if (port.host) {
        add(instance.agent->ip);
      } else {
        std::ranges::for_each(task.ip_addresses, add);
      }
    }
  }
  return addresses;
}

std::string UnreachedText(const std::set<std::string>& balancers) {
  return absl::StrCat(
      "it listens on a published port, but no load balancer can connect to it "
      "(tried by ",
      absl::StrJoin(balancers, ", "), ")");
}

std::string UnconfirmedText(const RouteWatch::Silences& silences) {
  return absl::StrCat(
      "no load balancer has confirmed its routes (no report from ",
      absl::StrJoin(
          silences, ", ",
          [](std::string* out, const auto& each) { out->append(each.first); }),
      ")");
}

// "port 80" or "ports 80, 443".
std::string PortsText(std::set<int> ports) {
  while (ports.size() > kMaxNamedPorts) ports.erase(std::prev(ports.end()));
  return absl::StrCat(ports.size() == 1 ? "port " : "ports ",
                      absl::StrJoin(ports, ", "));
}

std::string ClosedPortsText(const RunSpec& spec, const std::set<int>& open) {
  const std::string published = PortsText(PublishedTcpPortsOf(spec));
  return open.empty() ? absl::StrCat(
                            "it listens on no port, and so not on the "
                            "published ",
                            published, " (loopback and IPv6 do not count)")
                      : absl::StrCat("it listens on ", PortsText(open),
                                     ", but not on the published ", published);
}

}  // namespace

void RouteWatch::Watch() {
  poll_ = context_.clock.RunAfter(io::Duration::zero(), [this] { Poll(); });
  if (!std::exchange(sweeping_, true))
    sweep_ = context_.clock.RunAfter(kPortSweep, [this] { Sweep(); });
}

bool RouteWatch::HasPassed(const RunSpec& spec) const {
  const auto check = checks_.find(spec.id);
  return check != checks_.end() && check->second.passed &&
         check->second.version == spec.version;
}

bool RouteWatch::Holds(const Deployment& deployment) const {
  const DeploymentPlan& plan = *deployment.plan;
  return plan.verify && IsAtLastLaunches(deployment) &&
         std::ranges::any_of(plan.change->specs, [&](const auto& each) {
           const SpecChange& entry = each.second;
           return entry.after && !HasPassed(*entry.after) &&
                  MustAnswer(plan, entry);
         });
}

// True if nothing but checks like that of `workload` delays its deployment.
bool RouteWatch::IsHeldBy(const Workload& workload) const {
  const State& state = context_.state;
  if (workload.deployment_id.empty() || !workload.active ||
      !checks_.contains(workload.id) || HasPassed(*workload.active))
    return false;
  const Deployment& deployment = state.deployments.at(workload.deployment_id);
  return IsAtLastLaunches(deployment) &&
         std::ranges::none_of(deployment.plan->steps[deployment.step],
                              [&](const Action& action) {
                                return state.FindWorkload(action.id)->deploying;
                              });
}

// The instance that stands for the service: the same as before, if possible.
const Instance* RouteWatch::WitnessOf(const Workload& workload) const {
  if (const Sighting* seen = SightingOf(workload))
    return context_.state.FindByTask(seen->task_id);
  for (const auto& [id, instance] : workload.instances.all()) {
    if (CanWitness(workload, &instance)) return &instance;
  }
  return nullptr;
}

const RouteWatch::Sighting* RouteWatch::SightingOf(
    const Workload& workload) const {
  const auto seen = sightings_.find(workload.id);
  return seen != sightings_.end() && workload.active &&
                 CanWitness(workload,
                            context_.state.FindByTask(seen->second.task_id))
             ? &seen->second
             : nullptr;
}

// Agents list no UDP sockets, so a service with a UDP port may well work.
bool RouteWatch::IsClosed(const Workload& workload) const {
  const Sighting* seen = SightingOf(workload);
  if (seen == nullptr || !seen->open || PublishesUdp(*workload.active))
    return false;
  const std::set<int> published = PublishedTcpPortsOf(*workload.active);
  return !published.empty() &&
         std::ranges::find_first_of(published, *seen->open) == published.end();
}

std::string RouteWatch::ReasonAgainstRollback(const Workload& workload) const {
  if (MayBeConverting(workload)) return "a service may be converting its data";
  return IsHeldBy(workload) &&
                 checks_.at(workload.id).unconfirmed >= kPollsIfAllAreSilent
             ? "the definition is not at fault"
             : "";
}

// True if the closed or unreachable ports of `workload` hold a deployment that
// upgrades a writer of a volume. A rollback must not interrupt that one while
// it converts its data.
bool RouteWatch::MayBeConverting(const Workload& workload) const {
  if (!IsHeldBy(workload)) return false;
  const Check& check = checks_.at(workload.id);
  if (!check.was_closed && check.unreached < kAnswersIfNoneReaches)
    return false;
  return std::ranges::any_of(
      context_.state.deployments.at(workload.deployment_id).plan->change->specs,
      [](const auto& each) {
        return each.second.Restarts() && WritesToVolume(*each.second.after) &&
               !RunsOnce(*each.second.after);
      });
}

bool RouteWatch::HasFailedDeployment(const Workload& workload) const {
  const Sighting* seen = SightingOf(workload);
  if (seen == nullptr || !seen->has_failed_deployment) return false;
  if (IsClosed(workload) || IsUnreached(workload)) return true;
  if (!seen->unconfirmed_at) return false;
  const Silences silences = SilencesOfBalancers();
  return !silences.empty() &&
         std::ranges::all_of(silences, [&](const auto& each) {
           return each.second >= kRouteReportLifetime ||
                  each.second > context_.clock.Now() - *seen->unconfirmed_at;
         });
}

// A load balancer that restarts has forgotten its probes, which proves nothing.
bool RouteWatch::IsUnreached(const Workload& workload) const {
  const Sighting* seen = SightingOf(workload);
  if (seen == nullptr || !seen->has_failed_deployment || seen->cut_off.empty())
    return false;
  const Reach reach = ReachOf(workload, kRouteReportLifetime);
  if (reach.is_reached || SilencesOfBalancers().empty()) return false;
  // A rollback may have removed the route, and kept the instance.
  return !reach.failing.empty() ||
         !ConfigDiffers(*seen->checked, *workload.active);
}

RouteWatch::Silences RouteWatch::SilencesOfBalancers() const {
  return list_balancers_ ? list_balancers_() : Silences();
}

std::set<std::string> RouteWatch::CutOffBalancers(
    const Workload& workload) const {
  const Sighting* seen = SightingOf(workload);
  if (seen == nullptr || seen->cut_off.empty() ||
      !workload.deployment_id.empty())
    return {};
  std::set<std::string> names = ReachOf(workload, kRouteReportLifetime).failing;
  std::erase_if(
      names, [&](const auto& name) { return !seen->cut_off.contains(name); });
  return names;
}

// A failure counts only in a report that is younger than `max_age`, and only on
// a port that is known to be open: the program may still be starting.
RouteWatch::Reach RouteWatch::ReachOf(const Workload& workload,
                                      io::Duration max_age) const {
  Reach reach;
  const Sighting* seen = SightingOf(workload);
  if (seen == nullptr || !seen->open || PublishesUdp(*workload.active))
    return reach;
  const std::map<std::string, int> addresses = RoutedAddressesOf(workload);
  // In the end there may be nothing to try, as when no replica is primary.
  const bool has_something_to_try =
      !addresses.empty() || !IsHeldBy(workload) ||
      (workload.Wanted() > 0 && !RoutesToPrimary(workload.instances));
  for (const auto& [name, balancer] : balancers_) {
    // A load balancer of 3.2 tries no connection, and may well be serving.
    reach.is_reached |= !balancer.report.lists_loaded;
    const auto probes = balancer.report.probes.find(workload.id);
    if (probes == balancer.report.probes.end()) continue;
    bool knows_instance = false;
    std::set<std::optional<bool>> results;
    for (const auto& [address, connected] : probes->second) {
      if (!addresses.contains(address)) continue;
      knows_instance = true;
      if (seen->open->contains(addresses.at(address)))
        results.insert(connected);
    }
    if (results.contains(true)) {
      reach.has_connected = reach.is_reached = true;
    } else if (results.contains(false)) {
      const bool is_current =
          context_.clock.Now() - balancer.reported_at < max_age;
      (is_current ? reach.failing : reach.undecided).insert(name);
    } else if ((!knows_instance || !results.empty()) && has_something_to_try) {
      reach.is_awaited = true;
      reach.undecided.insert(name);
    }
  }
  return reach;
}

std::string RouteWatch::FaultOf(const Workload& workload) const {
  if (!IsClosed(workload)) {
    if (!workload.deployment_id.empty()) {
      // A load balancer with nothing new to say reports every 20 s.
      return IsHeldBy(workload) && checks_.at(workload.id).unconfirmed >
                                       kPollsIfAllAreSilent / 2
                 ? UnconfirmedText(SilencesOfBalancers())
                 : "";
    }
    if (IsUnreached(workload))
      return UnreachedText(SightingOf(workload)->cut_off);
    return HasFailedDeployment(workload)
               ? UnconfirmedText(SilencesOfBalancers())
               : "";
  }
  const Sighting& seen = *SightingOf(workload);
  const Task& task = WitnessOf(workload)->tasks.front();
  const io::WallTime now = context_.clock.WallNow();
  const io::Duration uptime =
      now - task.process.restarted_at.value_or(task.started_at.value_or(now));
  const bool matters =
      workload.deployment_id.empty()
          ? seen.has_failed_deployment || uptime >= kTimeToSettle + kPortSweep
          : IsHeldBy(workload);
  return matters && task.process.is_up()
             ? ClosedPortsText(*workload.active, *seen.open)
             : "";
}

std::set<int> RouteWatch::UnusedPortsOf(const Workload& workload) const {
  const Sighting* seen = SightingOf(workload);
  if (seen == nullptr || !seen->open || IsClosed(workload)) return {};
  std::set<int> ports = PublishedTcpPortsOf(*workload.active);
  std::erase_if(ports, [&](int port) { return seen->open->contains(port); });
  return ports;
}

bool RouteWatch::LacksHttps() const {
  return !balancers_.empty() &&
         std::ranges::none_of(balancers_, [](const auto& each) {
           return each.second.report.has_https;
         });
}

void RouteWatch::Poll() {
  State& state = context_.state;
  std::erase_if(checks_, [&](const auto& each) {
    const Workload* workload = state.FindWorkload(each.first);
    return workload == nullptr || workload->deployment_id.empty();
  });
  bool awaits_any = false;
  for (const auto& [deployment_id, deployment] : state.deployments) {
    for (const auto& [id, entry] : deployment.plan->change->specs) {
      if (!entry.after || HasPassed(*entry.after)) continue;
      const auto known = checks_.find(id);
      if (known == checks_.end() ||
          known->second.version != entry.after->version) {
        checks_.erase(id);
        if (!MustAnswer(*deployment.plan, entry)) continue;
        checks_[id] = {entry.after->version, context_.clock.Now()};
      }
      awaits_any = true;
      PollService(state.WorkloadFor(id), checks_.at(id));
    }
  }
  if (awaits_any)
    poll_ = context_.clock.RunAfter(kRoutePoll, [this] { Poll(); });
}

void RouteWatch::PollService(Workload& workload, Check& check) {
  // The SocketWatch asks about the instances of a running step, and an agent
  // drops the second of two questions that overlap.
  const Instance* witness = workload.active ? WitnessOf(workload) : nullptr;
  if (witness != nullptr && !workload.deploying) Ask(*witness);
  if (IsHeldBy(workload)) {
    ++check.polls;
    check.unconfirmed = check.is_unconfirmed ? check.unconfirmed + 1 : 0;
    // The deployer judges a process that keeps crashing.
    if (witness == nullptr || witness->tasks.front().process.is_up())
      ++check.unanswered;
  }
  Judge(workload);
}

void RouteWatch::Sweep() {
  const State& state = context_.state;
  std::erase_if(sightings_, [&](const auto& each) {
    const Workload* workload = state.FindWorkload(each.first);
    return workload == nullptr || SightingOf(*workload) == nullptr;
  });
  sweeping_ = !state.deployments.empty();
  for (const auto& [id, workload] : state.workloads) {
    if (!workload.active || !HasPortsToWatch(*workload.active)) continue;
    sweeping_ = true;
    const Instance* witness = WitnessOf(workload);
    if (witness != nullptr && !workload.deploying) Ask(*witness);
  }
  if (sweeping_)
    sweep_ = context_.clock.RunAfter(kPortSweep, [this] { Sweep(); });
}

void RouteWatch::Ask(const Instance& instance) {
  const Task& task = instance.tasks.front();
  if (!task.process.is_up()) return;
  volumes::Question question;
  question.set_sockets_of(task.id);
  question.set_id("published " + task.id);
  calls_.SendNow(PrivateMessage(instance.agent->id, volumes::kInquiryChannel,
                                question.SerializeAsString()));
}

// The id of every question about sockets ends in the id of the task.
void RouteWatch::OnAnswer(const std::string& agent_id,
                          const volumes::Answer& answer) {
  const std::string task_id = answer.id().substr(answer.id().find(' ') + 1);
  const Instance* instance = context_.state.FindByTask(task_id);
  if (instance == nullptr || instance->agent->id != agent_id ||
      !PoliciesOf(*instance->spec).must_answer ||
      !instance->tasks.front().process.is_up() ||
      (!answer.has_sockets() && !answer.id().starts_with("published ")))
    return;
  Workload& workload = context_.state.WorkloadOf(*instance);
  if (!workload.active || !CanWitness(workload, instance)) return;
  if (SightingOf(workload) == nullptr) sightings_[workload.id] = {task_id};
  Sighting& seen = sightings_.at(workload.id);
  // An agent also answers with an error when the process has just exited.
  if (seen.task_id != task_id || (seen.open && !answer.has_sockets())) return;
  if (answer.has_sockets()) {
    const auto& ports = answer.sockets().listening();
    seen.open.emplace(ports.begin(), ports.end());
  }
  seen.has_failed_deployment = HasFailedDeployment(workload);
  if (IsHeldBy(workload) && workload.rejection.empty()) {
    Check& check = checks_.at(workload.id);
    ++check.answers;
    if (seen.open) check.unanswered = 0;
    check.unreached = ReachOf(workload, kMaxAgeOfProbes).failing.empty()
                          ? 0
                          : check.unreached + 1;
  }
  Judge(workload);
}

void RouteWatch::OnBalancerReport(const std::string& name,
                                  BalancerReport report) {
  if (balancers_.size() >= kMaxAskedBalancers && !balancers_.contains(name))
    return;
  balancers_[name] = {
      std::move(report), context_.clock.Now(),
      context_.clock.RunAfter(kRouteReportLifetime, [this, name] {
        balancers_.erase(balancers_.find(name));
      })};
  for (const auto& [id, servers] : balancers_.at(name).report.probes) {
    const Workload* workload = context_.state.FindWorkload(id);
    if (workload != nullptr && SightingOf(*workload) != nullptr)
      sightings_.at(id).has_failed_deployment = HasFailedDeployment(*workload);
  }
  for (const auto& [id, version] : balancers_.at(name).report.loaded) {
    if (Workload* workload = context_.state.FindWorkload(id)) Judge(*workload);
  }
}

bool RouteWatch::HaveBalancersLoaded(const std::string& id,
                                     const Check& check) const {
  return std::ranges::all_of(balancers_, [&](const auto& each) {
    const BalancerReport& report = each.second.report;
    return !report.lists_loaded || HasLoaded(report, id, check.version);
  });
}

// Until a load balancer has loaded the version, its fault may concern an
// earlier one. One that cannot reload never does, and counts unless another one
// serves.
std::string RouteWatch::BalancerFault(const std::string& id,
                                      const Check& check) const {
  std::string of_stuck;
  bool is_served = false;
  for (const auto& [name, balancer] : balancers_) {
    const BalancerReport& report = balancer.report;
    const bool has_loaded = HasLoaded(report, id, check.version);
    is_served |= has_loaded;
    if (!report.lists_loaded || !report.faults.contains(id)) continue;
    std::string fault =
        absl::StrCat(report.faults.at(id), " (Reported by ", name, ".)");
    if (has_loaded) return fault;
    if (balancer.reported_at > check.began) of_stuck = std::move(fault);
  }
  return is_served || check.polls < kPollsOfSilentBalancer ? "" : of_stuck;
}

void RouteWatch::Judge(Workload& workload) {
  const auto found = checks_.find(workload.id);
  if (found == checks_.end() || workload.deployment_id.empty() ||
      !workload.active || !workload.rejection.empty())
    return;
  Check& check = found->second;
  if (check.passed || workload.active->version != check.version) return;
  check.is_unconfirmed = false;
  if (std::string fault = BalancerFault(workload.id, check); !fault.empty())
    return RejectDefinition(context_, workload, std::move(fault));
  const Sighting* seen = SightingOf(workload);
  const bool is_closed = IsClosed(workload);
  if (seen != nullptr && seen->open) check.was_closed = is_closed;
  // A service may have ended for good.
  if (workload.Wanted() > 0 && check.was_closed) {
    if (check.unanswered >= kAnswersOfNewInstance)
      return RejectDefinition(
          context_, workload,
          "its published ports were closed, and its host no longer answers");
    if (is_closed) JudgeClosedPorts(workload, check);
    return;
  }
  if (workload.Wanted() > 0 && seen == nullptr &&
      check.unanswered < kPollsOfSilentAgent)
    return;
  if (UsesBalancers(*workload.active) &&
      !HaveBalancersLoaded(workload.id, check) &&
      check.polls < kPollsOfSilentBalancer)
    return;
  JudgeReach(workload, check);
}

// Only the agent's answers use up the patience, so the loss of a host does not
// count against its service. A rollback would not help a load balancer that
// fails while another one connects, so that case only warns.
void RouteWatch::JudgeReach(Workload& workload, Check& check) {
  const Reach reach = ReachOf(workload, kMaxAgeOfProbes);
  if (reach.is_awaited && check.polls < kPollsOfSilentBalancer) return;
  const bool is_failing =
      !reach.failing.empty() && check.unanswered < kPollsOfSilentAgent;
  if (is_failing &&
      check.unreached <
          (reach.is_reached ? kAnswersIfSomeReach : kAnswersIfNoneReaches)) {
    // A load balancer or an instance that restarts now is awaited anew.
    check.polls = 0;
    return;
  }
  check.is_unconfirmed = !is_failing && !IsConfirmed(workload, reach);
  if (check.is_unconfirmed) return JudgeSilence(workload, check);
  const bool passes = !is_failing || reach.is_reached;
  if (SightingOf(workload) != nullptr) {
    Sighting& seen = sightings_.at(workload.id);
    seen.cut_off = reach.failing;
    seen.checked = workload.active;
    seen.has_failed_deployment = !passes;
    seen.unconfirmed_at.reset();
  }
  if (passes) {
    check.passed = true;
    return context_.Touch(workload);
  }
  const Instance& witness = *WitnessOf(workload);
  RejectDefinition(
      context_, witness, witness.tasks.front(),
      absl::StrCat(UnreachedText(reach.failing),
                   "; let the program listen on 0.0.0.0, and check the "
                   "firewalls in its container and between the hosts"));
}

// A load balancer need not connect: it may belong to another group, or the
// service may have only UDP ports. It must then at least be at work.
bool RouteWatch::IsConfirmed(const Workload& workload,
                             const Reach& reach) const {
  if (reach.has_connected || workload.Wanted() == 0 ||
      !UsesBalancers(*workload.active))
    return true;
  const Silences silences = SilencesOfBalancers();
  return silences.empty() ||
         std::ranges::any_of(silences, [&](const auto& each) {
           const auto& [name, silence] = each;
           if (silence < kMaxAgeOfProbes) return true;
           const auto known = balancers_.find(name);
           // Its release or its rights allow only the periodic report.
           if (known == balancers_.end() || !known->second.report.lists_loaded)
             return silence < kMaxPauseOfReports;
           return silence < kRouteReportLifetime &&
                  HasLoaded(known->second.report, workload.id,
                            workload.active->version) &&
                  !reach.undecided.contains(name);
         });
}

void RouteWatch::JudgeSilence(Workload& workload, const Check& check) {
  if (check.unconfirmed < kPollsIfAllAreSilent) return;
  if (SightingOf(workload) != nullptr) {
    Sighting& seen = sightings_.at(workload.id);
    seen.cut_off.clear();
    seen.has_failed_deployment = true;
    seen.unconfirmed_at = context_.clock.Now();
  }
  const Silences silences = SilencesOfBalancers();
  RejectDefinition(
      context_, workload,
      absl::StrCat(
          UnconfirmedText(silences),
          "; start marathon-haproxy there, or if it is gone for good, run ",
          problems::Advice(problems::Remedy::kForgetBalancer,
                           silences.begin()->first)));
}

void RouteWatch::JudgeClosedPorts(Workload& workload, const Check& check) {
  const RunSpec& spec = *workload.active;
  const Instance& witness = *WitnessOf(workload);
  const io::WallTime now = context_.clock.WallNow();
  int64_t patience = kAnswersOfNewInstance;
  if (const auto deadline = FailurePolicyOf(spec).deploy_deadline) {
    if (now - spec.version < *deadline) return;
    patience = kAnswersAfterDeadline;
  } else if (witness.staged_at < spec.version - kTimeToSettle) {
    patience = kAnswersOfOldInstance;
  } else if (witness.healthy() == true && !WritesToVolume(spec) &&
             !SightingOf(workload)->open->empty()) {
    // A database passes its check on a Unix socket while it loads its data.
    patience = kAnswersOfHealthyInstance;
  }
  if (check.answers < patience) return;
  Sighting& seen = sightings_.at(workload.id);
  seen.has_failed_deployment = true;
  RejectDefinition(
      context_, witness, witness.tasks.front(),
      absl::StrCat(ClosedPortsText(spec, *seen.open),
                   "; correct that port in 'ports' or 'expose', or remove it. "
                   "If the program needs longer to start, set the label ",
                   kDeployDeadlineLabel));
}

}  // namespace quorate::marathon
