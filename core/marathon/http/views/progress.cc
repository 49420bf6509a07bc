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
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/instances/summary.h"
#include "core/marathon/engine/rules/agent_coverage.h"
#include "core/marathon/http/views/deployments.h"
#include "core/marathon/http/views/offers.h"
#include "core/marathon/http/views/tasks.h"
#include "core/marathon/planning/rebalance.h"
#include "core/marathon/planning/rollout.h"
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
void PutKnownCounts(const Instances& instances, ObjectWriter& out) {
  TaskCounts counts;
  std::vector<std::string> silent;
  int64_t unchecked = 0;
  for (const Instance* instance : instances) {
    if (instance->suspicion == Suspicion::kNone) {
      counts.Add(*instance);
      for (const Task& task : instance->tasks)
        unchecked += task.process.lacks_check ? 1 : 0;
      continue;
    }
    for (const Task& task : instance->tasks) silent.push_back(task.id);
  }
  out.Put("staged", counts.staged).Put("running", counts.running);
  out.Put("healthy", counts.healthy).Put("unhealthy", counts.unhealthy);
  if (unchecked > 0) out.Put("unchecked", unchecked);
  out.PutIfSet("suspectedTaskIds", silent);
}

void PutVerdictOn(const Engine& engine, const Workload& workload,
                  ObjectWriter& out) {
  std::optional<ServiceVerdict> verdict = engine.services().VerdictOn(workload);
  if (!verdict || workload.Wanted() == 0) return;
  if (workload.deployment_id.empty()) verdict->time_left.reset();
  verdict->waived = workload.service_record.waived;
  PutVerdict(*verdict, out);
  out.Put("hasWorked", !workload.service_record.unproven);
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
                  ObjectWriter& out) {
  const std::set<int> ports = engine.AnsweringPorts(workload);
  if (ports.empty() || !UsesBalancers(spec)) return;
  std::vector<std::string> addresses;
  for (const ServiceRoute& route : RoutesOf(spec)) {
    const std::string address = AddressOfRoute(engine, floating_ip, route);
    if (!address.empty() && ports.contains(route.port.container_port))
      addresses.push_back(address);
  }
  out.PutIfSet("answersAt", addresses);
}

}  // namespace

void WriteSummary(const Engine& engine, const std::string& floating_ip,
                  const Workload& workload, io::Instant now, ObjectWriter& out,
                  const WarningsById& warnings) {
  const auto found = warnings.find(workload.id);
  const Warnings own = found == warnings.end() ? Warnings() : found->second;
  const RunSpecPtr spec = engine.state().catalog.FindSpec(workload.id);
  const Instances instances = InstancesOf(engine.state(), workload.id);
  const ServiceSummary summary = engine.SummaryOf(workload);

  out.Put("id", workload.id)
      .Put("status", StatusOf(workload, spec.get(), own, now));
  out.Put("instances", summary.wanted);
  if (spec) {
    out.Put("kind", spec->app() ? "app" : "pod").Put("version", spec->version);
    out.Put("hasHealthChecks", HasHealthChecks(*spec));
    if (IsScheduled(*spec)) out.Put("job", wire::JobOfService(spec->id));
    const ResourceSpec resources = InstanceResources(*spec);
    out.Put("cpus", resources.cpus).Put("mem", resources.mem);
  }
  PutKnownCounts(instances, out);
  out.Put("outdated", summary.outdated.all);
  out.PutIfSet("deploymentId", workload.deployment_id);
  if (spec && PoliciesOf(*spec).has_time_to_settle) {
    out.Put("unsettled", summary.unsettled);
  }
  PutVerdictOn(engine, workload, out);
  if (workload.queue) out.Put("queueCause", QueueCauseOf(workload, own, now));
  PutCanary(workload, out);
  if (spec && own.obstacle.empty())
    PutAddresses(engine, floating_ip, workload, *spec, out);
  if (const auto moving =
          std::ranges::count(instances, true, &Instance::evacuating)) {
    out.Put("moving", moving);
  }
  std::string reason = engine.WaitReason(workload);
  for (const std::string& cause : Shortfalls(workload)) {
    absl::StrAppend(&reason, "; ", cause);
  }
  if (const std::string message = LaunchMessage(instances); !message.empty()) {
    absl::StrAppend(&reason, reason.empty() ? "" : "; ",
                    "latest status: ", message);
  }
  const Warnings all = WithLiveWarnings(workload, own);
  out.PutIfSet("reason", reason).PutIfSet("warnings", all.Sentences());
  out.PutIfSet("codes", all.Codes());
  if (spec && spec->instances > 0) out.PutIfSet("obstacle", own.obstacle);
  PutLastTaskFailure(workload, out);
  if (workload.last_failure &&
      engine.state().agents.IsSilent(workload.last_failure->agent_id))
    out.Put("failureHostSilent", true);
}

void WriteProgress(const Engine& engine, const std::string& floating_ip,
                   const Deployment& deployment, io::Instant now,
                   ObjectWriter& out, const WarningsById& warnings) {
  const DeploymentPlan& plan = *deployment.plan;
  out.Put("id", plan.id).Put("version", plan.change->version);
  out.Put("state", "running").PutIfSet("rollbackOf", plan.rollback_of);
  if (plan.verify) out.Put("verify", true);
  out.Put("currentStep", deployment.step + 1);
  out.Put("totalSteps", plan.steps.size());
  std::vector<std::pair<const Action*, const Workload*>> actions;
  // A service of an earlier step may hold the deployment by its closed ports.
  for (size_t i = 0; i <= deployment.step && i < plan.steps.size(); ++i) {
    for (const Action& action : plan.steps[i]) {
      const Workload* workload = engine.state().FindWorkload(action.id);
      if (workload != nullptr &&
          (i == deployment.step ||
           (action.type != Action::Type::kStart &&
            !engine.services().FaultOf(*workload).empty())))
        actions.emplace_back(&action, workload);
    }
  }
  out.PutEach("actions", actions, [&](const auto& action, ObjectWriter& item) {
    item.Put("action", action.first->Name());
    WriteSummary(engine, floating_ip, *action.second, now, item, warnings);
  });
}

void PutVerdict(const ServiceVerdict& verdict, ObjectWriter& out) {
  ObjectWriter item = out.Object("verdict");
  item.Put("state", CodeOf(verdict.state));
  item.PutIfSet("cause", std::string(CodeOf(verdict.cause)));
  if (verdict.port != 0) item.Put("port", verdict.port);
  std::vector<std::string> waived;
  for (const ServiceCause each : verdict.waived)
    waived.emplace_back(CodeOf(each));
  item.PutIfSet("waived", waived);
  if (verdict.time_left)
    item.Put(
        "secondsLeft",
        std::chrono::ceil<std::chrono::seconds>(*verdict.time_left).count());
}

void WriteOutcome(const DeploymentOutcome& outcome, ObjectWriter& out) {
  out.Put("id", outcome.id).Put("version", outcome.version);
  out.Put("state", NameOf(outcome.result, kResultNames));
  out.Put("finishedAt", outcome.finished_at);
  out.PutIfSet("reason", outcome.reason).PutIfSet("codes", outcome.codes);
  out.PutIfSet("rollbackId", outcome.rollback_id);
  out.PutIfSet("taskId", outcome.task_id).PutIfSet("agentId", outcome.agent_id);
}

}  // namespace quorate::marathon
