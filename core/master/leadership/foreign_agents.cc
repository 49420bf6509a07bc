#include "core/master/leadership/foreign_agents.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace quorate::master {
namespace {

constexpr size_t kMaxForeignAgents = 10;
// A refused agent tries again well within this time.
constexpr io::Duration kAttemptLifetime = std::chrono::seconds(30);

}  // namespace

void ForeignAgents::Note(io::Instant now, const std::string& ip,
                         const std::string& cluster_id) {
  std::erase_if(by_ip_,
                [now](const auto& each) { return each.second.expiry <= now; });
  if (by_ip_.size() < kMaxForeignAgents || by_ip_.contains(ip)) {
    by_ip_[ip] = {cluster_id, now + kAttemptLifetime};
  }
}

void ForeignAgents::AddProblems(io::Instant now, QuorumReport& report) const {
  constexpr auto kWarning = QuorumReport::Severity::kWarning;
  std::map<std::string, std::vector<std::string>> by_cluster;
  for (const auto& [ip, attempt] : by_ip_) {
    if (attempt.expiry <= now) continue;
    by_cluster[absl::BytesToHexString(attempt.cluster_id)].push_back(ip);
  }
  for (const auto& [cluster, ips] : by_cluster) {
    report.health = std::max(report.health, QuorumReport::Health::kDegraded);
    report.problems.insert(
        std::ranges::find_if(
            report.problems,
            [](const auto& other) { return other.severity < kWarning; }),
        {kWarning, "foreign agents", report.members.front().address,
         absl::StrCat(
             "refuses the agents at ", absl::StrJoin(ips, ", "),
             by_ip_.size() == kMaxForeignAgents ? " and perhaps more" : "",
             ": they belong to another cluster, ", cluster),
         absl::StrCat(
             "correct their --master. If these masters had that cluster's log "
             "and lost it, stop them all, move each replicated_log away, and "
             "run 'mesos-log reinitialize --path=DIR --cluster=",
             cluster, "' on one; the agents then return with their tasks")});
  }
}

}  // namespace quorate::master
