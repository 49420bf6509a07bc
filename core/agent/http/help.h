// The agent's routes and calls, as /help lists them.

#ifndef QUORATE_CORE_AGENT_HTTP_HELP_H_
#define QUORATE_CORE_AGENT_HTTP_HELP_H_

#include <vector>

#include "core/protocol/monitoring/monitoring.h"

namespace quorate::agent {

std::vector<monitoring::HelpEntry> HelpEntries();

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_HELP_H_
