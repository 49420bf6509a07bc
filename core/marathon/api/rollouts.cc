// Promotions, and the moves of instances for a drain or a rebalancing.

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/field.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/operations/evacuations.h"
#include "core/marathon/operations/operations.h"
#include "core/marathon/operations/parts.h"
#include "core/resources/amount.h"

namespace quorate::marathon::handlers {
namespace {

http::Response SetDraining(const Call& call, bool draining) {
  Evacuations& evacuations = call.operations.evacuations;
  for (const DrainingInstance& each : evacuations.InstancesOn(call.name))
    call.affected.insert(each.instance->spec->id);
  evacuations.SetDraining(call.name, draining);
  return GetDrain(call);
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

absl::Status CheckRebalancedId(const Call& call) {
  if (call.catalog().FindGroup(call.id) != nullptr ||
      !WorkloadsWithin(call.state(), call.id).empty())
    return absl::OkStatus();
  return absl::NotFoundError(
      absl::StrCat("There is no app, pod or group '", call.id, "'"));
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
  const auto write = [](const DrainingInstance& each, ObjectWriter& out) {
    out.Put("id", each.instance->id).Put("appId", each.instance->spec->id);
    out.Put("state", each.state).PutIfSet("reason", each.reason);
  };
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("frameworkId", call.state().framework_id);
    out.PutEach("instances", call.operations.evacuations.InstancesOn(call.name),
                write);
  });
}

http::Response PutDrain(const Call& call) { return SetDraining(call, true); }

http::Response DeleteDrain(const Call& call) {
  return SetDraining(call, false);
}

http::Response PostRebalance(const Call& call) {
  Problems problems;
  const Field body(call.body, problems);
  // A client that names the agents also judges the result.
  const bool is_stored = call.body.is_object() && call.body.members().empty();
  if (is_stored && !call.state().agents.detailed())
    body["agents"].Fail(
        "is required until the master has listed them to Marathon");
  std::vector<Destination> destinations =
      is_stored ? DestinationsOf(call.state().agents)
                : body["agents"].Required().ReadEach(ReadDestination);
  const absl::Status valid =
      problems.empty() ? CheckRebalancedId(call) : problems.ToStatus();
  if (!valid.ok()) return ErrorResponse(valid);
  const std::vector<Rebalancing> plans =
      PlanRebalancing(call.state(), call.id, destinations);
  std::string operation;
  if (!call.query.Flag("dryRun") && !plans.empty()) {
    if (is_stored)
      operation = IdOf(call.operations.stored.TrackRebalancing(call.id, plans));
    for (const Rebalancing& plan : plans) {
      for (const PlannedMove& move : plan.moves) {
        call.affected.insert(plan.id);
        call.engine.Move(*move.instance, move.to->id);
      }
    }
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("apps", plans, WriteRebalancing)
        .PutIfSet("operation", operation);
  });
}

http::Response DeleteRebalance(const Call& call) {
  const absl::Status valid = CheckRebalancedId(call);
  if (!valid.ok()) return ErrorResponse(valid);
  std::vector<std::string> cancelled;
  for (const Workload* workload : WorkloadsWithin(call.state(), call.id)) {
    for (const auto& [id, instance] : workload->instances.all()) {
      if (!instance.move_requested) continue;
      call.affected.insert(workload->id);
      call.engine.CancelMove(instance);
      cancelled.push_back(id);
    }
  }
  StoredOperations& operations = call.operations.stored;
  for (const auto& [number, each] : operations.all()) {
    if (each.state() == each.RUNNING && each.kind() == "rebalance" &&
        IsWithin(each.subject(), call.id))
      operations.Cancel(each);
  }
  return ObjectResponse(
      [&](ObjectWriter& out) { out.Put("cancelled", cancelled); });
}

}  // namespace quorate::marathon::handlers
