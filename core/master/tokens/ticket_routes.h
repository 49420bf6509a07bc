// The routes below /tickets, from which clients get a ticket for an agent.

#ifndef QUORATE_CORE_MASTER_TOKENS_TICKET_ROUTES_H_
#define QUORATE_CORE_MASTER_TOKENS_TICKET_ROUTES_H_

#include "core/master/http/dispatch.h"
#include "core/master/state/context.h"
#include "core/master/tokens/team_access.h"

namespace quorate::master {

// All arguments outlive the routes. Requires Context::tokens.
void AddTicketRoutes(Dispatch& dispatch, Context& context,
                     const TeamAccess& teams);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TOKENS_TICKET_ROUTES_H_
