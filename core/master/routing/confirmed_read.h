// Keeps a deposed master from answering a read with what its successor has
// changed.

#ifndef QUORATE_CORE_MASTER_ROUTING_CONFIRMED_READ_H_
#define QUORATE_CORE_MASTER_ROUTING_CONFIRMED_READ_H_

#include <functional>

#include "core/base/http/server.h"
#include "core/master/state/context.h"

namespace quorate::master {

// Calls `read` once a quorum has confirmed that this master still leads, and
// answers 503 if none does.
void ReadWhenConfirmed(Context& context, http::Responder responder,
                       std::function<void(http::Responder)> read);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_CONFIRMED_READ_H_
