// The routes below /tickets, from which clients get a ticket for an agent.

#ifndef QUORATE_CORE_MASTER_AUTH_TICKET_ROUTES_H_
#define QUORATE_CORE_MASTER_AUTH_TICKET_ROUTES_H_

#include <string>
#include <variant>

#include "core/master/auth/team_access.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"
#include "core/security/auth/ticket.h"

namespace quorate::master {

struct ExecGrant {
  std::string agent_id;
  auth::Ticket ticket;  // Not yet issued.
};

// Decides whether the caller may enter the task that the request's `task_id`
// and `framework_id` name. The response is a refusal.
std::variant<ExecGrant, http::Response> AdmitExec(Context& context,
                                                  const TeamAccess& teams,
                                                  const http::Request& request);

// Whether --rights lets the principal read this path on the agent. The right to
// read a service or a job covers its output and the names of its files, and the
// right to enter a task covers its whole sandbox.
bool GrantsFile(Cluster& cluster, const TeamAccess& teams,
                const std::string& principal, const std::string& agent_id,
                absl::string_view path, bool lists);

// All arguments outlive the routes. Requires Context::tokens.
void AddTicketRoutes(Dispatch& dispatch, Context& context,
                     const TeamAccess& teams);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_TICKET_ROUTES_H_
