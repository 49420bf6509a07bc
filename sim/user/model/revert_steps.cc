// Disks return to a snapshot. No log then serves without a change that an agent
// or its writer has seen, and no log reports a loss unless one of its own disks
// was reverted.

#include <algorithm>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/link/frame.h"
#include "core/protocol/witness/changes.h"
#include "sim/cluster/agent_disks.h"
#include "sim/user/model/master_host.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

constexpr io::Duration kTimeToWitness = 3s;
constexpr io::Duration kTimeToElect = 60s;
constexpr io::Duration kTimeToNotice = 10s;

// One log, and a change of it that the model does not otherwise know.
struct WatchedLog {
  std::string list;  // The route that shows the change.
  std::string method;
  std::string target;
  std::string body;
  std::vector<LogServer> servers = {};
  double position = 0;        // The change is at this position or later.
  Process* writer = nullptr;  // The leader that has taken the change.
  bool is_acknowledged = false;
  bool has_witness = true;  // An agent has stored it.
  bool is_reverted = false;
  bool is_mixed = false;  // Its disks are of different moments.
};

enum class Verdict { kSilent, kKept, kLost, kReported };

http::Response Call(Model& m, const LogServer& server,
                    const std::string& target,
                    const std::string& method = "GET",
                    const std::string& body = "") {
  m.client.set_authorization(LoginOf("admin"));
  return m.client.Call(server.address, method, target, body);
}

// The masters' log comes first.
std::vector<WatchedLog> LogsOf(Product& product, const std::string& name) {
  std::vector<WatchedLog> logs = {
      {"/weights", "PUT", "/weights",
       absl::StrCat(R"([{"weight": 2, "role": ")", name, "\"}]")},
      {"/v2/groups", "PUT", "/v2/groups/" + name, "{}"},
      {"/v1/scheduler/jobs", "POST", "/v1/scheduler/iso8601",
       absl::StrCat(R"({"command": "true", "name": ")", name,
                    R"(", "schedule": "R/2099-01-01T00:00:00Z/PT1H"})")}};
  if (product.has_zookeeper()) logs.resize(1);
  for (size_t i = 0; i < product.cluster.masters().size(); ++i) {
    const MasterHost host = MasterHostOf(product, i);
    for (size_t n = 0; n < logs.size(); ++n) logs[n].servers.push_back(host[n]);
  }
  return logs;
}

void SendChange(Model& m, WatchedLog& log) {
  const auto leader = std::ranges::find_if(log.servers, &LogServer::leads);
  if (leader == log.servers.end()) return;
  log.position = leader->Metric("log/learned_upto");
  const auto answer = Call(m, *leader, log.target, log.method, log.body);
  log.is_acknowledged = answer.status / 100 == 2;
  if (leader->leads()) log.writer = leader->node->process();
  m.Note(absl::StrCat(leader->node->name(), " answers a change with ",
                      answer.status));
}

// Whether the agent would still know of the change after a power loss.
bool IsWitness(AgentNode& agent, const WatchedLog& log) {
  std::string path;
  agent.ChangeFlags(
      [&](const auto& flags) { path = flags.work_dir + "/meta/seen_changes"; });
  const FileSystem& files = agent.files();
  const auto file =
      files.AfterPowerLoss(std::vector<uint64_t>(files.ListAtRisk().size()))
          ->Find(path, /*follow_last=*/true);
  wire::FrameDecoder decoder;
  decoder.Add(file.ok() ? (*file)->content : "");
  absl::string_view frame;
  return decoder.Next(&frame).value_or(false) &&
         std::ranges::any_of(
             witness::Parse(frame).changes(), [&](const witness::Change& each) {
               return each.request() == log.method + " " + log.target &&
                      each.is_complete() &&
                      static_cast<double>(each.mark()) >= log.position;
             });
}

