// Pure functions that format the masters' responses for the command line.

#ifndef QUORATE_CORE_CLI_VIEWS_H_
#define QUORATE_CORE_CLI_VIEWS_H_

#include <string>
#include <vector>

#include "core/cli/survey.h"
#include "core/protocol/api/master.pb.h"
#include "core/protocol/client/cluster.h"
#include "io/clock.h"

namespace quorate::cli {

using Lines = std::vector<std::string>;
using State = mesos::v1::master::Response::GetState;

enum class Health { kHealthy, kDegraded, kUnavailable };

// Whether the masters form one cluster under one leader. `reports` covers all
// masters.
bool HasOneLeader(const std::vector<StatusReport>& reports);
// Returns the health that the leader reports, or kDegraded if a master does not
// respond or reports a problem. kUnavailable unless HasOneLeader.
Health HealthOf(const std::vector<StatusReport>& reports);
const char* ToString(Health health);

// Shows the state of the log's members, and the problems with their remedies.
Lines QuorumLines(const std::vector<StatusReport>& reports);
// Shows the role of each master, and any disagreements between them.
Lines MastersLines(const std::vector<StatusReport>& reports);
// The JSON form of both views, which holds every complete response.
std::string SurveyJson(const std::vector<StatusReport>& reports);

// These print the complete v1 messages, including empty lists.
std::string AgentsJson(const State& state);
std::string TasksJson(const State& state);
std::string FrameworksJson(const State& state);

// The problems of the leader that keep agents from running tasks.
Lines AgentProblemLines(const StatusReport& leader);
Lines AgentsLines(const State& state, io::WallTime now);
// `maintenance` is the checked response of /maintenance/status.
Lines AgentsLines(const State& state, io::WallTime now,
                  const json::Value& maintenance);
// "active", "deactivated", "draining", "drained" or "disconnected".
std::string AgentState(
    const mesos::v1::master::Response::GetAgents::Agent& agent);
// `ended` includes the tasks or frameworks that have ended.
Lines TasksLines(const State& state, bool ended, io::WallTime now);
Lines FrameworksLines(const State& state, bool ended, io::WallTime now);
Lines RolesLines(const client::RoleList& answer);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_VIEWS_H_
