// `mesos simulate` against the cluster that it has been asked about.
//
// WhatIf.PredictsRandomEventsOnRandomClusters predicts random events on a
// random cluster, carries them out, and compares the results.

#include <algorithm>
#include <functional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "scenarios/import/original_cluster.h"
#include "scenarios/scenario.h"
#include "sim/simulate/report/views.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::Substitute;

// One interval between pings, and the slack of checks and offers.
constexpr double kTimeToleranceSeconds = 30;
constexpr char kPatientCheck[] =
    "'healthChecks': [{'protocol': 'HTTP', 'gracePeriodSeconds': 10, "
    "'intervalSeconds': 5, 'timeoutSeconds': 2, 'maxConsecutiveFailures': 0}]";
constexpr char kReadinessCheck[] =
    "'readinessChecks': [{'portName': 'web', 'intervalSeconds': 2, "
    "'timeoutSeconds': 1}]";
constexpr char kEarlyCheck[] =
    "'healthChecks': [{'protocol': 'HTTP', 'path': '/alive', "
    "'gracePeriodSeconds': 5, 'intervalSeconds': 5, 'timeoutSeconds': 2}]";
constexpr char kNamedVolume[] =
    "'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'data', "
    "'mode': 'RW', 'external': {'name': 'rows'}}]}";

// A sequence of events, as flags and as actions on the original.
struct Happenings {
  void Add(const std::string& flag, const std::function<void()>& action) {
    flags.push_back(flag);
    actions.push_back(action);
  }
  void Lose(size_t host) {
    Add(StrCat("--lose=n", host), [&c = c, host] { c.Lose(host); });
  }
  void Wait(int seconds) {
    Add(StrCat("--wait=", seconds, "secs"),
        [&c = c, seconds] { c.world.RunFor(seconds * 1s); });
  }
  void Scale(const std::string& id, uint64_t count) {
    Add(StrCat("--scale=", id, "=", count), [&c = c, id, count] {
      c.CallMarathon("PUT", "/v2/apps" + id,
                     StrCat("{'instances': ", count, "}"));
    });
  }

  OriginalCluster& c;
  std::vector<std::string> flags;
  std::vector<std::function<void()>> actions;
};

// Empty if what has happened is within the ranges of `outcome`.
std::string Difference(const OriginalCluster& c,
                       const whatif::Outcome& outcome) {
  const auto within = [](double value, const whatif::SeedRange& range) {
    return range.low() <= value && value <= range.high();
  };
  for (const auto& [id, real] : c.served()) {
    const auto app =
        std::find_if(outcome.apps().begin(), outcome.apps().end(),
                     [&](const auto& each) { return each.id() == id; });
    const double took = std::chrono::duration<double>(real.last_change).count();
    const bool agrees =
        app == outcome.apps().end()
            ? real.fewest == real.before && real.now == real.before
            : real.before == app->before() &&
                  within(real.fewest, app->fewest()) &&
                  within(real.now, app->after()) &&
                  (!app->has_recovered_at() ||
                   took <= app->recovered_at().high() + kTimeToleranceSeconds);
    if (agrees) continue;
    return Substitute("$0 went from $1 over $2 to $3 instances in $4 s", id,
                      real.before, real.fewest, real.now, took);
  }
  return "";
}

// Exports, predicts, carries the events out, and compares. Returns the verdict.
whatif::Verdict Compare(Happenings events) {
  OriginalCluster& c = events.c;
  c.Export();
  whatif::Report report = c.Predict(events.flags);
  const whatif::Verdict verdict = report.verdict();
  for (const auto& action : events.actions) action();
  c.world.RunFor(static_cast<int>(report.outcomes(0).seconds()) * 1s + 2min);
  // Only a good verdict promises to have tried many seeds.
  if (verdict != whatif::FINE && !Difference(c, report.outcomes(0)).empty()) {
    events.flags.emplace_back("--seeds=40");
    report = c.Predict(events.flags);
  }
  std::string difference = Difference(c, report.outcomes(0));
  if (!report.gaps().empty()) difference = "the export has a gap";
  for (const std::string& gap : report.outcomes(0).gaps()) {
    if (absl::StrContains(gap, "--limit")) difference = gap;
  }
  if (c.cluster().Leader() == nullptr &&
      !absl::StrContains(whatif::ReportText(report),
                         "masters have no quorum")) {
    difference = "no master leads";
  }
  if (!difference.empty() && !c.world.failure()) {
    c.world.FailExpectation(StrCat("the prediction is wrong: ", difference,
                                   "\n", whatif::ReportText(report)));
  }
  return verdict;
}

