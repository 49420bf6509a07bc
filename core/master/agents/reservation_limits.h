// Keeps an agent from reporting reservations that it was not given, which would
// count against the quotas of other roles.
//
// The registry has, for each agent, the most that was ever reserved on it for
// each role. A limit is durable before the agent learns of the reservation. It
// does not apply to the roles that the agent's principal may reserve for
// itself.
//
// An agent of the registry that has no limit from the log's current generation
// is believed once: it predates the limits, or the registry is from a backup.

#ifndef QUORATE_CORE_MASTER_AGENTS_RESERVATION_LIMITS_H_
#define QUORATE_CORE_MASTER_AGENTS_RESERVATION_LIMITS_H_

#include <string>

#include "absl/status/status.h"
#include "core/master/agents/agent_connection.h"
#include "core/master/state/context.h"

namespace quorate::master {

// Checks a RegisterAgent or a ReregisterAgent. `claimed_id` is the id that the
// agent takes or replaces, if any. Fails with PermissionDenied.
absl::Status CheckReportedReservations(Context& context,
                                       AgentConnection& connection,
                                       const wire::AgentMessage& request,
                                       const std::string& claimed_id);

// Raises the limit of the connection's agent to what it holds now. The
// connection sends nothing until that is durable.
void RaiseReservationLimit(Context& context, AgentConnection& connection);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_RESERVATION_LIMITS_H_
