// The list of problems and its webhook, under real commands.

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "glog/logging.h"
#include "io/guarded_path.h"
#include "io/isolation.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/stack.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

struct WatchedSite {
  explicit WatchedSite(sim::World& world) : stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    Tick();
    stack.mesos.login = sim::stack::LoginOf("admin");
    CHECK(stack.mesos.Run("alerts add alertmanager http://alerts.test")
              .status.ok());
  }

  void Tick() {
    stack.Tick();
    stack.world.After(250ms, "the user looks", [this] { Tick(); });
  }

  bool Answers(const std::string& command, int code, const char* text) {
    const sim::stack::Exit exit = stack.mesos.Run(command);
    const bool matches =
        exit.code == code && absl::StrContains(exit.output, text);
    if (!matches)
      stack.transcript.FailExpectation(command, " exits with ", exit.code, ": ",
                                       exit.output);
    return matches;
  }

  // Starts apps that can run only on `agent`.
  void Pin(int count, const char* command = "sleep 1000000") {
    for (int i = 0; i < count; ++i) {
      CHECK(
          stack.mesos
              .Deploy("app",
                      absl::StrCat(R"({"id":"/app)", i,
                                   R"(","cpus":0.01,"mem":32,"cmd":")", command,
                                   R"(","constraints":[["hostname","IS",")",
                                   agent.ip(), R"("]]})"),
                      "--detach --no-verify")
              .status.ok());
    }
    stack.world.RunFor(25s);
  }

  const sim::Plan plan = sim::stack::CalmStackPlan(3);
  sim::stack::Stack stack;
  sim::stack::Product& product = stack.product;
  sim::stack::WebhookServer& webhook = product.webhook;
  sim::Node& agent = *product.cluster.agents()[0];
};

SCENARIO(Problems, ADeadHostIsOneMessageAndItsReturnAnother) {
  WatchedSite site(world);
  site.Pin(8);
  REQUIRE_NOW(site.Answers("status", 0, "problems   none"));
  site.stack.faults.PowerOff(site.agent, 3min);
  EXPECT_SOON(site.webhook.Fires("host_down"), 30s);
  EXPECT_NOW(site.webhook.firing.size() == 9);
  EXPECT_NOW(site.Answers("status", 3, "/app7 is down"));
  const auto apps = site.stack.mesos.Marathon({.target = "/v2/quorate/apps"});
  EXPECT_NOW(apps.value()["apps"][0]["status"].AsString() == "Waiting");
  world.RunFor(2min);
  EXPECT_NOW(site.webhook.news == 1);
  EXPECT_SOON(site.webhook.firing.empty(), 4min);
  EXPECT_NOW(site.webhook.news == 2 &&
             site.Answers("status", 0, "problems   none"));
}

SCENARIO(Problems, ADrainedHostThatIsSwitchedOffIsOnlyAWarning) {
  WatchedSite site(world);
  REQUIRE_NOW(site.stack.mesos.Run("drain " + site.agent.ip()).status.ok());
  site.stack.faults.PowerOff(site.agent, 1h);
  // The master first suspects the agent, and later marks it as unreachable.
  for (const auto time : {30s, 180s}) {
    world.RunFor(time);
    const std::string listed =
        site.stack.mesos.Master({.target = "/ui/problems"}).value_or("");
    EXPECT_NOW(absl::StrContains(listed, "host_drained"));
    EXPECT_NOW(!absl::StrContains(listed, "critical"));
  }
}

SCENARIO(Problems, MessagesOutliveTheLeaderAndAnOutageOfTheWebhook) {
  WatchedSite site(world);
  site.webhook.refuses = true;
  EXPECT_NOW(site.Answers("alerts add ntfy http://other.test/x", 1,
                          "HTTP status 503"));
  site.Pin(1, "exit 1");
  EXPECT_NOW(site.stack.mesos.Run("delete --force /app0").status.ok());
  world.RunFor(90s);
  EXPECT_NOW(site.Answers("status", 3, "the webhook alertmanager fails"));
  site.stack.faults.PowerOff(*site.product.cluster.Leader(), 1h);
  world.RunFor(1s);
  site.webhook.refuses = false;
  EXPECT_SOON(site.webhook.ended.contains("app_down:app:/app0"), 30s);
}

SCENARIO(Problems, ARefusedMessageHoldsUpNoOther) {
  WatchedSite site(world);
  site.webhook.rejected_text = "/app0";
  site.Pin(1, "exit 1");
  EXPECT_SOON(site.webhook.rejections > 0, 1min);
  EXPECT_SOON(site.webhook.Fires("webhook_failing"), 5min);
}

