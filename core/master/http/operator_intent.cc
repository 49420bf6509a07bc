#include "core/master/http/operator_intent.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/master/auth/resource_needs.h"
#include "core/master/http/operator_routes.h"
#include "core/master/routing/classic_calls.h"
#include "core/master/state/cluster.h"
#include "core/protocol/api/json.h"

namespace quorate::master {
namespace {

using auth::Action;
using auth::Intent;
using mesos::v1::master::Call;
using Operation = mesos::v1::Offer::Operation;

// The audit log would cut a larger call anyway.
constexpr size_t kMaxAuditedCallBytes = auth::AuditLog::kMaxChangeFieldBytes;

// Returns the agent, or null if the call is no operation on resources.
const mesos::v1::AgentID* ToOperation(const Call& call, Operation* out) {
  switch (call.type()) {
    case Call::RESERVE_RESOURCES:
      out->set_type(Operation::RESERVE);
      *out->mutable_reserve()->mutable_source() =
          call.reserve_resources().source();
      *out->mutable_reserve()->mutable_resources() =
          call.reserve_resources().resources();
      return &call.reserve_resources().agent_id();
    case Call::UNRESERVE_RESOURCES:
      out->set_type(Operation::UNRESERVE);
      *out->mutable_unreserve()->mutable_resources() =
          call.unreserve_resources().resources();
      return &call.unreserve_resources().agent_id();
    case Call::CREATE_VOLUMES:
      out->set_type(Operation::CREATE);
      *out->mutable_create()->mutable_volumes() =
          call.create_volumes().volumes();
      return &call.create_volumes().agent_id();
    case Call::DESTROY_VOLUMES:
      out->set_type(Operation::DESTROY);
      *out->mutable_destroy()->mutable_volumes() =
          call.destroy_volumes().volumes();
      return &call.destroy_volumes().agent_id();
    case Call::GROW_VOLUME:
      out->set_type(Operation::GROW_VOLUME);
      *out->mutable_grow_volume()->mutable_volume() =
          call.grow_volume().volume();
      return &call.grow_volume().agent_id();
    case Call::SHRINK_VOLUME:
      out->set_type(Operation::SHRINK_VOLUME);
      *out->mutable_shrink_volume()->mutable_volume() =
          call.shrink_volume().volume();
      return &call.shrink_volume().agent_id();
    default:
      return nullptr;
  }
}

std::vector<std::string> RolesOf(const Call& call) {
  std::vector<std::string> roles;
  if (call.type() == Call::UPDATE_WEIGHTS) {
    for (const auto& weight : call.update_weights().weight_infos()) {
      roles.push_back(weight.role());
    }
  } else if (call.type() == Call::UPDATE_QUOTA) {
    for (const auto& quota : call.update_quota().quota_configs()) {
      roles.push_back(quota.role());
    }
  } else if (call.type() == Call::SET_QUOTA) {
    roles.push_back(call.set_quota().quota_request().role());
  } else if (call.type() == Call::REMOVE_QUOTA) {
    roles.push_back(call.remove_quota().role());
  }
  return roles;
}

template <typename Machines>
std::string MachineNames(const Machines& machines) {
  return absl::StrJoin(machines, " ", [](std::string* out, const auto& id) {
    out->append(id.has_hostname() ? id.hostname() : id.ip());
  });
}

// For the audit log.
std::string ObjectOf(const Call& call) {
  switch (call.type()) {
    case Call::DRAIN_AGENT:
      return call.drain_agent().agent_id().value();
    case Call::DEACTIVATE_AGENT:
      return call.deactivate_agent().agent_id().value();
    case Call::REACTIVATE_AGENT:
      return call.reactivate_agent().agent_id().value();
    case Call::MARK_AGENT_GONE:
      return call.mark_agent_gone().agent_id().value();
    case Call::START_MAINTENANCE:
      return MachineNames(call.start_maintenance().machines());
    case Call::STOP_MAINTENANCE:
      return MachineNames(call.stop_maintenance().machines());
    case Call::UPDATE_MAINTENANCE_SCHEDULE:
      return absl::StrJoin(
          call.update_maintenance_schedule().schedule().windows(), " ",
          [](std::string* out, const auto& window) {
            out->append(MachineNames(window.machine_ids()));
          });
    case Call::TEARDOWN:
      return call.teardown().framework_id().value();
    default:
      return absl::StrJoin(RolesOf(call), " ");
  }
}

auth::Needs NeedsOf(Action action, const Call& call, const Cluster& cluster) {
  auth::Needs needs;
  for (std::string& role : RolesOf(call)) {
    needs.push_back({action, std::move(role)});
  }
  if (!needs.empty()) return needs;
  if (call.type() == Call::GET_METRICS) return {{action, "/metrics/snapshot"}};
  if (call.type() == Call::TEARDOWN) {
    const Framework* framework =
        cluster.FindFramework(call.teardown().framework_id().value());
    // The handler refuses it, or passes it on to the leader.
    if (framework == nullptr) return {};
    const std::string& owner = framework->info.principal();
    if (!owner.empty()) return {{action, owner}};
  }
  if (call.type() == Call::DRAIN_AGENT && call.drain_agent().mark_gone()) {
    return {{action}, {Action::kMarkAgentGone}};
  }
  return {{action}};
}

}  // namespace

Intent IntentOf(const CallRule& rule, const Call& call,
                const Cluster& cluster) {
  Intent intent;
  Operation operation;
  if (const mesos::v1::AgentID* agent = ToOperation(call, &operation)) {
    const Agent* known = cluster.FindAgent(agent->value());
    intent = IntentOf(operation, known);
    intent.object = absl::StrCat(agent->value(), " ", intent.object);
    // Only the leader knows the creator of a volume, and it refuses an unknown
    // agent.
    if (known == nullptr && call.type() == Call::DESTROY_VOLUMES) {
      intent.needs.clear();
    }
  } else {
    intent.object = ObjectOf(call);
    if (rule.action) intent.needs = NeedsOf(*rule.action, call, cluster);
  }
  intent.action = Call::Type_Name(call.type());
  intent.changes = rule.changes;
  if (rule.changes && call.ByteSizeLong() <= kMaxAuditedCallBytes) {
    intent.details["call"] = api::MessageToJson(call);
  }
  return intent;
}

absl::StatusOr<Call> CallOf(Call::Type type, const http::Request& request) {
  switch (type) {
    case Call::TEARDOWN:
    case Call::UPDATE_WEIGHTS:
    case Call::SET_QUOTA:
    case Call::REMOVE_QUOTA:
      return OperatorRouteCall(type, request);
    case Call::RESERVE_RESOURCES:
    case Call::UNRESERVE_RESOURCES:
    case Call::CREATE_VOLUMES:
    case Call::DESTROY_VOLUMES:
    case Call::UPDATE_MAINTENANCE_SCHEDULE:
    case Call::START_MAINTENANCE:
    case Call::STOP_MAINTENANCE:
      return ClassicCall(request);
    default:
      Call call;
      call.set_type(type);
      return call;
  }
}

}  // namespace quorate::master
