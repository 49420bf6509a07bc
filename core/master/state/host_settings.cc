#include "core/master/state/host_settings.h"

#include <algorithm>

#include "core/coordination/registry/records.h"
#include "core/hosts/settings/settings.pb.h"
#include "core/master/state/host_records.h"

namespace quorate::master {

uint16_t MarathonPortOf(const registry::RegistryState& state) {
  return settings::MarathonPort(registry::StoredSettings(state));
}

std::set<uint16_t> MarathonPortsOf(const registry::RegistryState& state) {
  std::set<uint16_t> ports = {MarathonPortOf(state)};
  const auto stored =
      registry::ReadRecord<settings::Stored>(state, registry::kSettingsRecord);
  if (stored && stored->changes_size() > 0) {
    const settings::Change& last = *stored->changes().rbegin();
    if (last.has_values())
      ports.insert(
          settings::MarathonPort(settings::ParseValues(last.values())));
  }
  return ports;
}

settings::Values LabelsOfHost(const registry::RegistryState& state,
                              const std::string& host) {
  const auto labels =
      registry::ReadRecord<settings::Labels>(state, kLabelsPrefix + host);
  return settings::ParseValues(labels ? labels->values() : "");
}

mesos::v1::AgentInfo WithLabels(const Context& context,
                                mesos::v1::AgentInfo info) {
  const registry::RegistryState& state = context.registry->state();
  const auto principal = state.agent_principals().find(info.id().value());
  if (principal == state.agent_principals().end()) return info;
  const HostRecord* host = HostOfPrincipal(state, principal->second);
  if (host == nullptr) return info;
  const settings::Values labels = LabelsOfHost(state, host->name());
  auto& attributes = *info.mutable_attributes();
  attributes.erase(std::remove_if(attributes.begin(), attributes.end(),
                                  [&](const auto& each) {
                                    return labels.contains(each.name());
                                  }),
                   attributes.end());
  for (const auto& [key, value] : labels) {
    mesos::v1::Attribute& added = *attributes.Add();
    added.set_name(key);
    added.set_type(mesos::v1::Value::TEXT);
    added.mutable_text()->set_value(value);
  }
  if (!labels.contains("zone")) return info;
  auto& domain = *info.mutable_domain()->mutable_fault_domain();
  domain.mutable_zone()->set_name(labels.at("zone"));
  const std::string& region = context.options.region;
  if (!domain.has_region())
    domain.mutable_region()->set_name(region.empty() ? "default" : region);
  return info;
}

}  // namespace quorate::master
