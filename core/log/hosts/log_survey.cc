#include "core/log/hosts/log_survey.h"

#include <chrono>
#include <utility>

#include "io/transport/transport.h"

namespace quorate::log_tool {
namespace {

constexpr io::Duration kSurveyTimeout = std::chrono::seconds(3);
constexpr io::Duration kProbeTimeout = std::chrono::seconds(2);

}  // namespace

LogSurvey::LogSurvey(io::Environment& environment, HostLog log,
                     const std::vector<std::string>& ips,
                     std::function<void(LogView)> done)
    : environment_(environment), log_(std::move(log)), done_(std::move(done)) {
  for (const std::string& ip : ips) Ask(ip);
}

void LogSurvey::Ask(const std::string& ip) {
  const auto [client, is_new] = clients_.try_emplace(
      ip, environment_,
      Client::Options{.servers = {{ip, log_.port}},
                      .timeout = kSurveyTimeout,
                      .authenticator = log_.authenticator});
  if (!is_new) return;
  log::AdminRequest request;
  request.mutable_status();
  client->second.Ask(std::move(request),
                     std::bind_front(&LogSurvey::OnReply, this, ip));
}

void LogSurvey::OnReply(const std::string& ip,
                        const absl::StatusOr<log::AdminReply>& reply) {
  if (!reply.ok()) {
    return probes_.push_back(
        io::WithoutTls(environment_.network())
            .Connect(
                {ip, log_.port}, kProbeTimeout,
                [this, ip, error = reply.status()](const auto& connection) {
                  if (connection.ok())
                    view_.refusals[ip] = std::string(error.message());
                  FinishOne();
                }));
  }
  view_.answers[ip] = reply->status();
  for (const log::PeerStatus& peer : reply->status().peers()) {
    const auto address = io::ParseEndpoint(peer.address());
    if (peer.member() && address.ok()) Ask(address->ip);
  }
  for (const std::string& rival : reply->status().rivals()) {
    if (const auto address = io::ParseEndpoint(rival); address.ok())
      Ask(address->ip);
  }
  FinishOne();
}

void LogSurvey::FinishOne() {
  if (++finished_ == clients_.size()) done_(view_);
}

}  // namespace quorate::log_tool
