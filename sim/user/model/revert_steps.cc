// The disks of any masters, Marathons and Chronoses return to a snapshot. No
// log then serves without a change that the agents have seen.

#include <algorithm>
#include <map>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/user/model/master_host.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

constexpr io::Duration kTimeToWitness = 3s;
constexpr io::Duration kTimeToNotice = 60s;

// One log, and a change of it that the model does not otherwise know.
struct WatchedLog {
  std::string list;  // The route that shows the change.
  std::string method;
  std::string target;
  std::string body;
  std::vector<LogServer> servers = {};
  size_t reverted = 0;
};

enum class Verdict { kSilent, kKept, kLost, kReported };

http::Response Call(Model& m, const LogServer& server,
                    const std::string& target,
                    const std::string& method = "GET",
                    const std::string& body = "") {
  m.client.set_authorization(LoginOf("admin"));
  return m.client.Call(server.address, method, target, body);
}

std::vector<WatchedLog> LogsOf(Product& product, const std::string& name) {
  std::vector<WatchedLog> logs = {
      {"/weights", "PUT", "/weights",
       absl::StrCat(R"([{"weight": 2, "role": ")", name, "\"}]")},
      {"/v2/groups", "PUT", "/v2/groups/" + name, "{}"},
      {"/v1/scheduler/jobs", "POST", "/v1/scheduler/iso8601",
       absl::StrCat(R"({"command": "true", "name": ")", name,
                    R"(", "schedule": "R/2099-01-01T00:00:00Z/PT1H"})")}};
  for (size_t i = 0; i < product.cluster.masters().size(); ++i) {
    const MasterHost host = MasterHostOf(product, i);
    for (size_t n = 0; n < logs.size(); ++n) logs[n].servers.push_back(host[n]);
  }
  return logs;
}

Verdict Judge(Model& m, const WatchedLog& log, const std::string& name) {
  for (const LogServer& server : log.servers) {
    if (server.ReportsLoss()) return Verdict::kReported;
    if (!server.leads()) continue;
    const http::Response answer = Call(m, server, log.list);
    if (answer.status == 200)
      return absl::StrContains(answer.body, name) ? Verdict::kKept
                                                  : Verdict::kLost;
  }
  return Verdict::kSilent;
}

void AcceptUntilItLeads(Model& m, const WatchedLog& log) {
  // The agents need some time to find a new leader, and to report to it.
  io::Instant since = m.now();
  m.checks.Await("a log goes on once its loss is accepted", 3min, [&] {
    const auto server =
        std::ranges::find_if(log.servers, &LogServer::ReportsLoss);
    if (server != log.servers.end()) {
      m.Note("the loss of " + server->part + " is accepted");
      const absl::Status status = AcceptLoss(*server);
      m.checks.Always("a loss can be accepted", status.ok(), status.message());
    }
    if (std::ranges::none_of(log.servers, &LogServer::leads)) since = m.now();
    return m.now() - since < 15s ? log.servers[0].part + " does not lead" : "";
  });
}

// Without a majority of sound disks, a log may also have no leader.
void Resolve(Model& m, const WatchedLog& log, const std::string& name,
             const Snapshots& later, const Moment& later_moment) {
  const bool is_whole = log.reverted == 0 || log.reverted == log.servers.size();
  Verdict verdict = Verdict::kSilent;
  const io::Instant end = m.now() + kTimeToNotice;
  m.checks.Await(
      "no witnessed change is lost without a report", 2 * kTimeToNotice, [&] {
        verdict = Judge(m, log, name);
        const bool is_open =
            verdict == Verdict::kSilent && (is_whole || m.now() < end);
        return is_open || verdict == Verdict::kLost ? log.servers[0].part : "";
      });
  if (log.reverted == 0) return;
  if (!is_whole || m.Has("later disks", 30)) {
    m.Note(log.servers[0].part + " gets its later disks back");
    GoBackTo(m, later_moment);
    for (const LogServer& server : log.servers) later.Revert(server);
  }
  AcceptUntilItLeads(m, log);
}

bool RevertDisks(Model& m) {
  if (!MayGoBack(m) || m.on_tick) return false;
  m.Note("the masters' hosts get a snapshot");
  Product& product = m.stack.product;
  const Snapshots earlier(product);
  const Moment moment = MomentOf(m);
  const OnWorkingHosts working(m);
  const std::string name = absl::StrCat("note", m.Draw(0, 999999));
  std::vector<WatchedLog> logs = LogsOf(product, name);
  if (m.Has("later epoch", 50)) {
    m.Restart(*product.cluster.Leader());
    Recover(m);
  }
  for (const WatchedLog& log : logs) {
    const auto leader = std::ranges::find_if(log.servers, &LogServer::leads);
    if (leader == log.servers.end()) return true;
    const auto answer = Call(m, *leader, log.target, log.method, log.body);
    m.checks.Always("a host that leads takes a change",
                    answer.status / 100 == 2, answer.body);
  }
  m.stack.world.RunFor(kTimeToWitness);

  const Snapshots later(product);
  const Moment later_moment = MomentOf(m);
  GoBackTo(m, moment);
  m.checks.OnFault();
  product.cluster.checks().MastersRestored();
  product.webhook.left_to_expire.merge(std::set(product.webhook.firing));
  for (WatchedLog& log : logs) {
    const int percent = m.OneOf<int>({0, 60, 100, 100});
    for (const LogServer& server : log.servers) {
      if (!m.Chance(percent)) {
        // A master keeps its checkers until it restarts.
        if (server.part == backup::kMastersPart) later.Revert(server);
        continue;
      }
      m.Note(server.node->name() + " is reverted");
      earlier.Revert(server);
      ++log.reverted;
    }
  }
  for (const WatchedLog& log : logs) Resolve(m, log, name, later, later_moment);
  Recover(m);
  // The model knows neither the job nor the group.
  Call(m, logs[1].servers[0], logs[1].target, "DELETE");
  Call(m, logs[2].servers[0], "/v1/scheduler/job/" + name, "DELETE");
  return true;
}

}  // namespace

std::vector<Step> RevertSteps() { return {{"step-revert", 1, RevertDisks}}; }

}  // namespace quorate::sim::stack::model
