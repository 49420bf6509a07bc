#include "core/marathon/engine/rules/verdict.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/policy.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

// For what should follow soon after a sign of life: a further port, the first
// published port after a passed check, or a connection to an open port.
constexpr io::Duration kTimeToFollow = std::chrono::seconds(30);
constexpr io::Duration kTimeForOldProcess = std::chrono::seconds(10);
// The instances that are asked for their ports may be on dead hosts.
constexpr io::Duration kTimeForPredecessor = std::chrono::seconds(3);
constexpr io::Duration kTimeForOtherBalancers = std::chrono::seconds(5);
constexpr io::Duration kTimeForElection = std::chrono::seconds(10);
constexpr io::Duration kTimeToTakePort = std::chrono::seconds(15);
constexpr io::Duration kTimeForAnyReport = std::chrono::minutes(1);

ServiceVerdict FailsAfter(std::optional<io::Duration> limit,
                          io::Duration waited, ServiceCause cause) {
  if (!limit) return {ServiceVerdict::kStarting, cause};
  if (waited >= *limit) return {ServiceVerdict::kFailed, cause};
  return {ServiceVerdict::kStarting, cause, *limit - waited};
}

ServiceVerdict Serving() { return {ServiceVerdict::kServing}; }

ServiceVerdict ServingWithout(ServiceCause evidence) {
  return {.state = ServiceVerdict::kServing, .waived = {evidence}};
}

// For evidence that the service does not owe, and that is still worth a wait.
ServiceVerdict WaivedAfter(io::Duration limit, const CauseClocks& waited,
                           ServiceCause cause) {
  return waited[cause] < limit ? FailsAfter(limit, waited[cause], cause)
                               : ServingWithout(cause);
}

// "port 80" or "ports 80, 443".
std::string PortsText(PortSet ports) {
  constexpr size_t kMaxNamedPorts = 10;
  while (ports.size() > kMaxNamedPorts) ports.erase(std::prev(ports.end()));
  return absl::StrCat(ports.size() == 1 ? "port " : "ports ",
                      absl::StrJoin(ports, ", "));
}

bool LacksAllOf(const PortSet& ports, const PortSet& open) {
  return !ports.empty() && PortsAmong(open, ports).empty();
}

std::optional<io::Duration> TimeToListen(const ServiceObservations& service,
                                         const InstanceObservation& instance,
                                         const CauseClocks& waited) {
  if (instance.is_old) return kTimeForOldProcess;
  if (service.deadline) return service.deadline;
  const bool has_passed = instance.health == InstanceObservation::kPassed;
  if (service.may_convert_data && instance.replaces && !has_passed)
    return std::nullopt;
  // A database passes its check on a Unix socket while it loads its data.
  if (has_passed && !service.has_data && !instance.open.empty() &&
      LacksAllOf(service.ports.one_published, instance.open))
    return std::max(
        service.start_period,
        std::min(kTimeToSettle, waited[ServiceCause::kNoPort] + kTimeToFollow));
  return std::max(service.start_period, kTimeToSettle);
}

ServiceVerdict AwaitClosedPorts(const ServiceObservations& service,
                                const InstanceObservation& instance,
                                const CauseClocks& waited,
                                const PortSet& closed) {
  using enum ServiceCause;
  constexpr char kUnseen[] = " (loopback and IPv6 do not count)";
  ServiceVerdict verdict =
      FailsAfter(TimeToListen(service, instance, waited),
                 waited[kNoPort] + waited[kPortClosed],
                 instance.open.empty() ? kNoPort : kPortClosed);
  verdict.task_id = instance.task_id;
  verdict.port = *closed.begin();
  verdict.remedy = "correct that port in 'ports' or 'expose', or remove it";
  if (instance.replaces && service.ports.awaited.contains(verdict.port)) {
    verdict.text =
        absl::StrCat("a new instance does not listen on port ", verdict.port,
                     " as its predecessor did", kUnseen);
    verdict.remedy =
        "if that is intended, deploy or restart with --no-verify. If only one "
        "instance can listen at a time, set update_config.order to stop-first";
  } else if (instance.open.empty()) {
    verdict.text =
        absl::StrCat("it listens on no port, and so not on the published ",
                     PortsText(closed), kUnseen);
  } else {
    verdict.text =
        absl::StrCat("it listens on ", PortsText(instance.open),
                     ", but not on the published ", PortsText(closed));
  }
  absl::StrAppend(&verdict.remedy,
                  ". If the program needs longer to start, set the label ",
                  kDeployDeadlineLabel);
  return verdict;
}

