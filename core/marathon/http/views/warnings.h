// Why a valid definition is not served as it is written: what its lint finds,
// and what depends on the cluster's state.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_WARNINGS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_WARNINGS_H_

#include <string>
#include <vector>

#include "core/definitions/catalog/change.h"
#include "core/definitions/requests/lint.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The warnings of `ids` as they would be after `pending`, which may be empty.
// An id without any, or without a definition, has no entry. The time depends on
// `ids` and the definitions that share claims with them, not on the catalog.
WarningsById FindWarnings(const State& state, const Change& pending,
                          const std::vector<std::string>& ids);

// The values of a response's Warning headers: printable ASCII, and together
// small enough for the buffers of common proxies. The last one counts those
// left out. `stored` is false for a dry run.
std::vector<std::string> WarningHeaders(const WarningsById& warnings,
                                        bool stored);

// Keeps the results of FindWarnings for one state until its catalog changes.
class WarningCache {
 public:
  WarningsById Find(const State& state, const std::vector<std::string>& ids);

 private:
  Version version_;
  // Includes the ids that have no warnings, but no refused roles.
  WarningsById known_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_WARNINGS_H_
