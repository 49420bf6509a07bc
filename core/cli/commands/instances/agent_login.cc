#include "core/cli/commands/instances/agent_login.h"

#include <utility>

namespace quorate::cli::commands {

AgentLogin::AgentLogin(Session& session, std::string target)
    : session_(session), target_(std::move(target)) {}

absl::Status AgentLogin::Renew() {
  due_ = false;
  if (session_.authorization().empty()) return absl::OkStatus();
  const auto answer =
      session_.AskMaster<client::AgentTicket>({.target = target_});
  timer_ = session_.clock().RunAfter(kRenewal, [this] { due_ = true; });
  if (answer.ok() ? answer->use_login
                  : absl::IsNotFound(answer.status()) && !answer_) {
    authorization_ = session_.authorization();
    timer_.Cancel();
    return absl::OkStatus();
  }
  if (!answer.ok()) return answer.status();
  answer_ = *answer;
  if (!answer->ticket.empty()) authorization_ = "Bearer " + answer->ticket;
  return absl::OkStatus();
}

}  // namespace quorate::cli::commands