// For the ports of the predecessor that nothing requires.
ServiceVerdict AwaitFurtherPorts(const ServiceObservations& service,
                                 const InstanceObservation& instance) {
  using enum ServiceCause;
  if (service.awaits_predecessor)
    return WaivedAfter(kTimeForPredecessor, instance.waited, kPortAwaited);
  const bool has_started =
      instance.health == InstanceObservation::kPassed ||
      (!instance.open.empty() && *instance.open.begin() < kFirstEphemeralPort);
  // Other services may call it without saying so, if it must never be away.
  const bool may_be_called =
      service.has_callers || (service.starts_first && !has_started);
  PortSet closed = PortsWithout(service.ports.awaited, instance.open);
  if (has_started || !may_be_called)
    closed = PortsWithout(std::move(closed), service.ports.removed);
  if (closed.empty()) return Serving();
  if (instance.open.empty() && service.ports.needs_a_port && may_be_called &&
      TimeToListen(service, instance, instance.waited))
    return AwaitClosedPorts(service, instance, instance.waited, closed);
  ServiceVerdict verdict =
      has_started ? WaivedAfter(kTimeToFollow, instance.waited, kPortAwaited)
                  : WaivedAfter(kTimeToSettle, instance.waited, kNoPort);
  verdict.port = *closed.begin();
  return verdict;
}

// The planner and the list of problems count the instances, so one that is
// away or not yet launched does not outweigh those that serve.
ServiceVerdict JudgeInstances(const ServiceObservations& service) {
  std::optional<ServiceVerdict> worst;
  std::set<ServiceCause> waived;
  ServiceVerdict absent{ServiceVerdict::kStarting, ServiceCause::kLaunching};
  for (const InstanceObservation& each : service.instances) {
    ServiceVerdict verdict = JudgeProcess(service, each);
    if (each.process == InstanceObservation::kSilent) absent = verdict;
    if (each.process == InstanceObservation::kSilent ||
        each.process == InstanceObservation::kLaunching)
      continue;
    ServiceVerdict ports = JudgePorts(service, each);
    waived.insert(ports.waived.begin(), ports.waived.end());
    if (ports.state > verdict.state ||
        (ports.state == verdict.state &&
         verdict.cause == ServiceCause::kMinUptime))
      verdict = std::move(ports);
    if (!worst || verdict.state > worst->state) worst = std::move(verdict);
  }
  if (!worst && service.is_suspended)
    return {ServiceVerdict::kFailed, ServiceCause::kCrashing};
  if (worst) worst->waived = std::move(waived);
  return worst.value_or(absent);
}

// A standby may listen only once it is the primary, so any instance will do.
ServiceVerdict JudgePublishedPorts(const ServiceObservations& service) {
  const InstanceObservation* witness = nullptr;
  PortSet open;
  for (const InstanceObservation& each : service.instances) {
    if (each.process != InstanceObservation::kUp) continue;
    if (each.sockets != InstanceObservation::kListed) return Serving();
    open.insert(each.open.begin(), each.open.end());
    if (witness == nullptr || !each.is_old) witness = &each;
  }
  if (witness == nullptr) return Serving();
  if (LacksAllOf(service.ports.one_published, open))
    return AwaitClosedPorts(service, *witness, service.waited,
                            service.ports.one_published);
  // A name that has never answered fails no deployment.
  const PortSet closed = PortsWithout(service.ports.named, open);
  if (closed.empty() || service.is_deploying) return Serving();
  ServiceVerdict verdict =
      FailsAfter(kTimeToFollow, service.waited[ServiceCause::kNameUnserved],
                 ServiceCause::kNameUnserved);
  verdict.text = absl::StrCat("a host name leads to ", PortsText(closed),
                              ", on which it does not listen");
  return verdict;
}

