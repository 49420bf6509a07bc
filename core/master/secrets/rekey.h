// Encrypts the stored secrets with the first key, a small part at a time, so
// that the log's heartbeats never wait behind all of them.

#ifndef QUORATE_CORE_MASTER_SECRETS_REKEY_H_
#define QUORATE_CORE_MASTER_SECRETS_REKEY_H_

#include <vector>

#include "core/base/http/server.h"
#include "core/master/state/context.h"

namespace quorate::master {

// Returns the writes of the next part, or none if all secrets have that key.
absl::StatusOr<std::vector<registry::Operation>> NextRekeyStep(
    Context& context);

// Answers {"rekeyed": N, "remaining": N} when all secrets have the first key,
// or with `one_step` after one part. It can be repeated after any interruption.
void RekeySecrets(Context& context, bool one_step, http::Responder responder);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_REKEY_H_
