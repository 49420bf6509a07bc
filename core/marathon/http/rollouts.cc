// Promotions, and the moves of instances for a drain or a rebalancing.

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/json/field.h"
#include "core/marathon/placement/rebalance.h"
#include "core/marathon/planner/rollout.h"
#include "core/marathon/spec/id.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/named_mounts.h"
#include "core/resources/amount.h"

namespace quorate::marathon::handlers {
namespace {

using InstanceList = std::vector<const Instance*>;

InstanceList InstancesOnAgent(const Call& call) {
  InstanceList found;
  for (const auto& [id, workload] : call.state().workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      // The agent itself stops an app that runs on every agent, at the end.
      if (instance.agent->id == call.name && !RunsOnEveryAgent(*instance.spec))
        found.push_back(&instance);
    }
  }
  return found;
}

int MinimumOf(const Workload& workload) {
  return workload.active ? CapacityOf(*workload.active).minimum_healthy : 0;
}

// The available instances that neither a drain of the agent of `instance` nor
// another drain is about to stop.
int64_t AvailableElsewhere(const Workload& workload, const Instance& instance) {
  return std::ranges::count_if(workload.instances.all(), [&](const auto& each) {
    const Instance& other = each.second;
    return other.agent->id != instance.agent->id && !other.move_requested &&
           other.availability() == Availability::kAvailable;
  });
}

// "resident" lets the drain stop the instance. It is marked first, so that two
// drains do not count on each other's instances.
absl::string_view ResidentDrainStateOf(const State& state,
                                       const Instance& instance) {
  const Workload& workload = *state.FindWorkload(instance.spec->id);
  if (MinimumOf(workload) == 0 || instance.unreachable_since) return "resident";
  if (AvailableElsewhere(workload, instance) < MinimumOf(workload))
    return "needed";
  return instance.move_requested ? "resident" : "staying";
}

std::string WhyNeeded(const State& state, const Instance& instance) {
  const Workload& workload = *state.FindWorkload(instance.spec->id);
  return absl::StrCat(
      "it cannot leave its volume, and minimumHealthCapacity needs ",
      MinimumOf(workload), " available on other agents, which have ",
      AvailableElsewhere(workload, instance), "; --now stops it anyway");
}

absl::string_view DrainStateOf(const State& state, const Instance& instance) {
  const Availability availability = instance.availability();
  if (availability == Availability::kStopping) return "stopping";
  if (RunsOnce(*instance.spec)) return "finishing";
  if (HasLocalData(*instance.spec))
    return ResidentDrainStateOf(state, instance);
  if (availability == Availability::kFailing ||
      availability == Availability::kInactive) {
    return "failing";
  }
  return instance.move_requested ? "moving" : "staying";
}

Destination ReadDestination(const Field& field) {
  Destination destination;
  Agent& agent = destination.agent;
  if (!field.IsObject()) return destination;
  field["id"].Required().Read(agent.id);
  field["hostname"].Required().Read(agent.hostname);
  field["region"].Read(agent.region);
  field["zone"].Read(agent.zone);
  field["cpus"].Required().Read(destination.free_cpus);
  field["mem"].Required().Read(destination.free_mem);
  for (const auto& [name, value] : field["attributes"].Members()) {
    if (value.value().is_number()) {
      agent.attributes[name] = ScalarToText(value.value().AsDouble());
    } else {
      value.Read(agent.attributes[name]);
    }
  }
  return destination;
}

// NotFound unless the path names an app, a pod or a group.
absl::StatusOr<std::vector<const Workload*>> WorkloadsWithin(const Call& call) {
  std::vector<const Workload*> found;
  const auto& all = call.state().workloads;
  for (auto it = all.lower_bound(call.id);
       it != all.end() && it->first.starts_with(call.id); ++it) {
    if (IsWithin(it->first, call.id) && it->second.active)
      found.push_back(&it->second);
  }
  if (!found.empty() || call.catalog().FindGroup(call.id) != nullptr)
    return found;
  return absl::NotFoundError(
      absl::StrCat("There is no app, pod or group '", call.id, "'"));
}

struct Rebalancing {
  std::string id;
  int64_t moving = 0;  // The moves that were under way before the request.
  std::vector<PlannedMove> moves;
  std::string obstacle;  // Why an uneven spread stays as it is.
};

Rebalancing PlanFor(const Workload& workload,
                    std::vector<Destination>& destinations) {
  const InstanceSet& instances = workload.instances;
  const RunSpec& spec = *workload.active;
  Rebalancing plan{.id = workload.id};
  plan.moving = std::ranges::count_if(instances.all(), [](const auto& entry) {
    return entry.second.move_requested && entry.second.evacuating;
  });
  if (plan.moving > 0 || !IsReplicated(spec)) return plan;
  absl::string_view cause =
      "no other active agent has room and satisfies its constraints";
  if (HasLocalData(spec)) {
    cause = HasPersistentVolumes(spec)
                ? "instances with persistent volumes cannot move"
                : "its instances stay with their named volumes";
  } else if (!workload.deployment_id.empty()) {
    cause = "it is being deployed; try again afterwards";
  } else if (!HasConverged(instances, spec, Mode::kMaintain)) {
    cause = "not all of its instances are available; try again when they are";
  } else {
    plan.moves = PlanRebalance(instances, spec, destinations);
  }
  const std::string imbalance = DescribeImbalance(instances, spec);
  if (plan.moves.empty() && !imbalance.empty()) {
    plan.obstacle = absl::StrCat(imbalance, ", but ", cause);
  }
  return plan;
}

void WriteRebalancing(const Rebalancing& plan, ObjectWriter& out) {
  out.Put("id", plan.id).Put("moving", plan.moving);
  out.PutEach("moves", plan.moves,
              [](const PlannedMove& move, ObjectWriter& item) {
                item.Put("instanceId", move.instance->id);
                item.Put("from", move.instance->agent->hostname)
                    .Put("to", move.to->hostname);
              });
  out.PutIfSet("obstacle", plan.obstacle);
}

}  // namespace

