// The names of isolators, as the agent's --isolation lists them.

#ifndef QUORATE_CORE_AGENT_ISOLATORS_ISOLATORS_H_
#define QUORATE_CORE_AGENT_ISOLATORS_ISOLATORS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/containerizer/isolation_options.h"
#include "io/isolation.h"

namespace quorate::agent {

// Turns on the isolators of `list`, where "auto" depends on `support`.
// InvalidArgument for one that the agent does not implement.
absl::Status ParseIsolation(const std::string& list,
                            const io::IsolationSupport& support,
                            IsolationOptions* options);
absl::Status CheckIsolatorList(const std::string& list);

// InvalidArgument if a setting of `options` lacks its isolator. `list` is the
// text of --isolation.
absl::Status CheckNeededIsolators(const std::string& list,
                                  const IsolationOptions& options);

bool ListsIsolator(const std::string& list, const std::string& name);

// The names of those that are turned on.
std::vector<std::string> IsolatorsIn(const IsolationOptions& options);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_ISOLATORS_ISOLATORS_H_
