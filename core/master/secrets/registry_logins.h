// Sends the stored registry logins to an agent, together with the task or the
// question that needs an image. A team's login replaces the cluster's for the
// same registry.

#ifndef QUORATE_CORE_MASTER_SECRETS_REGISTRY_LOGINS_H_
#define QUORATE_CORE_MASTER_SECRETS_REGISTRY_LOGINS_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/master/secrets/keyring.h"
#include "core/master/state/context.h"

namespace quorate::master {

// By registry. An empty `team` stands for the cluster.
std::map<std::string, const Keyring::Secret*> RegistryLoginsOf(
    const registry::RegistryState& state, const std::string& team);

// Returns an object with "username" and "password".
absl::StatusOr<json::Value> OpenRegistryLogin(const Keyring& keyring,
                                              const Keyring::Secret& secret);

// Lets an agent read the project's built images at this master.
std::string BuiltImagePassword(const Context& context,
                               const std::string& project);

void AttachRegistryLogins(const Context& context, const AgentPeer& agent,
                          wire::RunTask& run);
// Changes only a volumes::Question about images.
void AttachRegistryLogins(const Context& context, const AgentPeer& agent,
                          const mesos::v1::FrameworkInfo& framework,
                          wire::FrameworkMessage& message);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_REGISTRY_LOGINS_H_
