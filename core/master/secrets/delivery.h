// Sends stored secrets to the agent together with the task that refers to them.
// An agent cannot ask for a secret, so it learns only those of its own tasks.

#ifndef QUORATE_CORE_MASTER_SECRETS_DELIVERY_H_
#define QUORATE_CORE_MASTER_SECRETS_DELIVERY_H_

#include <cstddef>
#include <string>

#include "core/master/state/context.h"

namespace quorate::master {

inline constexpr size_t kMaxSecretBytesPerTask = 2 << 20;

// Whether operators and agents need no login for stored secrets. That holds for
// a master with a key and no logins that listens only on loopback. Whoever
// reaches it can run a task on its machine, and so could read the key anyway.
bool SecretsNeedNoLogin(const Context& context);

// Whether the ACLs let `framework` use the secret `name`.
absl::Status CheckSecretAcl(const Context& context,
                            const mesos::v1::FrameworkInfo& framework,
                            absl::string_view name);

// Adds to `run` an answer for each secret that its task refers to. Adds nothing
// in a cluster that has neither a key nor secrets. `role` is the task's.
void AttachSecrets(const Context& context, const AgentPeer& agent,
                   const std::string& role, wire::RunTask& run);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_DELIVERY_H_
