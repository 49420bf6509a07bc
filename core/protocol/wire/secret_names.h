// An extension of the scheduler API for frameworks that warn of missing
// secrets.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_SECRET_NAMES_H_
#define QUORATE_CORE_PROTOCOL_WIRE_SECRET_NAMES_H_

#include "core/protocol/wire/secret_names.pb.h"

namespace quorate::wire {

// A master with --secrets_key answers a MESSAGE call with this executor id and
// an empty agent id by a complete SecretNames, and then sends each change.
inline constexpr char kSecretNames[] = "quorate/secret-names";

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_SECRET_NAMES_H_
