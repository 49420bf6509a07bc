// What `mesos rebalance` sends and shows.

#ifndef QUORATE_CORE_CLI_DRAIN_REBALANCE_H_
#define QUORATE_CORE_CLI_DRAIN_REBALANCE_H_

#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::answers {
class RebalancePlan;
}  // namespace quorate::answers

namespace quorate::cli {

// The body of POST /v2/quorate/rebalance, from the master's /slaves and
// /maintenance/drains: the agents that are offered and are not scheduled for
// maintenance. Marathon itself learns of agents only while it wants offers.
std::string RebalanceBody(const client::AgentList& agents,
                          const client::DrainReport& drains);

// One line for each move and each obstacle in Marathon's answer.
std::vector<std::string> RebalanceLines(const answers::RebalancePlan& answer);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DRAIN_REBALANCE_H_
