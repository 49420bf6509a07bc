// GET /quorate/history, which Marathon and Chronos serve alike.

#ifndef QUORATE_CORE_FRAMEWORK_HISTORY_VIEW_H_
#define QUORATE_CORE_FRAMEWORK_HISTORY_VIEW_H_

#include "core/base/http/message.h"
#include "core/framework/history/history.h"
#include "core/security/rights/caller.h"

namespace quorate::history {

inline constexpr char kPath[] = "/quorate/history";

// Answers with the entries that `caller` may read, oldest first.
// docs/reference/marathon-api.md has the parameters.
http::Response Answer(const History& history, const http::Request& request,
                      const rights::Caller& caller);

}  // namespace quorate::history

#endif  // QUORATE_CORE_FRAMEWORK_HISTORY_VIEW_H_
