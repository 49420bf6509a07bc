#include "core/marathon/engine/agents/agent_addresses.h"

#include <glog/logging.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "core/base/http/url.h"
#include "core/base/json/value.h"
#include "core/protocol/client/quorum.h"
#include "io/status_macros.h"

namespace quorate::marathon {

const std::vector<std::string>& AgentAddresses::Get(const io::Endpoint& master,
                                                    const AgentTable& agents) {
  if (agents.detailed()) {
    addresses_.clear();
    for (const auto& [id, known] : agents.all()) {
      if (addresses_.size() == kMaxAddresses) break;
      if (known.listed && !known.deactivated)
        addresses_.push_back(
            absl::StrCat(known.agent->ip, ":", known.agent->port));
    }
  }
  io::Clock& clock = environment_.clock();
  if (connection_ && connection_->server() != master) {
    connection_.reset();
    unanswered_ = 0;
  }
  if (unanswered_ > 0 || master.ip.empty() || clock.Now() < next_read_)
    return addresses_;
  next_read_ = clock.Now() + kPause;
  if (!connection_) {
    connection_ = std::make_unique<http::ClientConnection>(
        clock, environment_.network(), master, http::ClientOptions());
  }
  Ask("/state-summary", &AgentAddresses::ReadSummary);
  Ask("/quorum", &AgentAddresses::ReadQuorum);
  return addresses_;
}

std::map<std::string, std::string> AgentAddresses::Servers() const {
  std::map<std::string, std::string> all;
  for (const ServersByName* servers : {&masters_, &frameworks_}) {
    for (const auto& [name, server] : *servers) {
      if (!server.ip.empty()) all.emplace(name, server.ip);
    }
  }
  return all;
}

void AgentAddresses::Ask(const std::string& target, Reader read) {
  http::Request request{.target = target};
  const std::string login = authorization_ ? authorization_() : "";
  if (!login.empty()) request.headers.Set("Authorization", login);
  ++unanswered_;
  connection_->Send(
      std::move(request),
      [this, target, read](const absl::StatusOr<http::Response>& answer) {
        absl::Status status = answer.status();
        if (status.ok() && answer->status != 200)
          status =
              absl::UnavailableError(absl::StrCat("status ", answer->status));
        if (status.ok()) {
          const absl::StatusOr<json::Value> body = json::Parse(answer->body);
          status = body.ok() ? (this->*read)(*body) : body.status();
        }
        LOG_IF(WARNING, !status.ok() && status != last_status_[target])
            << "some DNS records are not updated, because the master's "
            << target << " cannot be read: " << status.message();
        last_status_[target] = status;
        --unanswered_;
      });
}

// A server keeps its last address while its host name cannot be resolved.
void AgentAddresses::Locate(const std::map<std::string, std::string>& urls,
                            ServersByName& servers) {
  std::erase_if(servers,
                [&](const auto& each) { return !urls.contains(each.first); });
  for (const auto& [name, text] : urls) {
    const std::optional<http::Url> url = http::ParseUrl(text);
    if (!url) continue;
    Server& server = servers[name];
    server.lookup = http::ResolveEndpoint(
        environment_.network(), url->host, /*port=*/1, /*attempt=*/0,
        [&server](const absl::StatusOr<io::Endpoint>& found) {
          if (found.ok()) server.ip = found->ip;
        });
  }
}

absl::Status AgentAddresses::ReadQuorum(const json::Value& quorum) {
  ASSIGN_OR_RETURN(const auto decoded, client::Decode<client::Quorum>(quorum));
  std::set<std::string> addresses;
  for (const client::QuorumMember& member : decoded.members) {
    if (member.votes && !member.address.empty())
      addresses.insert(member.address);
  }
  std::map<std::string, std::string> urls;
  for (const std::string& address : addresses) {
    urls.emplace(absl::StrCat("master", urls.size()), address);
  }
  Locate(urls, masters_);
  return absl::OkStatus();
}

absl::Status AgentAddresses::ReadSummary(const json::Value& summary) {
  std::map<std::string, std::string> urls;
  for (const json::Value& framework : summary["frameworks"].items()) {
    const std::string name(framework["name"].AsString());
    if (framework["active"].AsBool() && !name.starts_with("master") &&
        urls.size() < kMaxAddresses)
      urls.emplace(name, framework["webui_url"].AsString());
  }
  Locate(urls, frameworks_);
  const json::Value& agents = summary["slaves"];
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
