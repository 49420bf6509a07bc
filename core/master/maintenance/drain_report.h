// The body of /maintenance/drains: the progress of each drain.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_DRAIN_REPORT_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_DRAIN_REPORT_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/base/json/writer.h"
#include "core/coordination/registry/registrar.h"

namespace quorate::auth {
class ViewFilter;
}

namespace quorate::master {

struct Context;

// Writes the report's members for one agent, in any state. Without an id, it
// has all agents that are deactivated, draining or drained, all machines of the
// maintenance schedule, and all full disks.
void WriteDrains(const Context& context, const auth::ViewFilter& filter,
                 const std::string& agent_id, json::JsonWriter& writer);

// Returns the id for an id or a host name. NotFound; InvalidArgument if several
// agents have that host name.
absl::StatusOr<std::string> ResolveAgent(const registry::RegistryState& state,
                                         const std::string& agent);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_DRAIN_REPORT_H_
