// `mesos operations`, and how other commands start and follow one.

#ifndef QUORATE_CORE_CLI_COMMANDS_OPERATIONS_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_OPERATIONS_COMMAND_H_

#include <optional>
#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/drain/drain_client.h"
#include "core/protocol/answers/operations.pb.h"

namespace quorate::cli::commands {

void ManageOperations(Session& session);

// Repeats `send`, which returns a StatusOr, while its server has no leader.
template <typename Send>
auto ThroughFailover(Session& session, Send send,
                     io::Duration limit = DrainClient::kMaxOutage) {
  const io::Instant deadline = session.clock().Now() + limit;
  auto answer = send();
  while (absl::IsUnavailable(answer.status()) &&
         session.clock().Now() < deadline) {
    session.Sleep(DrainClient::kPollInterval);
    answer = send();
  }
  return answer;
}

struct Following {
  // Exits with kFailed once the operation has had to wait for so long.
  std::optional<io::Duration> wait;
  // The limit does not apply to the kills, or to steps that are final.
  bool waits_for_moves = true;
  // For a drain: shows this agent's tasks while they stop.
  std::string agent_id;
  bool until_kills = false;  // Returns as soon as those have begun.
};

// Prints the progress, and returns the operation when it has ended.
answers::Operation FollowOperation(Session& session, const std::string& id,
                                   const Following& how);
// Starts a drain or a host's removal, and follows it.
answers::Operation RunOnMaster(Session& session, json::Value::Object body,
                               const Following& how);
// Fails with the error of one that has ended without success.
void RequireNoFailure(Session& session, const answers::Operation& operation);
// Exits with kFailed after a drain that has left a service without an instance.
void RequireNoneLeftDown(Session& session, const answers::Operation& operation);
// Returns when the cancellation is complete, or has had to wait for `wait`.
answers::Operation CancelOperation(Session& session,
                                   const answers::Operation& operation,
                                   io::Duration wait);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_OPERATIONS_COMMAND_H_
