#include "core/master/agents/reservation_limits.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/agents/registration_request.h"
#include "core/security/auth/security.h"

namespace quorate::master {
namespace {

using ReservationLimit = registry::Registry::ReservationLimit;
// Thousandths by role and resource. Ranges and sets, which no quota counts,
// have an entry of 0.
using ReservedAmounts = std::map<std::pair<std::string, std::string>, int64_t>;

// A refined reservation also counts for the roles that it can return to.
ReservedAmounts AmountsOf(const Resources& total) {
  google::protobuf::RepeatedPtrField<mesos::v1::Resource> resources;
  total.ToProto(&resources);
  ReservedAmounts amounts;
  for (const mesos::v1::Resource& resource : resources) {
    for (const auto& reservation : resource.reservations()) {
      amounts[{reservation.role(), resource.name()}] +=
          std::llround(resource.scalar().value() * 1000);
    }
  }
  return amounts;
}

ReservedAmounts AmountsOf(const ReservationLimit& limit) {
  ReservedAmounts amounts;
  for (const registry::Registry::Quota& role : limit.roles()) {
    for (const auto& each : role.limits())
      amounts[{role.role(), each.resource()}] = each.thousandths();
  }
  return amounts;
}

void RaiseTo(const ReservedAmounts& other, ReservedAmounts& amounts) {
  for (const auto& [key, amount] : other)
    amounts[key] = std::max(amounts[key], amount);
}

bool IsInRegistry(const registry::RegistryState& state, const std::string& id) {
  return state.admitted().contains(id) || state.unreachable().contains(id);
}

// Null if the agent has none from this generation.
const ReservationLimit* CurrentLimit(const Context& context,
                                     const std::string& id) {
  const auto& limits = context.registry->state().reservation_limits();
  const auto found = limits.find(id);
  return found != limits.end() &&
                 found->second.generation() == context.term.generation()
             ? &found->second
             : nullptr;
}

bool LimitsApply(const Context& context, const std::string& principal) {
  if (context.security == nullptr || principal.empty()) return false;
  const auto& acls = context.security->settings().acls();
  return acls != nullptr &&
         !acls->AllowsEverything(auth::Action::kReserveResources, principal);
}

// Reservations outlast an agent's id, so the limits of the host's earlier ids
// count too.
ReservedAmounts GivenTo(Context& context, const std::string& principal,
                        const std::string& hostname,
                        const std::string& claimed_id) {
  const registry::RegistryState& state = context.registry->state();
  ReservedAmounts given;
  for (const auto& [id, limit] : state.reservation_limits()) {
    if (id != claimed_id || !IsInRegistry(state, id)) {
      if (limit.hostname() != hostname || limit.principal() != principal)
        continue;
      const Agent* other = context.cluster.FindAgent(id);
      if (other != nullptr && other->connected()) continue;
    }
    RaiseTo(AmountsOf(limit), given);
  }
  return given;
}

// Removes the limits of ids that have left the registry, if the new one
// succeeds them or they belong to a retired agent without reservations.
void ForgetObsolete(const registry::RegistryState& state,
                    const ReservedAmounts& amounts,
                    registry::PutReservationLimit& put) {
  for (const auto& [id, limit] : state.reservation_limits()) {
    const bool is_same_host = limit.hostname() == put.limit().hostname() &&
                              limit.principal() == put.limit().principal();
    if (!(is_same_host || state.gone().contains(id)) || IsInRegistry(state, id))
      continue;
    ReservedAmounts both = amounts;
    RaiseTo(AmountsOf(limit), both);
    if (limit.roles().empty() || (is_same_host && both == amounts))
      put.add_forget(id);
  }
}

void WriteLimit(Context& context, AgentConnection& connection,
                const mesos::v1::AgentInfo& info, const Resources& total) {
  const ReservationLimit* stored = CurrentLimit(context, info.id().value());
  // A limit is kept current while it does not apply, since the ACLs may change.
  if (stored == nullptr && !LimitsApply(context, connection.principal()))
    return;
  ReservedAmounts amounts = AmountsOf(total);
  if (stored != nullptr) {
    RaiseTo(AmountsOf(*stored), amounts);
    if (amounts == AmountsOf(*stored) &&
        stored->principal() == connection.principal())
      return;
  }
  registry::Operation operation;
  registry::PutReservationLimit& put =
      *operation.mutable_put_reservation_limit();
  ReservationLimit& limit = *put.mutable_limit();
  limit.set_agent_id(info.id().value());
  limit.set_principal(connection.principal());
  limit.set_hostname(info.hostname());
  limit.set_generation(context.term.generation());
  for (const auto& [key, amount] : amounts) {
    registry::Registry::Quota& role = *limit.add_roles();
    role.set_role(key.first);
    role.add_limits()->set_resource(key.second);
    role.mutable_limits(0)->set_thousandths(amount);
  }
  if (stored == nullptr)
    ForgetObsolete(context.registry->state(), amounts, put);
  context.registry->Apply(std::move(operation), connection.Hold());
}

template <typename Message>
absl::Status CheckReported(Context& context, AgentConnection& connection,
                           const Message& message,
                           const std::string& claimed_id) {
  const std::string& principal = connection.principal();
  // The registration itself refuses invalid resources.
  if (!LimitsApply(context, principal) ||
      !ValidateAgentResources(message).ok() ||
      (CurrentLimit(context, claimed_id) == nullptr &&
       IsInRegistry(context.registry->state(), claimed_id))) {
    return absl::OkStatus();
  }
  const ReservedAmounts reported = AmountsOf(TotalResourcesOf(message));
  if (reported.empty()) return absl::OkStatus();
  const std::string& hostname = message.agent_info().hostname();
  const ReservedAmounts given =
      GivenTo(context, principal, hostname, claimed_id);
  const auth::Approver approver(context.security->settings().acls(), principal);
  for (const auto& [key, amount] : reported) {
    const auto& [role, resource] = key;
    if ((given.contains(key) && amount <= given.at(key)) ||
        approver.Allows(auth::Action::kReserveResources, role)) {
      continue;
    }
    context.security->audit().Write({.principal = principal,
                                     .action = "REGISTER_AGENT",
                                     .object = hostname,
                                     .status = 403,
                                     .details = {{"role", role}}});
    return absl::PermissionDeniedError(absl::StrCat(
        "Not authorized: the agent reports more ", resource, " for the role '",
        role,
        "' than the masters have reserved on it. If its work directory was "
        "moved here on purpose, "
        "allow the principal '",
        principal,
        "' that role in the ACL 'reserve_resources' until it has registered"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckReportedReservations(Context& context,
                                       AgentConnection& connection,
                                       const wire::AgentMessage& request,
                                       const std::string& claimed_id) {
  if (request.has_register_agent()) {
    return CheckReported(context, connection, request.register_agent(),
                         claimed_id);
  }
  const wire::ReregisterAgent& message = request.reregister_agent();
  RETURN_IF_ERROR(CheckReported(context, connection, message, claimed_id));
  if (!LimitsApply(context, connection.principal()) ||
      IsInRegistry(context.registry->state(), claimed_id)) {
    return absl::OkStatus();
  }
  const ReservationLimit* limit = CurrentLimit(context, claimed_id);
  if (limit != nullptr && !limit->roles().empty() &&
      limit->principal() != connection.principal()) {
    return absl::PermissionDeniedError(
        absl::StrCat("Not authorized: the reservations of agent ", claimed_id,
                     " were given to the principal '", limit->principal(),
                     "'; give the agent its former credential"));
  }
  // An id that entered the registry without a limit would be believed next
  // time.
  if (limit == nullptr && ValidateId("Agent", claimed_id).ok() &&
      ValidateAgentResources(message).ok()) {
    WriteLimit(context, connection, message.agent_info(),
               TotalResourcesOf(message));
  }
  return absl::OkStatus();
}

void RaiseReservationLimit(Context& context, AgentConnection& connection) {
  if (const Agent* agent = connection.agent())
    WriteLimit(context, connection, agent->info, agent->total);
}

}  // namespace quorate::master
