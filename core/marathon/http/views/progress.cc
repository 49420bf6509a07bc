#include "core/marathon/http/views/progress.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/instances/summary.h"
#include "core/marathon/engine/rules/agent_coverage.h"
#include "core/marathon/engine/rules/start_order.h"
#include "core/marathon/http/views/deployments.h"
#include "core/marathon/http/views/offers.h"
#include "core/marathon/http/views/tasks.h"
#include "core/marathon/planning/rebalance.h"
#include "core/marathon/planning/rollout.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/names.h"

namespace quorate::marathon {
namespace {

constexpr absl::string_view kResultNames[] = {"succeeded", "failed",
                                              "cancelled"};

// `spec` is null for an app or pod that is being removed.
absl::string_view StatusOf(const Workload& workload, const RunSpec* spec,
                           const Warnings& warnings, io::Instant now) {
  if (spec == nullptr) return "Stopping";
  const bool unsupported =
      !LaunchObstacle(*spec).empty() ||
      (!warnings.obstacle.empty() && !warnings.awaits_role);
  if (spec->instances > 0 && unsupported) return "Unsupported";
  if (workload.suspended) return "Failed";
  if (workload.queue) {
    if (workload.backoff.TimeLeft(now) > io::Duration::zero()) return "Delayed";
    return "Waiting";
  }
  if (workload.agents && workload.agents->open.empty() &&
      workload.agents->closed.empty())
    return "Waiting";
  if (workload.canary && workload.canary->phase == Canary::Phase::kHeld)
    return "Canary";
  if (!workload.deployment_id.empty()) return "Deploying";
  if (spec->instances == 0) return "Suspended";
  if (IsScheduled(*spec) && workload.Wanted() == 0) return "Scheduled";
  const auto runs = [](const auto& each) {
    const Instance& instance = each.second;
    return instance.condition() == Condition::kRunning &&
           instance.suspicion == Suspicion::kNone &&
           !instance.tasks.front().process.is_failing();
  };
  if (workload.Wanted() > 0 &&
      std::ranges::none_of(workload.instances.all(), runs))
    return "Waiting";
  return workload.Wanted() == 0 && !RunsOnEveryAgent(*spec) ? "Completed"
                                                            : "Running";
}

// The image's VOLUMEs whose files the active configuration loses unasked.
std::string UnmountedVolumesOf(const Workload& workload) {
  const RunSpecPtr& spec = workload.active;
  if (!spec || RunsOnce(*spec)) return "";
  if (ImageVolumesOf(*spec) == ImageVolumes::kDiscard) return "";
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.spec->config != spec->config) continue;
    for (const Task& task : instance.tasks) {
      if (!task.unmounted_volumes.empty()) return task.unmounted_volumes;
    }
  }
  return "";
}

// The warnings of the definition and of its image, and one about a spread that
// has decayed.
Warnings WithLiveWarnings(const Workload& workload, Warnings warnings) {
  if (const std::string paths = UnmountedVolumesOf(workload); !paths.empty()) {
    warnings.Add("image-volume",
                 absl::StrCat("The data in the image's VOLUME ", paths,
                              " is lost with each instance; mount a volume "
                              "there, or set the label ",
                              kImageVolumesLabel, "=discard."));
  }
  // The deployment of an app for every agent ends without the full ones.
  if (workload.agents && !workload.agents->open.empty() &&
      workload.deployment_id.empty()) {
    if (const std::string gap = CoverageReason(workload); !gap.empty())
      warnings.Add("uncovered-hosts",
                   absl::StrCat("It has ", gap, "; see ",
                                problems::Advice(problems::Remedy::kExplainApp,
                                                 workload.id),
                                "."));
  }
  const RunSpecPtr& spec = workload.active;
  if (!spec || !workload.deployment_id.empty() || HasLocalData(*spec) ||
      !HasConverged(workload.instances, *spec, Mode::kMaintain)) {
    return warnings;
  }
  const std::string imbalance = DescribeImbalance(workload.instances, *spec);
  if (!imbalance.empty()) {
    warnings.Add("imbalance",
                 absl::StrCat(imbalance, "; ",
                              problems::Advice(problems::Remedy::kRebalance,
                                               workload.id),
                              " spreads them if other agents have room."));
  }
  return warnings;
}

// What the agent last said about the instance that has been starting for the
// longest time, such as the progress of a pull. Empty if there is nothing.
std::string LaunchMessage(const Instances& instances) {
  const Instance* oldest = nullptr;
  const Task* reported = nullptr;
  for (const Instance* instance : instances) {
    if (instance->decommissioned) continue;
    if (oldest != nullptr && oldest->staged_at <= instance->staged_at) continue;
    for (const Task& task : instance->tasks) {
      if (task.condition >= Condition::kRunning || task.message.empty())
        continue;
      oldest = instance;
      reported = &task;
    }
  }
  if (reported == nullptr) return "";
  return absl::StrCat(reported->message, " (on ", oldest->agent->name(), ")");
}

