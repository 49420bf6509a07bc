// Whether a change fits its team's shares of what Marathon holds for all teams
// (core/budget/shares.h). Every error is ResourceExhausted.

#ifndef QUORATE_CORE_MARATHON_HTTP_SHARES_H_
#define QUORATE_CORE_MARATHON_HTTP_SHARES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/marathon/http/call.h"

namespace quorate::marathon {

// For a deployment that changes the apps and pods `ids`.
absl::Status CheckDeploymentShare(const Call& call,
                                  const std::vector<std::string>& ids,
                                  bool force);

// The same, and the shares of the definitions' memory and of the service ports.
absl::Status CheckShares(const Call& call, const Change& change, bool force);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_SHARES_H_