ServiceVerdict JudgePrimary(const ServiceObservations& service) {
  using enum ServiceCause;
  if (service.primary == ServiceObservations::kAway)
    return {ServiceVerdict::kUnknown, kHostSilent};
  if (service.primary == ServiceObservations::kNeverElected)
    return WaivedAfter(kTimeForElection, service.waited, kNoPrimary);
  if (service.primary != ServiceObservations::kLost) return Serving();
  ServiceVerdict verdict = FailsAfter(
      service.deadline.value_or(std::max(service.start_period, kTimeToSettle)),
      service.waited[kNoPrimary], kNoPrimary);
  // Every election takes a moment, which needs no explanation.
  if (service.waited[kNoPrimary] < kTimeForElection && !verdict.HasExpired())
    return verdict;
  verdict.text = "no replica has become the primary, so none gets requests";
  verdict.remedy = absl::StrCat(
      "correct the command of 'x-primary'. If the election needs longer, set "
      "the label ",
      kDeployDeadlineLabel);
  return verdict;
}

std::vector<std::string> BalancersThatAre(
    BalancerObservation::State state,
    const std::vector<BalancerObservation>& balancers) {
  std::vector<std::string> names;
  for (const BalancerObservation& each : balancers) {
    if (each.state == state) names.push_back(each.name);
  }
  return names;
}

// Until a load balancer has loaded the definition, its refusal may concern an
// earlier one. It then counts only if no other one loads it either.
ServiceVerdict JudgeRefusals(const ServiceObservations& service) {
  for (const BalancerObservation& each : service.balancers) {
    if (each.refusal.empty() ||
        (each.state == BalancerObservation::kLoading &&
         service.waited[ServiceCause::kBalancersLoading] < kTimeToFollow))
      continue;
    return {
        .state = ServiceVerdict::kFailed,
        .cause = ServiceCause::kRouteRefused,
        .text = absl::StrCat(each.refusal, " (Reported by ", each.name, ".)")};
  }
  return Serving();
}

ServiceVerdict AwaitConfirmation(const ServiceObservations& service) {
  using enum BalancerObservation::State;
  struct Wait {
    BalancerObservation::State state;
    ServiceCause cause;
    io::Duration limit;
    const char* words;
  };
  constexpr Wait kWaits[] = {{kProbing, ServiceCause::kBalancersProbing,
                              kTimeForAnyReport, "no connection was tried by "},
                             {kLoading, ServiceCause::kBalancersLoading,
                              kTimeToSettle, "not yet loaded by "},
                             {kSilent, ServiceCause::kBalancersSilent,
                              kTimeForAnyReport, "no report from "}};
  const Wait& wait = *std::ranges::find_if(kWaits, [&](const Wait& each) {
    return !BalancersThatAre(each.state, service.balancers).empty();
  });
  const auto names = BalancersThatAre(wait.state, service.balancers);
  const io::Duration waited = service.waited[wait.cause];
  ServiceVerdict verdict{ServiceVerdict::kUnknown, wait.cause,
                         wait.limit - std::min(wait.limit, waited)};
  // Every deployment waits for a moment, which needs no explanation.
  if (service.is_deploying && waited < kTimeToFollow) return verdict;
  verdict.text = absl::StrCat("no load balancer has confirmed its routes (",
                              wait.words, absl::StrJoin(names, ", "), ")");
  verdict.remedy =
      wait.state == kSilent
          ? "start marathon-haproxy there, or if it is gone for good, run " +
                problems::Advice(problems::Remedy::kForgetBalancer, names[0])
          : "read the log of marathon-haproxy there";
  return verdict;
}