void DrawWork(io::Random& random, OriginalCluster& c) {
  const auto size = [&] {
    const double cpus = 0.5 * static_cast<double>(1 + random.Below(3));
    return Substitute("'cpus': $0, 'instances': $1", cpus, 2 + random.Below(2));
  };
  c.PutApp("/logs", "'cpus': 0.25, 'labels': {'QUORATE_MODE': 'every-agent'}");
  c.PutApp("/db", StrCat("'cpus': 0.5, ", kNamedVolume));
  c.CallMarathon(
      "PUT", "/v2/apps/step",
      "{'cmd': 'true', 'cpus': 0.1, 'labels': {'QUORATE_MODE': 'once'}}");
  c.world.RunFor(10s);
  c.PutApp("/web", size());
  for (const auto& [id, fields, warm_up] :
       std::vector<std::tuple<std::string, std::string, int>>{
           {"/unique", "'constraints': [['hostname', 'UNIQUE']]", 0},
           {"/indexed", "'labels': {'QUORATE_INDEXED': 'true'}", 0},
           {"/checked", kPatientCheck, 45},
           {"/ready", StrCat(kReadinessCheck, ",", kEarlyCheck), 45}}) {
    c.world.RunFor(2s);
    if (random.Below(2) == 0)
      c.PutApp(id, StrCat(size(), ",", fields), warm_up);
  }
  if (random.Below(2) == 0) c.AddPod("/pod", 2, 45);
  c.Settle();
  if (random.Below(3) == 0) return;
  // Runs fill the rest, until one has to wait.
  for (int i = 0; i == 0 || !c.HostsOf(StrCat("run", i - 1)).empty(); ++i) {
    c.AddJob(StrCat("run", i),
             StrCat("'command': 'sleep 86400', 'cpus': 1, 'preemptible': ",
                    random.Below(4) > 0 ? "true" : "false"));
    c.world.RunFor(2s);
  }
}

void DrawEvents(io::Random& random, size_t hosts, Happenings& events) {
  OriginalCluster& c = events.c;
  const size_t host = random.Below(hosts);
  switch (random.Below(6)) {
    case 0:
      return events.Add(StrCat("--drain=n", host),
                        [&c, host] { c.Drain(host); });
    case 1:
      return events.Add(StrCat("--lose=@zone:z", host % 3), [&c, host, hosts] {
        for (size_t i = host % 3; i < hosts; i += 3) c.Lose(i);
      });
    case 2:
      events.Scale("/web", 1 + random.Below(5));
      events.Wait(150);
      break;
    case 3:
      events.Lose((host + 1 + random.Below(hosts - 1)) % hosts);
      events.Wait(random.Below(2) == 0 ? 100 : 300);
      break;
    case 4:
      events.Add(
          "--deploy={id: web; cmd: sleep 999999; cpus: 1; instances: 3}.yaml",
          [&c] {
            c.CallMarathon(
                "PUT", "/v2/apps/web",
                "{'cmd': 'sleep 999999', 'cpus': 1, 'instances': 3}");
          });
      return;
    default:
      break;
  }
  events.Lose(host);
}

SCENARIO(WhatIf, PredictsRandomEventsOnRandomClusters) {
  const auto random = world.NewRandom(kScenarioStream);
  std::vector<std::string> agents(4 + random->Below(4));
  for (std::string& cpus : agents) cpus = StrCat("cpus:", 2 + random->Below(3));
  marathon::MarathonOptions options;
  options.engine.replace_on_suspicion = random->Below(2) == 0;
  OriginalCluster c(world, agents, options);
  DrawWork(*random, c);
  Happenings events{c, {"--run_time=1days"}};
  DrawEvents(*random, agents.size(), events);
  Compare(events);
}

SCENARIO(WhatIf, TheCopyPlacesAsTheOriginalDoes) {
  OriginalCluster c(world, std::vector<std::string>(6, "cpus:4"));
  c.PutApp("/web", "'instances': 0");
  c.Settle();
  c.Export();
  c.PutApp("/web", "'instances': 1");
  REQUIRE_SOON(c.HostsOf("/web").size() == 1, 1min);
  const whatif::Report report =
      c.Predict({"--scale=web=1", "--wait=30secs",
                 StrCat("--lose=n", c.HostsOf("/web")[0]), "--wait=1secs",
                 "--limit=1secs", "--seeds=4"});
  REQUIRE_NOW(report.outcomes(0).apps_size() == 1);
  const bool is_lost_in_every_seed =
      report.outcomes(0).apps(0).after().high() == 0;
  EXPECT_NOW(is_lost_in_every_seed);
}

