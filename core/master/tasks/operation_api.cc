#include "core/master/tasks/operation_api.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/master/routing/calls.h"
#include "core/master/routing/replies.h"
#include "core/master/tasks/operations.h"
#include "core/master/tasks/reconciliation.h"
#include "core/resources/operations.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {
namespace {

using MasterCall = mesos::v1::master::Call;
using Info = Operations::Info;
using SchedulerCall = mesos::v1::scheduler::Call;

constexpr struct {
  MasterCall::Type type;
  const char* path;  // Of the classic endpoint; null if there is none.
  const char* help;
} kCalls[] = {
    {MasterCall::RESERVE_RESOURCES, "/reserve",
     "Reserves resources of an agent for a role."},
    {MasterCall::UNRESERVE_RESOURCES, "/unreserve",
     "Removes a dynamic reservation from an agent."},
    {MasterCall::CREATE_VOLUMES, "/create-volumes",
     "Creates persistent volumes on reserved disk."},
    {MasterCall::DESTROY_VOLUMES, "/destroy-volumes",
     "Destroys persistent volumes and deletes their data."},
    {MasterCall::GROW_VOLUME, nullptr,
     "Adds reserved disk to a persistent volume."},
    {MasterCall::SHRINK_VOLUME, nullptr,
     "Takes disk from a persistent volume."},
};

// Returns the agent's id; nothing if the call lacks its body or the id.
template <typename Body>
std::optional<std::string> AgentOf(const Body& body) {
  if (!body.has_agent_id()) return std::nullopt;
  return body.agent_id().value();
}

// Fills `info`, and returns as AgentOf.
std::optional<std::string> ToOperation(const MasterCall& call, Info& info) {
  switch (call.type()) {
    case MasterCall::RESERVE_RESOURCES:
      info.set_type(Info::RESERVE);
      *info.mutable_reserve()->mutable_source() =
          call.reserve_resources().source();
      *info.mutable_reserve()->mutable_resources() =
          call.reserve_resources().resources();
      return AgentOf(call.reserve_resources());
    case MasterCall::UNRESERVE_RESOURCES:
      info.set_type(Info::UNRESERVE);
      *info.mutable_unreserve()->mutable_resources() =
          call.unreserve_resources().resources();
      return AgentOf(call.unreserve_resources());
    case MasterCall::CREATE_VOLUMES:
      info.set_type(Info::CREATE);
      *info.mutable_create()->mutable_volumes() =
          call.create_volumes().volumes();
      return AgentOf(call.create_volumes());
    case MasterCall::DESTROY_VOLUMES:
      info.set_type(Info::DESTROY);
      *info.mutable_destroy()->mutable_volumes() =
          call.destroy_volumes().volumes();
      return AgentOf(call.destroy_volumes());
    case MasterCall::GROW_VOLUME:
      info.set_type(Info::GROW_VOLUME);
      *info.mutable_grow_volume()->mutable_volume() =
          call.grow_volume().volume();
      *info.mutable_grow_volume()->mutable_addition() =
          call.grow_volume().addition();
      return AgentOf(call.grow_volume());
    case MasterCall::SHRINK_VOLUME:
      info.set_type(Info::SHRINK_VOLUME);
      *info.mutable_shrink_volume()->mutable_volume() =
          call.shrink_volume().volume();
      *info.mutable_shrink_volume()->mutable_subtract() =
          call.shrink_volume().subtract();
      return AgentOf(call.shrink_volume());
    default:
      return std::nullopt;
  }
}

void Apply(Operations& operations, const http::Request& request,
           const MasterCall& call, http::Responder responder) {
  auto done = ReplyWithOutcome(std::move(responder), 202);
  Info info;
  const std::optional<std::string> agent_id = ToOperation(call, info);
  if (!agent_id) {
    return done(absl::InvalidArgumentError(
        absl::StrCat("Failed to validate master::Call: Expecting '",
                     absl::AsciiStrToLower(MasterCall::Type_Name(call.type())),
                     ".agent_id' to be present")));
  }
  operations.ApplyForOperator(*agent_id, info, request.principal.value_or(""),
                              std::move(done));
}

bool IsVisible(const Cluster& cluster, const auth::ViewFilter& filter,
               const mesos::v1::Operation& operation) {
  if (filter.all()) return true;
  const Framework* framework =
      cluster.FindFramework(operation.framework_id().value());
  if (framework != nullptr && !filter.Framework(framework->info)) return false;
  const absl::StatusOr<Conversion> conversion = ConversionOf(operation.info());
  if (!conversion.ok()) return false;
  return (conversion->consumed + conversion->converted)
      .Select([&](const auto& resource) { return !filter.Resource(resource); })
      .empty();
}

mesos::v1::master::Response GetOperations(const Cluster& cluster,
                                          const auth::ViewFilter& filter) {
  mesos::v1::master::Response reply;
  reply.set_type(mesos::v1::master::Response::GET_OPERATIONS);
  auto& list = *reply.mutable_get_operations();
  for (const auto& [id, agent] : cluster.agents()) {
    for (const auto& [uuid, operation] : agent->operations) {
      if (IsVisible(cluster, filter, operation)) {
        *list.add_operations() = operation;
      }
    }
  }
  return reply;
}

void Reconcile(Context& context, Operations& operations, Framework& framework,
               const SchedulerCall::ReconcileOperations& call) {
  if (call.operations().empty()) return operations.ReconcileAll(framework);
  SchedulerCall::ReconcileOperations unknown;
  for (const auto& asked : call.operations()) {
    if (!operations.Reconcile(framework, asked.operation_id().value())) {
      *unknown.add_operations() = asked;
    }
  }
  ReconcileOperations(context, framework, unknown);
}

}  // namespace

void AddOperationApi(Dispatch& dispatch, Context& context,
                     Operations& operations) {
  const auto apply = [&operations](const http::Request& request,
                                   const MasterCall& call, api::MediaType,
                                   http::Responder responder) {
    Apply(operations, request, call, std::move(responder));
  };
  for (const auto& [type, path, help] : kCalls) {
    dispatch.AddOperatorCall(type, help, apply);
    if (path != nullptr) AddClassicRoute(dispatch, path, help, apply);
  }
  dispatch.AddOperatorCall(
      MasterCall::GET_OPERATIONS,
      "Lists the operations that are pending or not yet acknowledged.",
      [&context](const http::Request& request, const MasterCall&,
                 api::MediaType accept, http::Responder responder) {
        responder.Send(EncodeReply(
            accept, GetOperations(context.cluster, auth::ViewFilter(request))));
      });
  dispatch.AddSchedulerCall(
      SchedulerCall::ACKNOWLEDGE_OPERATION_STATUS,
      [&operations](Framework& framework, SchedulerCall& call) {
        operations.Acknowledge(framework, call.acknowledge_operation_status());
      });
  dispatch.AddSchedulerCall(
      SchedulerCall::RECONCILE_OPERATIONS,
      [&context, &operations](Framework& framework, SchedulerCall& call) {
        Reconcile(context, operations, framework, call.reconcile_operations());
      });
}

}  // namespace quorate::master
