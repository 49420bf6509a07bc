// The body of /maintenance/drains: the progress of each drain.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_DRAIN_REPORT_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_DRAIN_REPORT_H_

#include <string>

#include "absl/status/statusor.h"

namespace quorate::auth {
class ViewFilter;
}

namespace quorate::master {

struct Context;

// All agents that are deactivated, draining or drained, all machines of the
// maintenance schedule, and all full disks.
std::string DrainsJson(const Context& context, const auth::ViewFilter& filter);

// The same for one agent, in any state. `agent` is an id or a host name.
// NotFound; InvalidArgument if several agents have that host name.
absl::StatusOr<std::string> DrainJson(const Context& context,
                                      const auth::ViewFilter& filter,
                                      const std::string& agent);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_DRAIN_REPORT_H_
