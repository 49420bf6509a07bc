#include "core/master/accounts/older_daemons.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/auth/access_token.h"
#include "core/flags/text.h"
#include "core/master/hosts/host_records.h"
#include "core/master/tokens/token_publisher.h"
#include "core/rights/accounts/account_view.h"

namespace quorate::master {
namespace {

constexpr size_t kMaxNamedOlderHosts = 10;

// Any login may open a stream of tokens, and must not thereby block changes.
bool IsLoginOfFramework(const Cluster& cluster, const std::string& principal) {
  return principal == "marathon" || principal == "chronos" ||
         std::ranges::any_of(cluster.frameworks(), [&](const auto& each) {
           return each.second->info.principal() == principal;
         });
}

// Any pong sets the offset, and only those of version 3.1 lack the time.
bool AnswersLikeOlderAgent(const Agent& agent) {
  return agent.connected() && agent.clock_offset != io::Duration::zero() &&
         !agent.condition.has_wall_time_ns();
}

}  // namespace

void OlderDaemons::Start() {
  is_new_leader_ = true;
  timer_ = context_.clock().RunAfter(kReconnectTime, [this] {
    is_new_leader_ = false;
    AskLater();
    if (questions_.empty()) Answer();
  });
}

void OlderDaemons::AskLater() {
  timer_ = context_.clock().RunAfter(kInterval, [this] {
    AskLater();
    if (context_.accounts->stored().revision() > 0) AskMasters();
  });
}

void OlderDaemons::Check(std::function<void(const absl::Status&)> done) {
  waiting_.push_back(std::move(done));
  AskMasters();
}

// Both versions speak the same protocol on their links, but 3.1 lacks a route.
void OlderDaemons::AskMasters() {
  if (!questions_.empty()) return;
  const std::vector<std::string> members =
      context_.registry->MembersBefore(UINT32_MAX);
  std::erase_if(older_masters_, [&](const auto& each) {
    return std::ranges::count(members, each.first) == 0;
  });
  for (const std::string& member : members) {
    const absl::StatusOr<io::Endpoint> master = io::ParseEndpoint(member);
    if (!master.ok()) continue;  // It has not had a link yet.
    const auto question = questions_.emplace(
        questions_.end(), context_.clock(), context_.environment.network(),
        *master,
        http::ClientOptions{.connect_timeout = std::chrono::seconds(1),
                            .response_timeout = std::chrono::seconds(2)});
    question->Send({.target = auth::kSessionPath},
                   [this, question, member, ip = master->ip](
                       const absl::StatusOr<http::Response>& response) {
                     // A master that is silent stays what it was.
                     if (response.ok()) older_masters_.erase(member);
                     if (response.ok() && response->status == 404)
                       older_masters_[member] = ip;
                     questions_.erase(question);
                     if (questions_.empty()) Answer();
                   });
  }
  if (questions_.empty()) Answer();
}

void OlderDaemons::Answer() {
  if (is_new_leader_) return;
  std::vector<std::string> hosts;
  for (const auto& [host, programs] : Find())
    hosts.push_back(
        absl::StrCat(host, " (", absl::StrJoin(programs, ", "), ")"));
  if (hosts.size() > kMaxNamedOlderHosts) {
    const size_t more = hosts.size() - kMaxNamedOlderHosts;
    hosts.resize(kMaxNamedOlderHosts);
    hosts.push_back(absl::StrCat(more, " more hosts"));
  }
  const absl::Status status =
      hosts.empty()
          ? absl::OkStatus()
          : absl::FailedPreconditionError(absl::StrCat(
                "Nothing has changed, because an earlier release, which "
                "ignores stored users, teams and registry logins, runs on ",
                absl::StrJoin(hosts, ", "),
                "; upgrade and restart these programs, or edit the files of "
                "credentials on all hosts"));
  for (const auto& done : std::exchange(waiting_, {})) done(status);
}

std::map<std::string, std::set<std::string>> OlderDaemons::Find() const {
  std::map<std::string, std::set<std::string>> found;
  const auto add = [&](const std::string& address, const std::string& program) {
    found[flags::Printable(HostNameAt(context_.registry->state(), address))]
        .insert(program);
  };
  for (const auto& [address, ip] : older_masters_) add(ip, "master");
  for (const auto& [id, agent] : context_.cluster.agents()) {
    if (AnswersLikeOlderAgent(*agent)) add(agent->info.hostname(), "agent");
  }
  for (const TokenPublisher::Reader& reader : context_.tokens->readers()) {
    if (!reader.takes_accounts &&
        IsLoginOfFramework(context_.cluster, reader.principal))
      add(reader.ip, reader.principal);
  }
  return found;
}

void OlderDaemons::AddProblems(std::vector<problems::Problem>& out) const {
  if (context_.accounts->stored().revision() == 0) return;
  for (const auto& [host, programs] : Find()) {
    out.push_back({.kind = "users_ignored",
                   .subject = "host:" + host,
                   .summary = absl::StrCat(host, " runs an earlier release (",
                                           absl::StrJoin(programs, ", "),
                                           "), which accepts the removed users "
                                           "and old passwords of its files"),
                   .remedy = "upgrade that host, and restart these programs"});
  }
}

}  // namespace quorate::master
