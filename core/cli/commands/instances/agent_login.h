// What `mesos` shows an agent instead of the user's login: a ticket of the
// leading master.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_AGENT_LOGIN_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_AGENT_LOGIN_H_

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/cli/commands/session.h"
#include "core/protocol/client/credentials.h"

namespace quorate::cli::commands {

class AgentLogin {
 public:
  // Far below a ticket's lifetime, because it also ends with its agent's
  // process.
  static constexpr io::Duration kRenewal = std::chrono::seconds(5);

  // `target` is a route below /tickets, with its parameters.
  AgentLogin(Session& session, std::string target);

  // True at first, and kRenewal after each attempt; the event loop wakes then.
  bool due() const { return due_; }
  // Runs the event loop. After an error, the last ticket is kept.
  absl::Status Renew();

  // The value of the Authorization header. It is the user's login only if the
  // masters predate tickets, or have no logins themselves.
  const std::string& authorization() const { return authorization_; }
  // The masters' last answer, if any.
  const std::optional<client::AgentTicket>& answer() const { return answer_; }

 private:
  Session& session_;
  const std::string target_;
  std::string authorization_;
  std::optional<client::AgentTicket> answer_;
  bool due_ = true;
  io::Timer timer_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_AGENT_LOGIN_H_
