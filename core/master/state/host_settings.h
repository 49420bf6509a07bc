// The settings and the labels of hosts in the registry.

#ifndef QUORATE_CORE_MASTER_STATE_HOST_SETTINGS_H_
#define QUORATE_CORE_MASTER_STATE_HOST_SETTINGS_H_

#include <cstdint>
#include <set>
#include <string>

#include "core/coordination/registry/stored_settings.h"
#include "core/hosts/setting_values.h"
#include "core/master/state/context.h"

namespace quorate::master {

inline constexpr char kLabelsPrefix[] = "label/";  // A host's name follows.

uint16_t MarathonPortOf(const registry::RegistryState& state);
// Includes the port to which Marathon is moving.
std::set<uint16_t> MarathonPortsOf(const registry::RegistryState& state);

settings::Values LabelsOfHost(const registry::RegistryState& state,
                              const std::string& host);

// The labels of the agent's host replace its attributes of the same names, and
// the label "zone" also its zone. The registry keeps what the agent has sent.
mesos::v1::AgentInfo WithLabels(const Context& context,
                                mesos::v1::AgentInfo info);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_HOST_SETTINGS_H_
