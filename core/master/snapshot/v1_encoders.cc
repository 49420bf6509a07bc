#include <algorithm>

#include "core/base/json/writer.h"
#include "core/master/snapshot/encoders.h"
#include "core/master/state/events.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/media.h"

namespace quorate::master::v1 {
namespace {

using mesos::v1::Resource;

constexpr int kLengthDelimited = 2;

void AppendVarint(uint64_t value, std::string* out) {
  for (; value >= 0x80; value >>= 7) {
    out->push_back(static_cast<char>((value & 0x7F) | 0x80));
  }
  out->push_back(static_cast<char>(value));
}

void AddClassicForm(Resource& resource) {
  if (resource.reservations_size() > 1) return;
  if (resource.reservations().empty()) return resource.set_role("*");
  const Resource::ReservationInfo& reservation = resource.reservations(0);
  resource.set_role(reservation.role());
  if (reservation.type() != Resource::ReservationInfo::DYNAMIC) return;
  Resource::ReservationInfo& classic = *resource.mutable_reservation();
  classic = reservation;
  classic.clear_type();
  classic.clear_role();
}

bool AnyReserved(const Resources::Protos& resources) {
  return std::ranges::any_of(resources, [](const Resource& resource) {
    return resource.role() != "*" || !resource.reservations().empty();
  });
}

void Filter(const auth::ViewFilter& filter, Resources::Protos* resources) {
  const auto hidden = std::remove_if(
      resources->begin(), resources->end(),
      [&filter](const auto& resource) { return !filter.Resource(resource); });
  resources->erase(hidden, resources->end());
}

}  // namespace

void AppendResources(const Resources& resources, Resources::Protos* out) {
  const int first = out->size();
  resources.ToProto(out, Resources::Form::kRefined);
  for (int i = first; i < out->size(); ++i) AddClassicForm(*out->Mutable(i));
}

void FillAgent(const Cluster& cluster, const Agent& agent, AgentMessage* out) {
  *out->mutable_agent_info() = agent.info;
  out->set_active(agent.connected() && !agent.deactivated);
  out->set_deactivated(agent.deactivated);
  out->set_version(agent.version);
  out->set_pid(agent.pid());
  *out->mutable_registered_time() = MakeTime(agent.registered_time);
  if (agent.reregistered_time) {
    *out->mutable_reregistered_time() = MakeTime(*agent.reregistered_time);
  }
  AppendResources(agent.total, out->mutable_total_resources());
  AppendResources(cluster.UsedOn(agent), out->mutable_allocated_resources());
  AppendResources(cluster.OfferedOn(agent), out->mutable_offered_resources());
  for (const std::string& name : agent.capabilities) {
    mesos::v1::AgentInfo::Capability::Type type;
    if (mesos::v1::AgentInfo::Capability::Type_Parse(name, &type)) {
      out->add_capabilities()->set_type(type);
    }
  }
  if (agent.drain_info) *out->mutable_drain_info() = *agent.drain_info;
  if (agent.drain_start_time) {
    *out->mutable_estimated_drain_start_time() =
        MakeTime(*agent.drain_start_time);
  }
}

bool HasReservations(const AgentMessage& agent) {
  return AnyReserved(agent.agent_info().resources()) ||
         AnyReserved(agent.total_resources()) ||
         AnyReserved(agent.allocated_resources());
}

void FilterAgent(const auth::ViewFilter& filter, AgentMessage* agent) {
  Filter(filter, agent->mutable_agent_info()->mutable_resources());
  Filter(filter, agent->mutable_total_resources());
  Filter(filter, agent->mutable_allocated_resources());
  Filter(filter, agent->mutable_offered_resources());
}

void FillFramework(const Framework& framework, FrameworkMessage* out) {
  *out->mutable_framework_info() = framework.info;
  out->set_active(framework.active());
  out->set_connected(framework.connected());
  out->set_recovered(framework.recovered);
  *out->mutable_registered_time() = MakeTime(framework.registered_time);
  *out->mutable_reregistered_time() =
      MakeTime(framework.reregistered_time.value_or(framework.registered_time));
  if (framework.unregistered_time) {
    *out->mutable_unregistered_time() = MakeTime(*framework.unregistered_time);
  }
  auto& constraints = *out->mutable_offer_constraints();
  if (framework.offer_constraints) constraints = *framework.offer_constraints;
}

void FillOffer(const Agent& agent, const Offer& offer, mesos::v1::Offer* out) {
  out->mutable_id()->set_value(offer.id);
  out->mutable_framework_id()->set_value(offer.framework_id);
  out->mutable_agent_id()->set_value(offer.agent_id);
  out->set_hostname(agent.info.hostname());
  if (agent.info.has_domain()) *out->mutable_domain() = agent.info.domain();
  *out->mutable_attributes() = agent.info.attributes();
  if (agent.unavailability) {
    *out->mutable_unavailability() = *agent.unavailability;
  }
  out->mutable_allocation_info()->set_role(offer.role);
  AppendResources(offer.allocated(), out->mutable_resources());
}

void AppendElement(Encoding encoding, int field,
                   const google::protobuf::Message& message, std::string* out) {
  if (encoding == Encoding::kProtobuf) {
    const std::string bytes =
        api::SerializeBody(api::MediaType::kProtobuf, message);
    out->append(FieldPrefix(field, bytes.size())).append(bytes);
    return;
  }
  out->push_back(',');
  json::JsonWriter writer(out);
  api::WriteMessage(message, writer);
}

std::string FieldPrefix(int field, size_t length) {
  std::string prefix;
  AppendVarint(static_cast<uint64_t>(field) << 3 | kLengthDelimited, &prefix);
  AppendVarint(length, &prefix);
  return prefix;
}

}  // namespace quorate::master::v1