// A rollback would not help a load balancer that fails while another one
// connects, so that one is awaited only briefly.
ServiceVerdict JudgeBalancers(const ServiceObservations& service) {
  using enum BalancerObservation::State;
  using enum ServiceCause;
  if (service.balancers.empty()) return Serving();
  const auto any = [&](BalancerObservation::State state) {
    return !BalancersThatAre(state, service.balancers).empty();
  };
  if (any(kCannotConnect) && !any(kConnected)) {
    ServiceVerdict verdict =
        FailsAfter(kTimeToFollow, service.waited[kUnreachable], kUnreachable);
    verdict.text = absl::StrCat(
        "it listens on a published port, but no load balancer can connect to "
        "it (tried by ",
        absl::StrJoin(BalancersThatAre(kCannotConnect, service.balancers),
                      ", "),
        ")");
    verdict.remedy =
        "let the program listen on 0.0.0.0, and check the firewalls in its "
        "container and between the hosts";
    verdict.task_id = service.instances.front().task_id;
    return verdict;
  }
  if (!any(kConnected) && (any(kProbing) || !(any(kLoaded) || any(kUnable))))
    return AwaitConfirmation(service);
  if ((any(kLoading) || any(kProbing) || any(kCannotConnect)) &&
      service.waited[kBalancersProbing] < kTimeForOtherBalancers)
    return FailsAfter(kTimeForOtherBalancers, service.waited[kBalancersProbing],
                      kBalancersProbing);
  return any(kUnable) && !any(kConnected) ? ServingWithout(kConnectionUntried)
                                          : Serving();
}

// A load balancer takes the port as soon as it is free, so the deployment ends
// without it.
ServiceVerdict JudgeTakenPort(const ServiceObservations& service) {
  if (service.taken_port.empty() || service.is_deploying) return Serving();
  ServiceVerdict verdict =
      FailsAfter(kTimeToTakePort, service.waited[ServiceCause::kPortTaken],
                 ServiceCause::kPortTaken);
  verdict.text = service.taken_port;
  return verdict;
}

ServiceVerdict JudgeJob(const JobObservation& job) {
  const io::Duration left =
      kTimeToFollow - std::clamp(job.age, io::Duration::zero(), kTimeToFollow);
  switch (job.state) {
    case JobObservation::kHeld:
      break;
    case JobObservation::kUnverified:
      return {ServiceVerdict::kStarting, ServiceCause::kJobUnverified, left,
              "its new definition waits until all deployments of the project "
              "have ended, and all its services have worked"};
    case JobObservation::kUnconfirmed:
      return {ServiceVerdict::kUnknown, ServiceCause::kJobUnconfirmed, left,
              "Chronos has not confirmed it; see that Chronos runs"};
    case JobObservation::kRefused: {
      // Marathon keeps sending it, and the user may have removed the cause.
      ServiceVerdict verdict =
          FailsAfter(kTimeToFollow, job.age, ServiceCause::kJobRefused);
      verdict.text = "Chronos refuses it: " + job.refusal;
      return verdict;
    }
  }
  return Serving();
}

}  // namespace

ServiceVerdict JudgeProcess(const ServiceObservations& service,
                            const InstanceObservation& instance) {
  using enum ServiceCause;
  using Seen = InstanceObservation;
  // An unhealthy process is restarted, so these two causes share their time.
  const io::Duration waited =
      instance.waited[kCrashing] + instance.waited[kUnhealthy];
  const io::Duration limit = service.deadline.value_or(kTimeToSettle);
  const io::Duration if_deploying =
      service.is_deploying ? limit : io::Duration::zero();
  if (instance.process == Seen::kSilent)
    return {ServiceVerdict::kUnknown, kHostSilent};
  if (instance.process == Seen::kLaunching)
    return {ServiceVerdict::kStarting, kLaunching};
  if (instance.process == Seen::kInHook)
    return FailsAfter(limit, instance.waited[kHookRunning], kHookRunning);
  if (instance.process == Seen::kDown)
    return FailsAfter(if_deploying, waited, kCrashing);
  if (instance.process == Seen::kRestarted)
    return FailsAfter(limit, waited, kCrashing);
  if (instance.health == Seen::kFailing)
    return FailsAfter(
        service.may_copy_data ? std::nullopt : std::optional(if_deploying),
        waited, kUnhealthy);
  if (instance.health == Seen::kPending)
    return {ServiceVerdict::kStarting, kCheckPending};
  if (instance.process == Seen::kYoung)
    return {ServiceVerdict::kStarting, kMinUptime};
  return Serving();
}

