// The commands that show what the masters know.

#ifndef QUORATE_CORE_CLI_COMMANDS_CLUSTER_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_CLUSTER_COMMANDS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/commands/session.h"
#include "core/cli/survey.h"
#include "core/cli/views.h"

namespace quorate::cli::commands {

void ShowQuorum(Session& session);
void ShowMasters(Session& session);
void ShowAgents(Session& session);
void ShowTasks(Session& session);
void ShowFrameworks(Session& session);
void ShowRoles(Session& session);
void ShowReplicatedLog(Session& session);
void Reinitialize(Session& session);

// Asks every master for its view, or only enough of them to find the leader.
// Unavailable if none answers.
absl::StatusOr<std::vector<StatusReport>> SurveyMasters(
    Session& session, bool until_leader = false);

// The leader's answer to GET_STATE.
absl::StatusOr<State> FetchState(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_CLUSTER_COMMANDS_H_