// An instance on a silent host is not known to run, or to be healthy.
void PutKnownCounts(const Instances& instances, answers::AppSummary& out) {
  TaskCounts counts;
  int64_t unchecked = 0;
  for (const Instance* instance : instances) {
    if (instance->suspicion == Suspicion::kNone) {
      counts.Add(*instance);
      for (const Task& task : instance->tasks)
        unchecked += task.process.lacks_check ? 1 : 0;
      continue;
    }
    for (const Task& task : instance->tasks)
      out.add_suspected_task_ids(task.id);
  }
  out.set_staged(counts.staged);
  out.set_running(counts.running);
  out.set_healthy(counts.healthy);
  out.set_unhealthy(counts.unhealthy);
  out.set_unchecked(unchecked);
}

void PutVerdictOn(const Engine& engine, const Workload& workload,
                  answers::AppSummary& out) {
  std::optional<ServiceVerdict> verdict = engine.services().VerdictOn(workload);
  if (!verdict || workload.Wanted() == 0) return;
  if (workload.deployment_id.empty()) verdict->time_left.reset();
  verdict->waived = workload.service_record.waived;
  *out.mutable_verdict() = DescribeVerdict(*verdict);
  out.set_has_worked(!workload.service_record.unproven);
}

// Why queued instances wait, as far as commands give different advice.
const char* QueueCauseOf(const Workload& workload, const Warnings& warnings,
                         io::Instant now) {
  const QueueEntry& queue = *workload.queue;
  if (workload.suspended || !warnings.obstacle.empty() ||
      workload.backoff.TimeLeft(now) > io::Duration::zero() ||
      !queue.offers.last_unused.empty())
    return "other";
  if (!PoliciesOf(*queue.spec).uses_compose_terms) return "no_offers";
  return queue.lack_of_room.empty() ? "no_host" : "other";
}

// Where clients reach `route`, or "". A route with TLS also takes plain HTTP,
// and may have no certificate yet.
std::string AddressOfRoute(const Engine& engine, const std::string& floating_ip,
                           const ServiceRoute& route) {
  const auto first = [](const std::optional<std::string>& list) {
    return list ? list->substr(0, list->find(',')) : "";
  };
  if (route.disabled) return "";
  if (route.hosts)
    return absl::StrCat("http://", first(route.hosts), first(route.paths));
  const int port = route.port.service_port;
  if (route.bind_address)
    return absl::StrCat(*route.bind_address, ":", port,
                        " on the load balancers");
  std::string host = floating_ip;
  if (host.empty() && engine.options().port_beside_balancers != 0)
    host = engine.options().hostname;
  return host.empty() ? absl::StrCat("port ", port, " of the load balancers")
                      : absl::StrCat(host, ":", port);
}

void PutAddresses(const Engine& engine, const std::string& floating_ip,
                  const Workload& workload, const RunSpec& spec,
                  answers::AppSummary& out) {
  const std::set<int> ports = engine.AnsweringPorts(workload);
  if (ports.empty() || !UsesBalancers(spec)) return;
  for (const ServiceRoute& route : RoutesOf(spec)) {
    const std::string address = AddressOfRoute(engine, floating_ip, route);
    if (!address.empty() && ports.contains(route.port.container_port))
      out.add_answers_at(address);
  }
}

void PutDefinitionFacts(const RunSpec& spec, answers::AppSummary& out) {
  out.set_kind(spec.app() ? "app" : "pod");
  out.set_version(FormatTimestamp(spec.version));
  out.set_has_health_checks(HasHealthChecks(spec));
  if (IsScheduled(spec)) out.set_job(wire::JobOfService(spec.id));
  const ResourceSpec resources = InstanceResources(spec);
  out.set_cpus(resources.cpus);
  out.set_mem(resources.mem);
}

// Whether only an evaluation changes the workload's summary. That of any other
// also follows offers, probes and clocks.
bool IsResting(const State& state, const Workload& workload) {
  if (workload.queue || workload.canary) return false;
  return workload.deploying ? !UnstartedDependency(state, workload).empty()
                            : !workload.service_record.unproven;
}

}  // namespace

