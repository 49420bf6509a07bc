// The APIs identify a joined host by its address, which clients dial. Output
// for people has its name instead, and --json keeps the address.
//
//   session.Show(runs.source, RunLines(WithHostNames(session, runs)));

#ifndef QUORATE_CORE_CLI_COMMANDS_HOST_NAMES_H_
#define QUORATE_CORE_CLI_COMMANDS_HOST_NAMES_H_

#include <string>
#include <utility>

#include "core/cli/commands/session.h"
#include "core/cli/views.h"
#include "core/cli/workloads/task_selection.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {

// Replaces the addresses in the members that stand for hosts, at any depth.
json::Value WithHostNames(Session& session, const json::Value& answer);

// The source stays as it was received.
template <typename T>
client::Answer<T> WithHostNames(Session& session,
                                const client::Answer<T>& answer) {
  client::Answer<T> named =
      session.Check(client::Decode<T>(WithHostNames(session, answer.source)));
  named.source = answer.source;
  return named;
}

template <client::IsMessage T>
T WithHostNames(Session& session, const T& answer) {
  T named = session.Check(
      client::Decode<T>(WithHostNames(session, client::SourceOf(answer))));
  named.set_json(answer.json());
  return named;
}

// Also gives the agents of joined hosts their version of Quorate.
State WithHostNames(Session& session, State state);

// The address of the joined host `word`, or else `word` itself.
std::string HostAddress(Session& session, const std::string& word);

// Finds none if the masters cannot tell.
problems::Obstacles ObstaclesOfAgent(Session& session,
                                     const std::string& agent_id);

std::string TaskSentence(Session& session, TaskSummary task);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOST_NAMES_H_
