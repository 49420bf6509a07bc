// Reads and validates the messages with which agents register and reregister.
// All functions are pure. `Message` is wire::RegisterAgent or
// wire::ReregisterAgent.

#ifndef QUORATE_CORE_MASTER_AGENTS_REGISTRATION_REQUEST_H_
#define QUORATE_CORE_MASTER_AGENTS_REGISTRATION_REQUEST_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/master/state/context.h"
#include "core/master/state/limits.h"
#include "core/master/tasks/validation.h"
#include "io/status_macros.h"

namespace quorate::master {

// A request that waits for the registry. A newer request of the same agent
// replaces it.
struct RegistrationRequest {
  uint64_t connection = 0;  // AgentConnection::id
  io::Endpoint address;
  wire::AgentMessage message;
  size_t fingerprint = 0;      // AgentConnection::fingerprint
  std::string principal = {};  // That of the agent's link.
};

// Fills an operation that admits or updates the agent of `entry`.
template <typename Change>
void CopyEntry(const registry::Registry::Agent& entry, Change* change) {
  *change->mutable_info() = entry.info();
  change->set_address(entry.address());
  if (entry.has_principal()) change->set_principal(entry.principal());
}

// Returns the registry entry for the agent that `request` describes. Unknown
// fields, which come from a later release, are not passed on.
registry::Registry::Agent RegistryEntryOf(const RegistrationRequest& request,
                                          const std::string& id);

// Compares the serialized entries. A comparison by field would find that a NaN
// differs from itself, and the entry would be rewritten forever.
bool IsSameEntry(const registry::Registry::Agent& a,
                 const registry::Registry::Agent& b);

// Agents older than 1.0.0 are not supported.
bool IsSupportedAgentVersion(absl::string_view version);

// Fails if the agent lacks a required fault domain, or has one while the master
// has none and therefore cannot decide which agents are remote.
absl::Status CheckAgentDomain(const mesos::v1::AgentInfo& info,
                              const MasterOptions& options);

template <typename Message>
absl::Status ValidateAgentResources(const Message& message) {
  RETURN_IF_ERROR(ValidateAgentInfo(message.agent_info()).status());
  if (message.total_resources_size() > kMaxResourcesPerAgent) {
    return absl::InvalidArgumentError("The agent has too many resources");
  }
  return Resources::FromProto(message.total_resources()).status();
}

// Returns the agent's resources, with reservations and volumes, and without any
// allocation that its --resources name. Requires ValidateAgentResources.
template <typename Message>
Resources TotalResourcesOf(const Message& message) {
  Resources total = *Resources::FromProto(message.total_resources().empty()
                                              ? message.agent_info().resources()
                                              : message.total_resources());
  total.Unallocate();
  return total;
}

template <typename Message>
void CopyVersionAndCapabilities(const Message& message, Agent& agent) {
  agent.version = message.version();
  agent.only_platform = message.only_platform();
  agent.capabilities = {message.capabilities().begin(),
                        message.capabilities().end()};
}

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_REGISTRATION_REQUEST_H_
