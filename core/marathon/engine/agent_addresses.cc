#include "core/marathon/engine/agent_addresses.h"

#include <glog/logging.h>

#include "absl/strings/str_cat.h"
#include "core/json/value.h"

namespace quorate::marathon {

const std::vector<std::string>& AgentAddresses::Get(
    const io::Endpoint& master) {
  io::Clock& clock = environment_.clock();
  if (connection_ || master.ip.empty() || clock.Now() < next_read_)
    return addresses_;
  next_read_ = clock.Now() + kPause;
  http::Request request{.target = "/slaves"};
  const std::string login = authorization_ ? authorization_() : "";
  if (!login.empty()) request.headers.Set("Authorization", login);
  connection_ = std::make_unique<http::ClientConnection>(
      clock, environment_.network(), master, http::ClientOptions());
  connection_->Send(
      std::move(request), [this](const absl::StatusOr<http::Response>& answer) {
        const absl::Status status =
            answer.ok() ? Read(*answer) : answer.status();
        LOG_IF(WARNING, !status.ok() && status != last_status_)
            << "the agents' DNS records are not updated, because the master's "
            << "/slaves cannot be read: " << status.message();
        last_status_ = status;
        connection_.reset();
      });
  return addresses_;
}

absl::Status AgentAddresses::Read(const http::Response& response) {
  if (response.status != 200)
    return absl::UnavailableError(absl::StrCat("status ", response.status));
  const absl::StatusOr<json::Value> body = json::Parse(response.body);
  if (!body.ok()) return body.status();
  const json::Value& agents = (*body)["slaves"];
  if (!agents.is_array())
    return absl::InvalidArgumentError("the answer has no list of agents");
  next_read_ += kPausePerAgent * std::ssize(agents.items());
  addresses_.clear();
  for (const json::Value& agent : agents.items()) {
    const absl::string_view pid = agent["pid"].AsString();  // "name@ip:port"
    if (agent["active"].AsBool() && addresses_.size() < kMaxAddresses)
      addresses_.emplace_back(pid.substr(pid.find('@') + 1));
  }
  return absl::OkStatus();
}

}  // namespace quorate::marathon
