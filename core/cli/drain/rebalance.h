// What `mesos rebalance` sends and shows.

#ifndef QUORATE_CORE_CLI_DRAIN_REBALANCE_H_
#define QUORATE_CORE_CLI_DRAIN_REBALANCE_H_

#include <string>
#include <vector>

#include "core/client/cluster.h"
#include "core/client/deployments.h"
#include "core/client/maintenance.h"
#include "core/json/value.h"

namespace quorate::cli {

// The body of POST /v2/quorate/rebalance, from the master's /slaves and
// /maintenance/drains: the agents that are offered and are not scheduled for
// maintenance. Marathon itself learns of agents only while it wants offers.
std::string RebalanceBody(const client::AgentList& agents,
                          const client::DrainReport& drains);

// One line for each move and each obstacle in Marathon's answer.
std::vector<std::string> RebalanceLines(const client::RebalancePlan& answer);

// One line for each app of `answer` whose moves have not ended, according to
// the `summaries` of /v2/quorate/apps.
std::vector<std::string> UnfinishedMoves(const client::RebalancePlan& answer,
                                         const client::AppList& summaries);

// The released forms, which take JSON.
[[deprecated]] inline std::string RebalanceBody(const json::Value& agents,
                                                const json::Value& drains) {
  return RebalanceBody(client::As<client::AgentList>(agents),
                       client::As<client::DrainReport>(drains));
}
[[deprecated]] inline std::vector<std::string> RebalanceLines(
    const json::Value& answer) {
  return RebalanceLines(client::As<client::RebalancePlan>(answer));
}
[[deprecated]] inline std::vector<std::string> UnfinishedMoves(
    const json::Value& answer, const json::Value& summaries) {
  return UnfinishedMoves(client::As<client::RebalancePlan>(answer),
                         client::As<client::AppList>(summaries));
}

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DRAIN_REBALANCE_H_