http::Response Promote(const Call& call) {
  const absl::Status status =
      call.engine.Promote(call.id, call.query.Flag("force"));
  if (!status.ok()) return ErrorResponse(status);
  const State& state = call.state();
  const DeploymentPlan& plan =
      *state.deployments.at(state.FindWorkload(call.id)->deployment_id).plan;
  http::Response response =
      DeploymentResult({.deployment_id = plan.id, .change = plan.change});
  response.headers.Set("Marathon-Deployment-Id", plan.id);
  return response;
}

http::Response GetDrain(const Call& call) {
  std::map<std::string, std::string> reasons;  // By app or pod.
  const auto write = [&](const Instance* instance, ObjectWriter& out) {
    const std::string& id = instance->spec->id;
    const auto [reason, added] = reasons.try_emplace(id);
    if (added)
      reason->second = call.engine.WaitReason(*call.state().FindWorkload(id));
    out.Put("id", instance->id).Put("appId", id);
    const absl::string_view state = DrainStateOf(call.state(), *instance);
    out.Put("state", state);
    out.PutIfSet("reason", state == "needed"
                               ? WhyNeeded(call.state(), *instance)
                               : reason->second);
  };
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("frameworkId", call.state().framework_id);
    out.PutEach("instances", InstancesOnAgent(call), write);
  });
}

http::Response PutDrain(const Call& call) {
  for (const Instance* instance : InstancesOnAgent(call)) {
    call.affected.insert(instance->spec->id);
    if (HasLocalData(*instance->spec) &&
        DrainStateOf(call.state(), *instance) != "staying") {
      continue;
    }
    call.engine.Move(*instance);
  }
  return GetDrain(call);
}

http::Response DeleteDrain(const Call& call) {
  for (const Instance* instance : InstancesOnAgent(call)) {
    call.affected.insert(instance->spec->id);
    call.engine.CancelMove(*instance);
  }
  return GetDrain(call);
}

http::Response PostRebalance(const Call& call) {
  Problems problems;
  std::vector<Destination> destinations =
      Field(call.body, problems)["agents"].Required().ReadEach(ReadDestination);
  if (!problems.empty()) return ErrorResponse(problems.ToStatus());
  const auto workloads = WorkloadsWithin(call);
  if (!workloads.ok()) return ErrorResponse(workloads.status());
  std::vector<Rebalancing> plans;
  for (const Workload* workload : *workloads) {
    Rebalancing plan = PlanFor(*workload, destinations);
    if (plan.moving == 0 && plan.moves.empty() && plan.obstacle.empty())
      continue;
    plans.push_back(std::move(plan));
    if (call.query.Flag("dryRun")) continue;
    for (const PlannedMove& move : plans.back().moves) {
      call.affected.insert(workload->id);
      call.engine.Move(*move.instance, move.to->id);
    }
  }
  return ObjectResponse(
      [&](ObjectWriter& out) { out.PutEach("apps", plans, WriteRebalancing); });
}

http::Response DeleteRebalance(const Call& call) {
  const auto workloads = WorkloadsWithin(call);
  if (!workloads.ok()) return ErrorResponse(workloads.status());
  std::vector<std::string> cancelled;
  for (const Workload* workload : *workloads) {
    for (const auto& [id, instance] : workload->instances.all()) {
      if (!instance.move_requested) continue;
      call.affected.insert(workload->id);
      call.engine.CancelMove(instance);
      cancelled.push_back(id);
    }
  }
  return ObjectResponse(
      [&](ObjectWriter& out) { out.Put("cancelled", cancelled); });
}

}  // namespace quorate::marathon::handlers
