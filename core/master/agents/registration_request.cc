#include "core/master/agents/registration_request.h"

#include "absl/strings/numbers.h"

namespace quorate::master {

registry::Registry::Agent RegistryEntryOf(const RegistrationRequest& request,
                                          const std::string& id) {
  const wire::AgentMessage& message = request.message;
  registry::Registry::Agent entry;
  *entry.mutable_info() = message.has_register_agent()
                              ? message.register_agent().agent_info()
                              : message.reregister_agent().agent_info();
  entry.mutable_info()->DiscardUnknownFields();
  entry.mutable_info()->mutable_id()->set_value(id);
  entry.set_address(request.address.ToString());
  if (!request.principal.empty()) entry.set_principal(request.principal);
  return entry;
}

bool IsSameEntry(const registry::Registry::Agent& a,
                 const registry::Registry::Agent& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

bool IsSupportedAgentVersion(absl::string_view version) {
  int major = 0;
  return absl::SimpleAtoi(version.substr(0, version.find('.')), &major) &&
         major >= 1;
}

absl::Status CheckAgentDomain(const mesos::v1::AgentInfo& info,
                              const MasterOptions& options) {
  const bool has_domain = info.domain().has_fault_domain();
  // A master that has just joined lacks the files of the others.
  if (has_domain && options.region.empty() && options.joining == nullptr) {
    return absl::FailedPreconditionError(
        "The agent has a fault domain, but the master has none; start all "
        "masters with --domain");
  }
  if (!has_domain && options.require_agent_domain) {
    return absl::FailedPreconditionError(
        "The master runs with --require_agent_domain; start the agent with "
        "--domain");
  }
  return absl::OkStatus();
}

}  // namespace quorate::master
