#include "core/log/hosts/host_arbiter.h"

#include <utility>

#include "core/log/paxos/usage.h"
#include "glog/logging.h"

namespace quorate::log_tool {
namespace {

constexpr io::Duration kArbiterInterval = std::chrono::seconds(1);
constexpr io::Duration kNeighborTimeout = std::chrono::seconds(3);

}  // namespace

HostArbiter::HostArbiter(io::Environment& environment, log::LogNode& node,
                         std::string ip, OtherLogs other_logs)
    : environment_(environment),
      node_(node),
      ip_(std::move(ip)),
      other_logs_(std::move(other_logs)) {
  node_.DecideForHost(std::bind_front(&HostArbiter::OnDispute, this));
}

void HostArbiter::OnDispute(const std::string& defeat) {
  const io::Instant now = environment_.clock().Now();
  if (unanswered_ > 0 ||
      (asked_at_ && now - *asked_at_ < kArbiterInterval && defeat == told_))
    return;
  asked_at_ = now;
  told_ = defeat;
  clients_.clear();
  found_.clear();
  const absl::StatusOr<std::vector<HostLog>> logs = other_logs_();
  LOG_IF(WARNING, !logs.ok())
      << "cannot ask this host's other logs about their use: " << logs.status();
  if (!logs.ok() || logs->empty()) return node_.SetUsageOfHost({}, logs.ok());
  log::AdminRequest request;
  request.mutable_status()->set_host_has_given_way(defeat);
  request.mutable_status()->set_host_waits(!node_.status().voting);
  unanswered_ = logs->size();
  for (const HostLog& each : *logs) {
    clients_
        .emplace_back(environment_,
                      Client::Options{.servers = {{ip_, each.port}},
                                      .timeout = kNeighborTimeout,
                                      .authenticator = each.authenticator})
        .Ask(request, std::bind_front(&HostArbiter::OnReply, this, each.name));
  }
}

void HostArbiter::OnReply(const std::string& name,
                          const absl::StatusOr<log::AdminReply>& reply) {
  if (reply.ok() && reply->status().has_usage() &&
      log::IsUsage(reply->status().usage()))
    found_.emplace_back(reply->status().usage()).set_log(name);
  if (--unanswered_ == 0)
    node_.SetUsageOfHost(found_, found_.size() == clients_.size());
}

}  // namespace quorate::log_tool
