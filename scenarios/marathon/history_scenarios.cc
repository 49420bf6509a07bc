// The lasting history of events, and the output and usage of ended tasks.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/framework/history/history.h"
#include "core/protocol/client/events.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::scenarios {
namespace {

std::vector<client::PastEvent> EventsOf(MarathonCluster& c,
                                        const std::string& name,
                                        const std::string& kind) {
  auto list =
      client::As<client::PastEventList>(c.Get("/quorate/history?name=" + name));
  std::erase_if(list.events, [&](const auto& e) { return e.kind != kind; });
  return list.events;
}

using Counts = std::vector<int64_t>;

Counts CountsOf(MarathonCluster& c, const std::string& name,
                const std::string& kind) {
  Counts counts;
  for (const auto& event : EventsOf(c, name, kind))
    counts.push_back(event.count);
  return counts;
}

void RestartEverything(sim::World& world, MarathonCluster& c) {
  const auto restart = [](const auto& nodes) {
    for (auto* node : nodes) node->Kill();
    for (auto* node : nodes) node->Restart();
  };
  restart(c.marathon.instances());
  restart(c.cluster.masters());
  restart(c.cluster.agents());
  world.RunFor(90s);
}

SCENARIO(History, AMemoryKillOutlastsACrashLoopAndEveryRestart) {
  MarathonCluster c(world, 2);
  for (sim::AgentNode* node : c.cluster.agents()) {
    node->ChangeFlags([](auto& flags) {
      flags.isolation.memory = true;
      flags.gc_delay = 24h;
    });
  }
  RestartEverything(world, c);
  c.Put("/web",
        "'cmd': 'echo last words; sleep 50; allocate 500; sleep 1000', "
        "'mem': 32");
  world.RunFor(65s);
  c.Put("/web", "'cmd': 'exit 7', 'backoffFactor': 1", "?force=true");
  world.RunFor(200s);
  c.Put("/web", "'instances': 1", "?force=true");
  world.RunFor(10s);
  const Counts crashes = CountsOf(c, "/web", "failed");
  EXPECT_NOW(crashes.size() == 1 &&
             crashes[0] > history::EntryTable::kMaxPerKind);
  RestartEverything(world, c);
  EXPECT_NOW(CountsOf(c, "/web", "failed") == crashes);
  EXPECT_NOW(CountsOf(c, "/web", "changed") == Counts(2, 1));
  const auto kills = EventsOf(c, "/web", "out-of-memory");
  EXPECT_NOW(kills.size() == 1);
  if (kills.empty()) return;
  const json::Value output = c.Get(
      absl::StrCat("/quorate/tasks/", kills[0].task_id, "/stdout?offset=0"));
  EXPECT_NOW(absl::StrContains(output["data"].AsString(), "last words"));
}

std::vector<client::PastEvent> EndedTasksOf(MarathonCluster& c,
                                            const std::string& name) {
  return EventsOf(c, name + "&tasks=true", "failed");
}

http::Response OutputOf(MarathonCluster& c, const std::string& task_id,
                        const std::string& query = "") {
  return c.Call("GET", absl::StrCat("/quorate/tasks/", task_id,
                                    "/stdout?offset=0", query));
}

SCENARIO(History, TheFirstCrashOfALoopIsReadUnderANewAgentId) {
  marathon::MarathonOptions options;
  options.rules.mesos_role = "apps";
  sim::Remote remote;
  MarathonCluster c(world, 1, options);
  sim::AgentNode& agent = *c.cluster.agents()[0];
  agent.ChangeFlags([&](auto& flags) {
    flags.gc_delay = 24h;
    sim::AddProvisioningSteps(agent, remote, {}, &flags);
  });
  RestartEverything(world, c);
  c.Put("/web",
        "'cmd': 'printenv MESOS_TASK_ID; exit 7', 'backoffFactor': 1, "
        "'labels': {'QUORATE_MAX_FAILURES': '70'}");
  c.Call(
      "POST", "/v2/pods",
      "{'id': '/db', 'labels': {'QUORATE_MAX_FAILURES': '3'}, "
      "'scheduling': {'unreachableStrategy': 'disabled', 'upgrade': "
      "{'minimumHealthCapacity': 0, 'maximumOverCapacity': 0}}, "
      "'volumes': [{'name': 'data', 'persistent': {'size': 8}}], "
      "'containers': [{'name': 'main', 'resources': {'cpus': 0.1, 'mem': 32}, "
      "'volumeMounts': [{'name': 'data', 'mountPath': 'data'}], "
      "'exec': {'command': {'shell': 'printenv MESOS_TASK_ID; exit 7'}}}]}");
  world.RunFor(4min);
  const std::string former = agent.id();
  REQUIRE_NOW(agent.role() != nullptr);
  agent.process()->Run([&] { agent.role()->ShutDown(); });
  c.cluster.AwaitExit(agent, io::kExitOk, 30s);
  agent.Restart();
  world.RunFor(30s);
  RestartEverything(world, c);
  EXPECT_NOW(agent.id() != former);
  for (const auto& [name, count] : {std::pair("/web", 70), {"/db", 3}}) {
    EXPECT_NOW(CountsOf(c, name, "suspended") == Counts{1});
    const auto ended = EndedTasksOf(c, name);
    EXPECT_NOW(std::ssize(ended) == count);
    if (ended.empty()) return;
    const std::string& first = ended[0].task_id;
    EXPECT_NOW(absl::StrContains(OutputOf(c, first).body, first + "\\n"));
    const std::string host = "&host=" + ended[0].hosts.at(0);
    EXPECT_NOW(OutputOf(c, first, host + "/other").status == 410);
  }
}

SCENARIO(History, FailedChecksMovesAndLostHostsAreRecorded) {
  MarathonCluster c(world);
  c.Put("/sick",
        "'env': {'STATUS': '500'}, 'healthChecks': [{'intervalSeconds': 2, "
        "'gracePeriodSeconds': 0}]");
  c.Put(
      "/checked",
      "'healthChecks': [{'protocol': 'COMMAND', 'command': {'value': 'false'}, "
      "'intervalSeconds': 2, 'delaySeconds': 0, 'gracePeriodSeconds': 0}]");
  c.Put("/web", "'instances': 1");
  world.RunFor(30s);
  for (const char* kind : {"check-failed", "unhealthy"}) {
    const auto events = EventsOf(c, "/sick", kind);
    EXPECT_NOW(events.size() == 1 && events[0].count > 1);
    if (events.empty()) return;
    EXPECT_NOW(absl::StrContains(events[0].message, "500"));
  }
  const auto kills = EventsOf(c, "/checked", "unhealthy");
  EXPECT_NOW(kills.size() == 1 && !kills[0].task_id.empty());
  EXPECT_NOW(EventsOf(c, "/checked", "stopped").empty());
  c.Call("DELETE", "/v2/apps/checked?force=true");
  c.Call("DELETE", "/v2/apps/sick?force=true");
  const auto agent = [&] {
    return *c.workload("/web").instances.all().begin()->second.agent;
  };
  EXPECT_NOW(c.Count("/web") == 1);
  if (c.Count("/web") == 0 || c.workload("/web").instances.all().empty())
    return;
  c.Call("PUT", "/v2/quorate/drains/" + agent().id);
  world.RunFor(60s);
  EXPECT_NOW(CountsOf(c, "/web", "moving") == Counts{1});
  EXPECT_NOW(c.Count("/web") == 1);
  if (c.Count("/web") == 0 || c.workload("/web").instances.all().empty())
    return;
  const std::string host = "host:" + agent().hostname;
  c.Running("/web")[0]->agent->Kill();
  world.RunFor(5min);
  EXPECT_NOW(CountsOf(c, "/web", "unreachable") == Counts{1});
  for (const char* kind : {"unreachable", "lost"}) {
    EXPECT_NOW(std::ranges::count(EventsOf(c, host, kind), host,
                                  &client::PastEvent::name) == 1);
  }
  EXPECT_NOW(CountsOf(c, "/sick", "deleted") == Counts{1});
  EXPECT_NOW(CountsOf(c, "/si", "deleted").empty());
  EXPECT_NOW(c.Call("GET", "/quorate/history?since=night").status == 400);
}

SCENARIO(History, AHostThatAnswersAgainIsRecorded) {
  MarathonCluster c(world, 1);
  c.Put("/web", "'unreachableStrategy': 'disabled'");
  world.RunFor(30s);
  sim::AgentNode& agent = *c.cluster.agents()[0];
  c.cluster.Cut({agent}, c.cluster.Others(agent));
  world.RunFor(3min);
  c.cluster.Heal();
  world.RunFor(3min);
  // The app and the host have one line each.
  EXPECT_NOW(CountsOf(c, "", "returned") == Counts(2, 1));
}

SCENARIO(History, AnAgentKeepsAnHourOfUsage) {
  MarathonCluster c(world, 1);
  c.Put("/web", "'cmd': 'sleep 1800; allocate 20; sleep 1900'");
  world.RunFor(63min);
  const auto ended = EventsOf(c, "/web", "finished");
  EXPECT_NOW(ended.size() == 1);
  if (ended.empty()) return;
  const json::Value answer = c.Get(
      absl::StrCat("/quorate/tasks/", ended[0].task_id, "/usage-history"));
  const auto& samples = answer["history"].items();
  EXPECT_NOW(samples.size() >= 175 && samples.size() <= 181);
  if (samples.empty()) return;
  EXPECT_NOW(samples.back()["mem_rss_bytes"].AsInt() ==
             samples.front()["mem_rss_bytes"].AsInt() + (20 << 20));
}

// Returns the number of writes.
size_t SaveHistory(history::History& events, store::State& stored) {
  store::Transaction transaction;
  events.TakeChanges(transaction);
  for (const auto& [key, value] : transaction.changes()) {
    stored.erase(key);
    if (value) stored[key] = *value;
  }
  return transaction.changes().size();
}

SCENARIO(History, TheStoredRecordsAreFoldedAndBounded) {
  using history::History;
  store::State stored = {{"history:event:7", "damaged"}};
  History first;
  first.Load(stored);
  const io::WallTime now;
  for (int i = 0; i < 1000; ++i) first.Add({"/a", "started", ""}, now);
  EXPECT_NOW(SaveHistory(first, stored) == 2 && stored.size() == 1);
  EXPECT_NOW(SaveHistory(first, stored) == 0);

  History next;
  next.Load(stored);
  next.Add({"/a", "started", ""}, now + 29min);
  EXPECT_NOW(SaveHistory(next, stored) == 1 && stored.size() == 1);
  next.Add({"/a", "started", ""}, now + 60min);
  for (int i = 0; i < 200; ++i) {
    next.Add({"/a", "failed", absl::StrCat(i)}, now);
    SaveHistory(next, stored);
  }
  EXPECT_NOW(stored.size() == 2 + history::EntryTable::kMaxPerKind);

  for (int i = 0; i < 15000; ++i) {
    next.Add({.subject = absl::StrCat("/b", i),
              .kind = "failed",
              .message = std::string(1000, 'x'),
              .task = {{.id = "task"}}},
             now);
    SaveHistory(next, stored);
  }
  size_t bytes = 0;
  for (const auto& [key, value] : stored) bytes += key.size() + value.size();
  EXPECT_NOW(bytes <= History::kMaxEventBytes + History::kMaxTaskBytes);
  EXPECT_NOW(!next.FindTask("/b0", "task") && next.FindTask("/b14999", "task"));
}

SCENARIO(History, ANoisyTeamOrAppDisplacesOnlyItsOwnEvents) {
  using history::History;
  const auto team_of = [](const std::string& id) { return id.substr(0, 3); };
  io::WallTime now;
  const auto fail = [&](History& events, const std::string& name, int task) {
    events.Add({.subject = name,
                .kind = "failed",
                .message = std::string(500, 'x'),
                .task = {{.id = absl::StrCat(task)}}},
               now);
  };
  store::State stored;
  History first;
  for (const char* name : {"job:pay", "job:shop"}) {
    for (int i = 0; i < 2; ++i) fail(first, name, i);
  }
  for (int i = 0; i < 3000; ++i) fail(first, "job:shop-loop", i);
  SaveHistory(first, stored);
  History next;
  next.Load(stored, team_of);
  for (int i = 3000; i < 5000; ++i) fail(next, "job:shop-loop", i);
  const bool quiet_job_is_kept = next.FindTask("job:shop", "0") != nullptr;
  EXPECT_NOW(quiet_job_is_kept);
  EXPECT_NOW(!next.FindTask("job:shop-loop", "1000") &&
             next.FindTask("job:shop-loop", "2000"));
  now += 8 * 24h;
  for (int i = 5000; i < 5010; ++i) fail(next, "job:shop-loop", i);
  EXPECT_NOW(!next.FindTask("job:shop", "0"));
  for (int i = 0; i < 12000; ++i) fail(next, absl::StrCat("job:shop", i), 0);
  EXPECT_NOW(!next.events().subjects().contains("job:shop"));
  EXPECT_NOW(next.events().subjects().contains("job:pay") &&
             next.FindTask("job:pay", "0"));
}

}  // namespace
}  // namespace quorate::scenarios