// A member stores without a sync that an entry is chosen, so the writer counts
// as a witness only while it runs.
bool MustLast(const WatchedLog& log) {
  return log.is_acknowledged &&
         (!log.is_reverted || log.has_witness ||
          (log.writer != nullptr && log.writer->alive()));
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

bool AreAgentsRegistered(Model& m) {
  return std::ranges::all_of(
      m.stack.product.cluster.agents(), [](AgentNode* agent) {
        return agent->role() != nullptr && agent->role()->registered();
      });
}

// Members that notice the revert of a peer take away its vote.
bool HasLostVotes(const WatchedLog& log) {
  return log.is_mixed &&
         std::ranges::any_of(log.servers, [](const LogServer& each) {
           return each.node->running() && each.Metric("log/quarantined") != 0;
         });
}

// A leader works until a witness has registered, but no longer.
void CheckVerdict(Model& m, const WatchedLog& log, const std::string& name) {
  constexpr char kLaw[] = "no witnessed change is lost without a report";
  const std::string& part = log.servers[0].part;
  Verdict verdict = Verdict::kSilent;
  const io::Instant end = m.now() + kTimeToElect;
  io::Instant unaware_at = m.now();
  m.checks.Await(kLaw, 2 * kTimeToElect, [&]() -> std::string {
    verdict = Judge(m, log, name);
    if (verdict == Verdict::kSilent || !AreAgentsRegistered(m))
      unaware_at = m.now();
    if (verdict == Verdict::kSilent && (!HasLostVotes(log) || m.now() < end))
      return part + " neither leads nor reports a loss";
    if (verdict != Verdict::kLost || !MustLast(log)) return "";
    const std::string deviation = "the leader of " + part + " lacks it";
    m.checks.Always(kLaw, m.now() - unaware_at < kTimeToNotice, deviation);
    return deviation;
  });
  m.checks.Always("only a log that was reverted reports a loss",
                  verdict != Verdict::kReported || log.is_reverted, part);
}

// Returns whether the log leads. It must, unless its disks are mixed.
bool AcceptUntilItLeads(Model& m, const WatchedLog& log) {
  // The agents need some time to find a new leader, and to report to it.
  const io::Instant end = m.now() + 2min;
  io::Instant since = m.now();
  m.checks.Await("a log goes on once its loss is accepted", 3min, [&] {
    const auto server =
        std::ranges::find_if(log.servers, &LogServer::ReportsLoss);
    if (server != log.servers.end()) {
      m.Note("the loss of " + server->part + " is accepted");
      const absl::Status status = AcceptLoss(*server);
      m.checks.Always("a loss can be accepted", status.ok() || log.is_mixed,
                      status.message());
    }
    if (std::ranges::none_of(log.servers, &LogServer::leads)) since = m.now();
    return m.now() - since < 15s && (!log.is_mixed || m.now() < end)
               ? log.servers[0].part + " does not lead"
               : "";
  });
  return m.now() - since >= 15s;
}

void Revert(Model& m, const Snapshots& to, const LogServer& server) {
  m.Note(server.node->name() + " is reverted");
  to.Revert(server);
}

// The cluster is calm, so every agent must become a witness. The servers alone
// are reverted, and the model goes on from the snapshot.
bool RevertServers(Model& m) {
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
  for (WatchedLog& log : logs) {
    SendChange(m, log);
    m.checks.Always("a host that leads takes a change", log.is_acknowledged);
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
    size_t reverted = 0;
    for (const LogServer& server : log.servers) {
      if (m.Chance(percent)) {
        Revert(m, earlier, server);
        ++reverted;
      } else if (server.part == backup::kMastersPart) {
        later.Revert(server);  // A master keeps its checkers until it restarts.
      }
    }
    log.is_reverted = reverted > 0;
    log.is_mixed = reverted > 0 && reverted < log.servers.size();
  }
  for (WatchedLog& log : logs) {
    CheckVerdict(m, log, name);
    if (!log.is_reverted) continue;
    if (std::exchange(log.is_mixed, false) || m.Has("later disks", 30)) {
      m.Note(log.servers[0].part + " gets its later disks back");
      GoBackTo(m, later_moment);
      for (const LogServer& server : log.servers) later.Revert(server);
    }
    AcceptUntilItLeads(m, log);
  }
  Recover(m);
  // The model knows neither the job nor the group.
  Call(m, logs[1].servers[0], logs[1].target, "DELETE");
  Call(m, logs[2].servers[0], "/v1/scheduler/job/" + name, "DELETE");
  return true;
}

// Reverts none of the log's disks, all of them at once, or some one by one.
void RevertAnyOf(Model& m, WatchedLog& log) {
  const int way = m.Draw(0, 2);
  const auto common = m.OneOf(m.snapshots);
  for (const LogServer& server : log.servers) {
    if (way == 0 || (way == 2 && m.Chance(30))) continue;
    Revert(m, way == 2 && m.Chance(50) ? *m.OneOf(m.snapshots) : *common,
           server);
    log.is_reverted = true;
    if (way == 2 && m.Chance(30)) m.stack.world.RunFor(m.Draw(0, 2000) * 1ms);
  }
  log.is_mixed = log.is_reverted && way == 2 && log.servers.size() > 1;
}

void RevertAnyAgents(Model& m) {
  Cluster& cluster = m.stack.product.cluster;
  const int percent = m.OneOf<int>({0, 40, 70, 100});
  for (AgentNode* agent : cluster.agents()) {
    if (!m.Chance(percent)) continue;
    m.Note(agent->name() + " is reverted");
    m.stack.faults.PowerOff(*agent, m.Seconds(1, 10));
    RestoreDisk(cluster, *agent, m.OneOf(m.snapshots)->DiskOf(*agent));
  }
}

// The faults and the user's earlier work go on meanwhile. Rows are lost with an
// agent's disk, so only the logs are judged afterwards.
void RevertAnyDisks(Model& m) {
  Product& product = m.stack.product;
  World& world = m.stack.world;
  const std::string name = absl::StrCat("note", m.Draw(0, 999999));
  std::vector<WatchedLog> logs = LogsOf(product, name);
  m.is_outdated = true;
  m.ambush.CallOff();
  for (WatchedLog& log : logs) SendChange(m, log);
  world.RunFor(m.Draw(0, m.Chance(30) ? 100 : 4000) * 1ms);
  for (WatchedLog& log : logs) RevertAnyOf(m, log);
  RevertAnyAgents(m);
  for (WatchedLog& log : logs) {
    log.has_witness = std::ranges::any_of(
        product.cluster.agents(),
        [&](AgentNode* agent) { return IsWitness(*agent, log); });
  }
  world.RunFor(m.Seconds(0, 30));
  m.stack.faults.Release();
  m.stack.faults.End();
  world.RunFor(
      std::max<io::Duration>(m.stack.faults.quiet_at() - m.now(), 15s));
  for (const WatchedLog& log : logs) {
    CheckVerdict(m, log, name);
    // The agents' reports reach a framework only through a leading master.
    if (!AcceptUntilItLeads(m, log) && &log == &logs.front()) return;
  }
}

}  // namespace

void MayRevertAnyDisks(Model& m, int step) {
  Cluster& cluster = m.stack.product.cluster;
  if (step == 1) {
    // The checkers of the masters' log know only one history.
    cluster.checks().MastersRestored();
    for (MasterNode* master : cluster.masters()) m.Restart(*master);
  }
  if (m.snapshots.empty() || m.Chance(20)) {
    m.Note("all hosts get a snapshot");
    m.snapshots.push_back(std::make_shared<Snapshots>(m.stack.product));
  }
  // A former server and a retirement would act on the outdated model.
  if (step >= m.Knob("steps-revert-at") && !m.has_former_server && !m.on_tick)
    RevertAnyDisks(m);
}

std::vector<Step> RevertSteps() { return {{"step-revert", 1, RevertServers}}; }

}  // namespace quorate::sim::stack::model
