// Authorization of what frameworks and agents ask of the master. HTTP
// requests are authorized before they reach a handler; see master_gate.h.
//
// Each function allows everything if Context::security is null. A denial is
// PermissionDenied with a message for the caller, and is written to the audit
// log.

#ifndef QUORATE_CORE_MASTER_AUTH_CHECKS_H_
#define QUORATE_CORE_MASTER_AUTH_CHECKS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::master {

struct Agent;
struct Context;

// Whether the framework may run the task, and its executor, as their users.
absl::Status AuthorizeTask(Context& context,
                           const mesos::v1::FrameworkInfo& framework,
                           const mesos::v1::TaskInfo& task);

// Authorizes any operation other than LAUNCH and LAUNCH_GROUP.
absl::Status AuthorizeOperation(Context& context,
                                const mesos::v1::FrameworkInfo& framework,
                                const Agent& agent,
                                const mesos::v1::Offer::Operation& operation);

// Whether the principal of an agent's link may register this agent, with its
// static reservations. `claimed_id` is the id that the agent takes or replaces,
// if any. An id that is tied to a principal P is only for P and for principals
// whose names begin with "P/".
absl::Status AuthorizeAgent(Context& context,
                            const std::optional<std::string>& principal,
                            const mesos::v1::AgentInfo& agent,
                            const std::string& claimed_id = "");

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_CHECKS_H_
