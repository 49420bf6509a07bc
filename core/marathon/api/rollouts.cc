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
#include "core/protocol/answers/operations.pb.h"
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

void WriteRebalancing(const Rebalancing& plan, answers::AppMoves& out) {
  out.set_id(plan.id);
  out.set_moving(plan.moving);
  for (const PlannedMove& move : plan.moves) {
    answers::Move& item = *out.add_moves();
    item.set_instance_id(move.instance->id);
    item.set_from(move.instance->agent->hostname);
    item.set_to(move.to->hostname);
  }
  out.set_obstacle(plan.obstacle);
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
  answers::Drain out;
  out.set_framework_id(call.state().framework_id);
  for (const DrainingInstance& each :
       call.operations.evacuations.InstancesOn(call.name)) {
    answers::DrainingInstance& item = *out.add_instances();
    item.set_id(each.instance->id);
    item.set_app_id(each.instance->spec->id);
    item.set_state(std::string(each.state));
    item.set_reason(each.reason);
  }
  return AnswerResponse(out);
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
  answers::RebalancePlan out;
  if (!call.query.Flag("dryRun") && !plans.empty()) {
    if (is_stored)
      out.set_operation(
          IdOf(call.operations.stored.TrackRebalancing(call.id, plans)));
    for (const Rebalancing& plan : plans) {
      for (const PlannedMove& move : plan.moves) {
        call.affected.insert(plan.id);
        call.engine.Move(*move.instance, move.to->id);
      }
    }
  }
  for (const Rebalancing& plan : plans) WriteRebalancing(plan, *out.add_apps());
  return AnswerResponse(out);
}

http::Response DeleteRebalance(const Call& call) {
  const absl::Status valid = CheckRebalancedId(call);
  if (!valid.ok()) return ErrorResponse(valid);
  answers::CancelledMoves out;
  for (const Workload* workload : WorkloadsWithin(call.state(), call.id)) {
    for (const auto& [id, instance] : workload->instances.all()) {
      if (!instance.move_requested) continue;
      call.affected.insert(workload->id);
      call.engine.CancelMove(instance);
      out.add_cancelled(id);
    }
  }
  StoredOperations& operations = call.operations.stored;
  for (const auto& [number, each] : operations.all()) {
    if (each.state() == each.RUNNING && each.kind() == "rebalance" &&
        IsWithin(each.subject(), call.id))
      operations.Cancel(each);
  }
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