ServiceVerdict JudgePorts(const ServiceObservations& service,
                          const InstanceObservation& instance) {
  if (instance.sockets == InstanceObservation::kHidden)
    return ServingWithout(ServiceCause::kPortsHidden);
  if (instance.sockets == InstanceObservation::kUnanswered)
    return {ServiceVerdict::kUnknown, ServiceCause::kHostSilent};
  PortSet closed = PortsWithout(service.ports.required, instance.open);
  if (closed.empty() && instance.replaces &&
      LacksAllOf(service.ports.one_of, instance.open))
    closed = service.ports.one_of;
  if (!closed.empty())
    return AwaitClosedPorts(service, instance, instance.waited, closed);
  return instance.replaces ? AwaitFurtherPorts(service, instance) : Serving();
}

ServiceVerdict JudgeService(const ServiceObservations& service) {
  if (!service.is_wanted) return JudgeJob(service.job);
  ServiceVerdict serving = Serving();
  for (const auto judge : {JudgeRefusals, JudgeInstances, JudgePublishedPorts,
                           JudgePrimary, JudgeBalancers, JudgeTakenPort}) {
    ServiceVerdict verdict = judge(service);
    serving.waived.merge(verdict.waived);
    if (verdict.state == ServiceVerdict::kServing) continue;
    // Only an observation ends a failure. A deployment is a new attempt.
    if (verdict.state == ServiceVerdict::kFailed || service.is_deploying ||
        service.stored_failure == ServiceCause::kNone ||
        (service.retries_port && verdict.cause == ServiceCause::kPortTaken))
      return verdict;
    return {.state = ServiceVerdict::kFailed,
            .cause = service.stored_failure,
            .text = service.stored_text};
  }
  return serving;
}

Succession JudgeSuccession(const ServiceObservations& service,
                           const InstanceObservation& instance,
                           const ServiceVerdict& ports, bool is_current) {
  const SuccessionObservations& succession = service.succession;
  // An added instance withdraws no other, and may be a standby that does not
  // listen. So its health check alone decides, as it does without verification.
  if (instance.health == InstanceObservation::kPassed &&
      !succession.replaces_instances)
    return Succession::kIgnoresPorts;
  if (ports.state == ServiceVerdict::kServing) return Succession::kProceeds;
  // Waiting is of no use if it protects neither an instance nor a rollback.
  const bool gives_up =
      ports.HasExpired() && is_current && !succession.decides_deployment &&
      (succession.is_in_step ||
       (!succession.is_unproven && !succession.has_predecessor));
  return gives_up ? Succession::kProceeds : Succession::kWaits;
}

bool HoldsOldInstances(const ServiceObservations& service) {
  using enum BalancerObservation::State;
  const auto any = [&](BalancerObservation::State state) {
    return !BalancersThatAre(state, service.balancers).empty();
  };
  // An election may need all replicas to be upgraded, so this wait is short.
  const bool awaits_election =
      service.primary >= ServiceObservations::kLost &&
      service.waited[ServiceCause::kNoPrimary] < kTimeForElection;
  const bool awaits_connection =
      !any(kConnected) && (any(kProbing) || any(kCannotConnect));
  return (awaits_election || awaits_connection) &&
         JudgeService(service).state != ServiceVerdict::kServing;
}

absl::string_view CodeOf(ServiceVerdict::State state) {
  constexpr const char* kCodes[] = {"serving", "unknown", "starting", "failed"};
  return kCodes[state];
}

absl::string_view CodeOf(ServiceCause cause) {
  constexpr const char* kCodes[] = {"",
                                    "launching",
                                    "min_uptime",
                                    "check_pending",
                                    "crashing",
                                    "unhealthy",
                                    "host_silent",
                                    "port_awaited",
                                    "no_port",
                                    "port_closed",
                                    "name_unserved",
                                    "route_refused",
                                    "unreachable",
                                    "balancers_silent",
                                    "balancers_loading",
                                    "balancers_probing",
                                    "hook_running",
                                    "port_taken",
                                    "job_unverified",
                                    "job_unconfirmed",
                                    "job_refused",
                                    "no_primary",
                                    "ports_hidden",
                                    "connection_untried"};
  static_assert(std::size(kCodes) ==
                static_cast<size_t>(ServiceCause::kLast) + 1);
  return kCodes[static_cast<size_t>(cause)];
}

}  // namespace quorate::marathon
