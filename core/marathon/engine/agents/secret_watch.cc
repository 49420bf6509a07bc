#include "core/marathon/engine/agents/secret_watch.h"

#include <chrono>

#include "core/marathon/engine/context/private_messages.h"

namespace quorate::marathon {

// The question may be lost, and the master's ACLs or keys may change.
void SecretWatch::OnSubscribed() {
  calls_.Send(PrivateMessage(kToMaster, wire::kSecretNames, ""));
  repeat_ = context_.clock.RunAfter(std::chrono::minutes(1),
                                    [this] { OnSubscribed(); });
}

void SecretWatch::OnDisconnected() {
  repeat_.Cancel();
  context_.state.stored_secrets.reset();
}

void SecretWatch::OnNames(const wire::SecretNames& names) {
  auto& known = context_.state.stored_secrets;
  if (names.complete()) known.emplace();
  if (!known) return;
  known->insert(names.stored().begin(), names.stored().end());
  for (const std::string& name : names.deleted()) known->erase(name);
}

}  // namespace quorate::marathon
