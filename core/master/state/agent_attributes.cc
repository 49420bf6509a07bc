#include "core/master/state/agent_attributes.h"

#include <vector>

#include "absl/strings/str_join.h"
#include "core/base/http/url.h"
#include "core/master/state/host_records.h"
#include "core/protocol/wire/host_attribute.h"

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
  const auto add = [out](const char* name, const std::string& text) {
    mesos::v1::Attribute& added = *out->Add();
    added.set_name(name);
    added.set_type(mesos::v1::Value::TEXT);
    added.mutable_text()->set_value(text);
  };
  add(wire::kHostAttribute, host->name());
  // The agent on a master's host may register before its new address is
  // recorded.
  const bool is_moving =
      info.hostname() != host->ip() && http::IsIpv4Address(info.hostname());
  if (!is_moving && !state.network().contains(FormerAddressesKey(host->name())))
    return;
  std::vector<std::string> addresses = FormerAddresses(state, host->name());
  addresses.push_back(host->ip());
  add(wire::kAddressesAttribute, absl::StrJoin(addresses, ","));
}

}  // namespace quorate::master