void WriteSummary(const Engine& engine, const std::string& floating_ip,
                  const Workload& workload, io::Instant now,
                  const WarningsById& warnings, answers::AppSummary& out) {
  const auto found = warnings.find(workload.id);
  const Warnings own = found == warnings.end() ? Warnings() : found->second;
  const RunSpecPtr spec = engine.state().catalog.FindSpec(workload.id);
  const Instances instances = InstancesOf(engine.state(), workload.id);
  const ServiceSummary summary = engine.SummaryOf(workload);

  out.set_id(workload.id);
  out.set_status(std::string(StatusOf(workload, spec.get(), own, now)));
  out.set_instances(summary.wanted);
  if (spec) PutDefinitionFacts(*spec, out);
  PutKnownCounts(instances, out);
  out.set_outdated(summary.outdated.all);
  out.set_deployment_id(workload.deployment_id);
  if (spec && PoliciesOf(*spec).has_time_to_settle)
    out.set_unsettled(summary.unsettled);
  PutVerdictOn(engine, workload, out);
  if (workload.queue) out.set_queue_cause(QueueCauseOf(workload, own, now));
  if (auto canary = CanaryOf(workload))
    *out.mutable_canary() = *std::move(canary);
  if (spec && own.obstacle.empty())
    PutAddresses(engine, floating_ip, workload, *spec, out);
  out.set_moving(std::ranges::count(instances, true, &Instance::evacuating));
  std::string reason = engine.WaitReason(workload);
  for (const std::string& cause : Shortfalls(workload)) {
    absl::StrAppend(&reason, "; ", cause);
  }
  if (const std::string message = LaunchMessage(instances); !message.empty()) {
    absl::StrAppend(&reason, reason.empty() ? "" : "; ",
                    "latest status: ", message);
  }
  const Warnings all = WithLiveWarnings(workload, own);
  out.set_reason(std::move(reason));
  *out.mutable_warnings() = answers::Strings(all.Sentences());
  *out.mutable_codes() = answers::Strings(all.Codes());
  if (spec && spec->instances > 0) out.set_obstacle(own.obstacle);
  if (workload.last_failure) {
    *out.mutable_last_task_failure() = LastFailureOf(workload);
    out.set_failure_host_silent(
        engine.state().agents.IsSilent(workload.last_failure->agent_id));
  }
}

std::vector<const Action*> ActionsToShow(const Engine& engine,
                                         const Deployment& deployment,
                                         std::optional<io::WallTime> since) {
  const std::vector<Step>& steps = deployment.plan->steps;
  std::vector<const Action*> actions;
  // A service of an earlier step may hold the deployment by its closed ports.
  for (size_t i = 0; i <= deployment.step && i < steps.size(); ++i) {
    for (const Action& action : steps[i]) {
      const Workload* workload = engine.state().FindWorkload(action.id);
      if (workload == nullptr || (workload->evaluated_at < since &&
                                  IsResting(engine.state(), *workload)))
        continue;
      if (i == deployment.step ||
          (action.type != Action::Type::kStart &&
           !engine.services().FaultOf(*workload).empty()))
        actions.push_back(&action);
    }
  }
  return actions;
}

answers::DeploymentProgress DescribeProgress(
    const Engine& engine, const std::string& floating_ip,
    const Deployment& deployment, const std::vector<const Action*>& actions,
    io::Instant now, const WarningsById& warnings) {
  const DeploymentPlan& plan = *deployment.plan;
  answers::DeploymentProgress out;
  out.set_id(plan.id);
  out.set_version(FormatTimestamp(plan.change->version));
  out.set_state("running");
  out.set_rollback_of(plan.rollback_of);
  out.set_verify(plan.verify);
  out.set_current_step(deployment.step + 1);
  out.set_total_steps(plan.steps.size());
  for (const Action* action : actions) {
    answers::DeploymentAction& item = *out.add_actions();
    item.set_action(std::string(action->Name()));
    WriteSummary(engine, floating_ip, *engine.state().FindWorkload(action->id),
                 now, warnings, *item.mutable_app());
  }
  return out;
}

answers::Verdict DescribeVerdict(const ServiceVerdict& verdict) {
  answers::Verdict out;
  out.set_state(std::string(CodeOf(verdict.state)));
  out.set_cause(std::string(CodeOf(verdict.cause)));
  out.set_port(verdict.port);
  for (const ServiceCause each : verdict.waived)
    out.add_waived(std::string(CodeOf(each)));
  if (verdict.time_left)
    out.set_seconds_left(
        std::chrono::ceil<std::chrono::seconds>(*verdict.time_left).count());
  return out;
}

answers::DeploymentProgress DescribeOutcome(const DeploymentOutcome& outcome) {
  answers::DeploymentProgress out;
  out.set_id(outcome.id);
  out.set_version(FormatTimestamp(outcome.version));
  out.set_state(std::string(NameOf(outcome.result, kResultNames)));
  out.set_finished_at(FormatTimestamp(outcome.finished_at));
  out.set_reason(outcome.reason);
  *out.mutable_codes() = answers::Strings(outcome.codes);
  out.set_rollback_id(outcome.rollback_id);
  out.set_task_id(outcome.task_id);
  out.set_agent_id(outcome.agent_id);
  return out;
}

}  // namespace quorate::marathon