SCENARIO(WhatIf, AVolumeWithoutAUserStillBindsItsApp) {
  OriginalCluster c(world, std::vector<std::string>(3, "cpus:4"));
  c.PutApp("/db", kNamedVolume);
  c.Settle();
  REQUIRE_NOW(c.HostsOf("/db").size() == 1);
  Happenings events{c};
  events.Lose(c.HostsOf("/db")[0]);
  events.Wait(30);
  events.Scale("/db", 1);
  c.PutApp("/db", "'instances': 0");
  c.Settle();
  EXPECT_NOW(Compare(events) == whatif::DEGRADED);
}

SCENARIO(WhatIf, RunsGiveWayInTheCopyToo) {
  OriginalCluster c(world, std::vector<std::string>(2, "cpus:2"));
  c.PutApp("/web", "'cpus': 2");
  c.Settle();
  c.AddJob("run", "'command': 'sleep 86400', 'cpus': 2, 'preemptible': true");
  REQUIRE_SOON(c.HostsOf("run").size() == 1, 1min);
  Happenings events{c, {"--run_time=1days"}};
  events.Scale("/web", 2);
  EXPECT_NOW(Compare(events) == whatif::DEGRADED);
  EXPECT_NOW(c.HostsOf("/web").size() == 2 && c.HostsOf("run").empty());
}

SCENARIO(WhatIf, KnowsHowLongInstancesTakeToServe) {
  // The hosts of the masters have no room.
  OriginalCluster c(world, {"cpus:0.1", "cpus:0.1", "cpus:0.1", "cpus:8",
                            "cpus:8", "cpus:8"});
  c.PutApp("/checked", StrCat("'instances': 2, ", kPatientCheck), 45);
  world.RunFor(5s);
  c.PutApp("/ready", StrCat("'instances': 2, ", kReadinessCheck), 45);
  world.RunFor(5s);
  c.AddPod("/pod", 2, 45);
  c.Settle();
  const std::vector<size_t> hosts = c.HostsOf("/ready");
  REQUIRE_NOW(hosts.size() == 2);
  Happenings events{c};
  events.Lose(hosts[0]);
  events.Wait(112);
  events.Lose(hosts[1]);
  EXPECT_NOW(Compare(events) == whatif::BELOW_MINIMUM);
  EXPECT_NOW(c.served().size() == 3);
  for (const auto& [id, app] : c.served()) EXPECT_NOW(app.fewest == 0);
}

SCENARIO(WhatIf, KnowsMembersFlagsRunTimesAndVersions) {
  marathon::MarathonOptions options;
  options.rules.mesos_role = "shop";
  options.engine.default_accepted_resource_roles = {"*"};
  OriginalCluster c(world, {"cpus:3.5", "cpus(shop):4"}, options);
  c.PutApp("/web", kPatientCheck);
  c.AddJob("parent", "'command': 'true', 'schedule': 'R//PT15S'");
  c.AddJob("child", "'command': 'true', 'parents': ['parent']");
  for (sim::MasterNode* master : c.cluster().masters()) {
    if (master->leads()) continue;
    master->LosePower();
    break;
  }
  c.Settle();
  c.Export();
  EXPECT_NOW(c.Predict({"--scale=web=3", "--wait=1mins"}).verdict() ==
             whatif::FINE);
  EXPECT_NOW(c.Predict({"--scale=web=4"}).verdict() == whatif::DEGRADED);
  EXPECT_NOW(c.Predict({"--lose_masters=1"}).outcomes(0).problems_size() == 1);

  c.CallMarathon("PUT", "/v2/apps/web", "{'cmd': 'exit 1'}");
  c.Settle();
  c.Export();
  const whatif::Outcome outcome = c.Predict({"--scale=web=2"}).outcomes(0);
  EXPECT_NOW(
      outcome.gaps_size() == 1 &&
      absl::StrContains(outcome.gaps(0), "if its current version works"));
}

}  // namespace
}  // namespace quorate::scenarios