SCENARIO(Problems, ASilentMarathonResolvesNothing) {
  WatchedSite site(world);
  site.Pin(1, "exit 1");
  EXPECT_SOON(site.webhook.Fires("app_down"), 5s);
  EXPECT_NOW(site.Answers("status", 3, "/app0 is down") &&
             site.Answers("status --ignore_apps", 0, "/app0 is down"));
  for (sim::Node* each : site.product.marathon.instances())
    site.stack.faults.PowerOff(*each, 1h);
  site.stack.faults.PowerOff(*site.product.cluster.Leader(), 1h);
  world.RunFor(2min);
  EXPECT_NOW(site.webhook.Fires("app_down") &&
             site.webhook.Fires("framework_down"));
  EXPECT_NOW(absl::StrContains(
      site.stack.mesos.Master({.target = "/ui/problems"}).value_or(""),
      "killed after 520weeks"));
}

SCENARIO(Problems, TheHeartbeatEndsWithTheMajority) {
  WatchedSite site(world);
  EXPECT_NOW(
      site.Answers("alerts add heartbeat https://beat.test/key", 0, "stored"));
  world.RunFor(150s);
  EXPECT_NOW(site.webhook.heartbeats == 4);
  const sim::Node* leader = site.product.cluster.Leader();
  for (sim::Node* each : site.product.cluster.masters()) {
    if (each != leader) site.stack.faults.PowerOff(*each, 1h);
  }
  world.RunFor(3min);
  EXPECT_NOW(site.webhook.heartbeats == 4);
}

SCENARIO(Problems, ADiskIsListedBeforeItIsFull) {
  WatchedSite site(world);
  sim::FileSystem& files = site.agent.files();
  sim::AppendToFile(files, "/big",
                    std::string(files.capacity / 100 * 91 - files.used(), 'x'));
  EXPECT_SOON(site.webhook.Fires("disk_filling"), 30s);
  EXPECT_NOW(!site.webhook.Fires("disk_full"));
  // Nobody has made space while the host is down.
  site.stack.faults.PowerOff(site.agent, 1h);
  world.RunFor(2min);
  EXPECT_NOW(site.webhook.Fires("host_down") &&
             site.webhook.Fires("disk_filling"));
}

SCENARIO(Problems, AnAppThatRunsBetweenItsCrashesIsListed) {
  WatchedSite site(world);
  site.Pin(1, "sleep 50; exit 1");
  EXPECT_SOON(site.webhook.Fires("app_failing:app:/app0"), 3min);
}

SCENARIO(Problems, ASilentBalancerIsMissedUntilItIsForgotten) {
  WatchedSite site(world);
  const std::string id = "balancer_silent:host:lb:lb-external";
  const std::string route = "app_route:app:/app0";
  site.Pin(1);
  for (int i = 0; i < 6; ++i, world.RunFor(30s)) {
    REQUIRE_NOW(
        site.stack.mesos
            .Marathon(
                {.method = "PUT",
                 .target = "/v2/quorate/balancers/lb-external",
                 .body = R"({"problems":[{"id":"/app0","message":"No."}]})"})
            .ok());
  }
  REQUIRE_NOW(site.webhook.Fires(route));
  EXPECT_SOON(site.webhook.Fires(id), 90s);
  site.product.marathon.Leader()->LosePower();
  world.RunFor(2min);
  EXPECT_NOW(site.webhook.Fires(id) && !site.webhook.ended.contains(id));
  EXPECT_NOW(!site.webhook.ended.contains(route));
  EXPECT_NOW(site.Answers("balancer --forget=lb", 1, "lists no load balancer"));
  EXPECT_NOW(site.Answers("balancer --forget=lb-external", 0, ""));
  EXPECT_SOON(
      site.webhook.ended.contains(id) && site.webhook.ended.contains(route),
      90s);
}

SCENARIO(Problems, ACertificateIsListedInItsLastFifth) {
  WatchedSite site(world);
  REQUIRE_NOW(!site.product.balancers.empty());
  sim::HaproxyNode& balancer = *site.product.balancers.front();
  balancer.certificate_life = 5min;
  balancer.Kill();
  balancer.Restart();
  world.RunFor(230s);
  EXPECT_NOW(!site.webhook.Fires("certificate_expiring"));
  EXPECT_SOON(site.webhook.Fires("certificate_expiring"), 70s);
  EXPECT_NOW(site.Answers("status", 0, "/site.pem"));
}

