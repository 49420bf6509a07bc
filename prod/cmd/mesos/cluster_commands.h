// The commands that show what the masters know.

#ifndef QUORATE_PROD_CMD_MESOS_CLUSTER_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_CLUSTER_COMMANDS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/survey.h"
#include "core/cli/views.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

void ShowQuorum(Session& session);
void ShowMasters(Session& session);
void ShowAgents(Session& session);
void ShowTasks(Session& session);
void ShowFrameworks(Session& session);
void ShowRoles(Session& session);
void ShowReplicatedLog(Session& session);

// Asks every master for its view, or only enough of them to find the leader.
// Unavailable if none answers.
absl::StatusOr<std::vector<cli::StatusReport>> SurveyMasters(
    Session& session, bool until_leader = false);

// The leader's answer to GET_STATE.
absl::StatusOr<cli::State> FetchState(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_CLUSTER_COMMANDS_H_
