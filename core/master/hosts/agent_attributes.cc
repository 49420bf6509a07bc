#include "core/master/hosts/agent_attributes.h"

#include "core/master/hosts/host_records.h"
#include "core/wire/host_attribute.h"

namespace quorate::master {

void FillAttributes(
    const Context& context, const std::string& agent_id,
    const mesos::v1::AgentInfo& info,
    google::protobuf::RepeatedPtrField<mesos::v1::Attribute>* out) {
  *out = info.attributes();
  if (context.registry == nullptr) return;
  const registry::RegistryState& state = context.registry->state();
  if (state.hosts().empty() || !state.agent_principals().contains(agent_id))
    return;
  const HostRecord* host =
      HostOfPrincipal(state, state.agent_principals().at(agent_id));
  if (host == nullptr) return;
  mesos::v1::Attribute& added = *out->Add();
  added.set_name(wire::kHostAttribute);
  added.set_type(mesos::v1::Value::TEXT);
  added.mutable_text()->set_value(host->name());
}

}  // namespace quorate::master