SCENARIO(Problems, ASilentNameServerIsMissedUntilItIsForgotten) {
  WatchedSite site(world);
  world.RunFor(10s);
  sim::Node& server = *site.product.name_servers.front();
  const std::string forget = "balancer --forget=dns@" + server.ip();
  server.LosePower();
  EXPECT_SOON(site.webhook.Fires("name_server_silent"), 90s);
  site.product.marathon.Leader()->LosePower();
  world.RunFor(90s);
  EXPECT_NOW(site.Answers("status", 3, forget.c_str()));
  EXPECT_NOW(site.Answers(forget, 0, ""));
  EXPECT_SOON(!site.webhook.Fires("name_server_silent"), 90s);
}

SCENARIO(Problems, AVolumeFillsItsDiskUntilItsAgentSaysOtherwise) {
  WatchedSite site(world);
  REQUIRE_NOW(site.stack.mesos
                  .Deploy("db", R"({"id":"/db","cpus":0.1,"mem":32,
      "cmd":"sleep 1000000","container":{"type":"MESOS","volumes":[
      {"containerPath":"data","mode":"RW","external":{"name":"rows"}}]}})")
                  .status.ok());
  const sim::stack::Instance db = site.stack.instances.history().back();
  sim::FileSystem& files = db.host->files();
  const std::string big =
      io::Unguard(db.spec.isolation->mounts.at(0).source) + "/big";
  sim::AppendToFile(files, big,
                    std::string(files.capacity / 100 * 91 - files.used(), 'x'));
  REQUIRE_SOON(site.webhook.Fires("volume_fills_disk"), 4min);
  site.stack.faults.PowerOff(*site.product.marathon.Leader(), 1min);
  world.RunFor(3min);
  EXPECT_NOW(site.webhook.Fires("volume_fills_disk"));
  site.stack.faults.PowerOff(*db.host, 7min);
  world.RunFor(6min);
  EXPECT_NOW(site.webhook.Fires("volume_unreachable"));
  for (const std::string& id : site.webhook.ended)
    EXPECT_NOW(!id.starts_with("volume_fills_disk"));
  files.capacity *= 2;
  EXPECT_SOON(site.webhook.firing.empty(), 5min);

  // A full disk is one problem.
  files.capacity = files.used();
  REQUIRE_SOON(site.webhook.Fires("disk_full"), 1min);
  world.RunFor(4min);
  EXPECT_NOW(!site.webhook.Fires("volume_fills_disk"));
}

SCENARIO(Problems, AnAgentThatADeploymentSkipsIsNamedAndListed) {
  WatchedSite site(world);
  const std::string rest = R"("cpus":0.1,"mem":32,"cmd":"sleep 1000000",
      "requirePorts":true,"portDefinitions":[{"port":31500}]})";
  REQUIRE_NOW(
      site.stack.mesos.Deploy("one", R"({"id":"/one",)" + rest).status.ok());
  const sim::stack::Exit exit = site.stack.mesos.Deploy(
      "all", R"({"id":"/all","labels":{"QUORATE_MODE":"every-agent"},)" + rest);
  if (!absl::StrContains(exit.output, "It has no instance on"))
    world.Fail(exit.output);
  EXPECT_SOON(site.webhook.Fires("app_degraded:app:/all"), 3min);
}

SCENARIO(Problems, AJobResumesAfterAClockWasAhead) {
  WatchedSite site(world);
  const auto post = [&](const char* name) {
    return site.stack.mesos
        .Deploy(
            name,
            absl::StrCat(
                R"({"name":")", name,
                R"(","command":"true","schedule":"R//PT1M","disk":1,"mem":32})"))
        .status.ok();
  };
  const auto successes = [&](const std::string& name) {
    return site.stack.mesos.Chronos({.target = "/v1/scheduler/job/" + name})
        .value()["successCount"]
        .AsInt();
  };
  const auto shift = [&](io::Duration offset) {
    for (sim::Node* each : site.product.cluster.masters())
      each->clock().SetWallOffset(offset);
    for (sim::Node* each : site.product.chronos.instances())
      each->clock().SetWallOffset(offset);
  };
  REQUIRE_NOW(post("early"));
  shift(48h);
  REQUIRE_NOW(post("late"));
  world.RunFor(40s);
  EXPECT_NOW(site.Answers("status", 3, "ahead of the others"));
  shift({});
  world.RunFor(15s);
  EXPECT_NOW(site.Answers("status", 0, "has runs in the future"));
  const int64_t early = successes("early"), late = successes("late");
  world.RunFor(4min);
  EXPECT_NOW(successes("early") >= early + 3 && successes("late") >= late + 3);
  EXPECT_NOW(site.Answers("status", 0, "problems   none"));
}

}  // namespace
}  // namespace quorate::scenarios
