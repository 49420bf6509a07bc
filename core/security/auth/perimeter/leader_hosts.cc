#include "core/security/auth/perimeter/leader_hosts.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::auth {
namespace {

// Clients wait for an attempt, so it is short.
constexpr io::Duration kAttemptTimeout = std::chrono::seconds(2);
constexpr io::Duration kRetryWithoutList = std::chrono::seconds(1);

// Adds the IP address of each "[NAME@]IP:PORT" under `key` in `list`.
void AddAddresses(const json::Value& list, const char* key,
                  std::vector<std::string>& ips) {
  for (const json::Value& item : list.items()) {
    const absl::string_view text = item[key].AsString();
    const auto address = io::ParseEndpoint(text.substr(text.find('@') + 1));
    if (address.ok()) ips.push_back(address->ip);
  }
}

}  // namespace

std::vector<election::NamedMaster> ConfiguredHosts(
    const election::MasterLocation& location,
    const std::vector<io::Endpoint>& others,
    const std::vector<election::NamedMaster>& named_others) {
  std::vector<election::NamedMaster> hosts;
  // Where there are names, the addresses are only those of the start.
  const auto add = [&hosts](const auto& addresses, const auto& names) {
    hosts.insert(hosts.end(), names.begin(), names.end());
    if (!names.empty()) return;
    for (const io::Endpoint& each : addresses)
      hosts.push_back({each.ip, each.port, each.ip});
  };
  add(location.masters, location.names);
  add(others, named_others);
  return hosts;
}

bool LeaderHosts::Refresh(const std::function<void()>& done) {
  if (next_attempt_ && environment_.clock().Now() < *next_attempt_)
    return false;
  if (std::exchange(done_, done)) return true;
  deadline_ = environment_.clock().RunAfter(kAttemptTimeout, [this] {
    Finish(absl::DeadlineExceededError("no leading master has answered"));
  });
  if (leader_) {
    Ask();
  } else if (detector_ == nullptr &&
             (master_.zookeeper || !ConfiguredHosts(master_).empty())) {
    detector_ =
        election::NewDetector(environment_, master_, /*cluster_id=*/"",
                              std::bind_front(&LeaderHosts::OnLeader, this));
  }
  return true;
}

void LeaderHosts::OnLeader(const std::optional<mesos::v1::MasterInfo>& leader) {
  if (!leader) return;
  leader_ = {leader->address().ip(),
             static_cast<uint16_t>(leader->address().port())};
  next_attempt_.reset();  // The list may lack the new leader.
  if (done_) Ask();
}

void LeaderHosts::Ask() {
  connection_.emplace(environment_.clock(), environment_.network(), *leader_,
                      http::ClientOptions{});
  Get(
      kTrustedNetworksPath,
      [this](const json::Value& answer) {
        std::vector<std::string> networks;
        for (const json::Value& network : answer["networks"].items())
          networks.emplace_back(network.AsString());
        Finish(std::move(networks));
      },
      [this] { AskOlderMaster(); });
}

// A master of 3.5 leads during a rolling upgrade, and lists the hosts
// elsewhere.
void LeaderHosts::AskOlderMaster() {
  Get("/quorum", [this](const json::Value& quorum) {
    std::vector<std::string> ips;
    AddAddresses(quorum["masters"], "address", ips);
    Get("/slaves", [this, ips](const json::Value& agents) mutable {
      AddAddresses(agents["slaves"], "pid", ips);
      Finish(std::move(ips));
    });
  });
}

void LeaderHosts::Get(const char* path, OnJson on_json,
                      std::function<void()> on_missing) {
  http::Request request{.target = path};
  if (const std::string header = security_.Authorization(); !header.empty())
    request.headers.Set("Authorization", header);
  connection_->Send(
      std::move(request), [this, path, on_json = std::move(on_json),
                           on_missing = std::move(on_missing)](
                              const absl::StatusOr<http::Response>& response) {
        if (!response.ok()) return Finish(response.status());
        if (response->status == 404 && on_missing) return on_missing();
        // Waiting cures no denial, so the leader alone is the complete list.
        if (response->status == 401 || response->status == 403) {
          const std::vector<std::string> only_leader = {leader_->ip};
          LOG_IF(WARNING, networks_ != only_leader)
              << "the master at " << leader_->ToString() << " answers " << path
              << " with status " << response->status
              << ", so its --trusted_networks do not apply here; give this "
                 "program its own, or a login that may read that path";
          return Finish(only_leader);
        }
        const absl::StatusOr<json::Value> answer = json::Parse(response->body);
        if (response->status == 200 && answer.ok()) return on_json(*answer);
        Finish(absl::UnavailableError(
            absl::StrCat("the master at ", leader_->ToString(), " answers ",
                         path, " with status ", response->status)));
      });
}

void LeaderHosts::Finish(absl::StatusOr<std::vector<std::string>> networks) {
  if (networks.ok()) {
    networks_ = *std::move(networks);
  } else {
    LOG(WARNING) << "cannot learn which public hosts the cluster has: "
                 << networks.status().message();
  }
  next_attempt_ =
      environment_.clock().Now() + (networks_ ? kLifetime : kRetryWithoutList);
  const std::function<void()> done = std::exchange(done_, nullptr);
  deadline_.Cancel();
  connection_.reset();
  done();
}

}  // namespace quorate::auth
