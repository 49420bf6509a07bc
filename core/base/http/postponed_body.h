// Lets a check of Server::CheckHeads wait for something.

#ifndef QUORATE_CORE_BASE_HTTP_POSTPONED_BODY_H_
#define QUORATE_CORE_BASE_HTTP_POSTPONED_BODY_H_

#include <chrono>

#include "io/clock.h"

namespace quorate::http {

// A response with this status is not sent. The server stops reading from the
// connection, and repeats the check after kPostponeTime. The check must bound
// the wait.
inline constexpr int kPostponeBody = 102;
inline constexpr io::Duration kPostponeTime = std::chrono::milliseconds(20);

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_POSTPONED_BODY_H_
