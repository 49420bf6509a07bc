// Compose services without health checks, in upgrades and shutdowns.

#include <glog/logging.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/json/copy.h"
#include "scenarios/scenario.h"
#include "sim/containers/containers.h"
#include "sim/stack/kiosk.h"
#include "sim/stack/stack.h"
#include "sim/stack/stack_swarm.h"

namespace quorate::scenarios {
namespace {

using StallInstance = sim::stack::Instance;

sim::Plan PlanWithoutFaults(int master_hosts) {
  const sim::Plan drawn = sim::stack::DrawStackPlan(1);
  sim::Plan plan;
  for (sim::Plan::Knob knob : drawn.knobs()) {
    knob.value = knob.name == std::string("init-settings") ? 1 : knob.tame;
    if (knob.name == std::string("agents")) knob.value = 3;
    if (knob.name == std::string("master-hosts")) knob.value = master_hosts;
    plan.Add(knob);
  }
  return plan;
}

// The project "stall", whose sockets the scenario opens and closes.
struct Stall {
  explicit Stall(sim::World& world, int master_hosts = 0)
      : plan(PlanWithoutFaults(master_hosts)), stack(world, plan) {
    // Only the first instance opens its ports by itself.
    stack.instances.on_started = [this](const StallInstance& instance) {
      if (release > 1) Sockets(instance).listening.clear();
    };
    stack.instances.on_ended = [](const auto&) {};
    stack.mesos.login = sim::stack::LoginOf("admin");
    stack.product.remote.images["registry.test/a:1"].command = "sleep 1000000";
  }

  // Returns the newest instance 15 s later. `web` has further keys of that
  // service, and `rest` further services.
  const StallInstance& Deploy(const std::string& web,
                              const std::string& rest = "") {
    stack.mesos.files["/stall/compose.yaml"] = absl::StrCat(
        "services:\n  web: {image: registry.test/a:1, environment: [N=",
        ++release, "], ", web, "}\n  ", rest);
    // An extra fault may keep the first attempts from starting anything.
    for (int i = 0; i == 0 || (i < 20 && stack.instances.history().empty());
         ++i) {
      stack.mesos.Run("deploy /stall", {.interrupt_after = 5s});
      stack.world.RunFor(10s);
    }
    CHECK(!stack.instances.history().empty());
    return stack.instances.history().back();
  }

  static io::ContainerSockets& Sockets(const StallInstance& instance) {
    return instance.host->containers().sockets[instance.spec.id];
  }
  // Deploys `web` with these keys, which listens on `open`, and waits.
  sim::stack::Exit Run(const std::string& keys, std::vector<uint16_t> open,
                       const std::string& flags = "") {
    stack.instances.on_started = [open](const StallInstance& instance) {
      Sockets(instance).listening = open;
    };
    stack.mesos.files["/stall/compose.yaml"] = absl::StrCat(
        "services:\n  web: {image: registry.test/a:1, ", keys, "}\n");
    return stack.mesos.Run("deploy /stall" + flags);
  }
  // Requires a command to have had this result, and to have printed `text`.
  void Expect(const sim::stack::Exit& exit, bool succeeds,
              const std::string& text) {
    if (exit.status.ok() != succeeds || !absl::StrContains(exit.output, text))
      stack.transcript.FailExpectation(
          "expected ", succeeds ? "success" : "failure", " with '", text,
          "', but got: ", exit.output);
  }
  void Require(bool condition, const char* what) {
    if (!condition) stack.transcript.FailExpectation("expected that ", what);
  }
  bool Ends(const StallInstance& instance, io::Duration within) {
    return stack.world.RunUntil([&] { return instance.ended.has_value(); },
                                within);
  }
  bool Says(const std::string& target, const std::string& text) {
    const auto answer = stack.mesos.Marathon({.target = target});
    return answer.ok() && absl::StrContains(json::ToText(*answer), text);
  }

  sim::AgentNode& ShutDown(const StallInstance& instance, io::Duration within) {
    auto& host = static_cast<sim::AgentNode&>(*instance.host);
    host.process()->Later(0s, "SIGPWR",
                          [&] { host.role()->PrepareForPowerOff(); });
    Require(stack.world.RunUntil([&] { return !host.running(); }, within),
            "the agent exits in time");
    Require(instance.ended.has_value(), "the task has ended before the agent");
    host.LosePower();
    return host;
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  int release = 0;
};

SCENARIO(Readiness, ClosedPortOutlastsFailover) {
  Stall s(world);
  const auto& old = s.Deploy("ports: ['8001:80']");
  Stall::Sockets(old).listening = {80, 40000};
  const auto& next = s.Deploy("ports: ['8001:80']");
  s.stack.product.marathon.Leader()->LosePower();
  s.Require(!s.Ends(old, 4min), "the old instance stays");
  s.Require(s.Says("/v2/quorate/apps/stall/web", "listening on port 80"),
            "the wait is explained");
  Stall::Sockets(next).listening = {80, 40001};
  s.Require(s.Ends(old, 10s), "the new instance takes over");
}

SCENARIO(Readiness, ClosedPortFailsTheUpgrade) {
  Stall s(world);
  for (const char* keys : {"deploy: {update_config: {order: start-first}}",
                           "ports: ['8001:80']"}) {
    const auto& old = s.Deploy(keys);
    Stall::Sockets(old).listening = {80};
    world.RunFor(20s);
    const auto& next = s.Deploy(keys);
    s.Require(!s.Ends(next, 4min), "a slow start is allowed");
    s.Require(s.Ends(next, 2min) && !s.Ends(old, 20s),
              "the upgrade is rolled back");
    s.Require(s.Says("/quorate/history", "after 5 minutes"),
              "an event says why");
  }
  const std::string two = "ports: ['8001:80', '8002:81']";
  const auto& old = s.Deploy(two);
  Stall::Sockets(old).listening = {80, 81};
  world.RunFor(20s);
  const auto& next = s.Deploy(two);
  Stall::Sockets(next).listening = {80};
  s.Require(s.Ends(next, 6min) && !s.Ends(old, 20s),
            "one closed port of two is enough");
}

SCENARIO(Readiness, ConversionOfDataIsNotInterrupted) {
  Stall s(world);
  const std::string keys = "ports: ['8001:80'], volumes: ['data:/a']";
  const std::string volumes = "\nvolumes: {data: {}}";
  Stall::Sockets(s.Deploy(keys, volumes)).listening = {80};
  s.Require(!s.Ends(s.Deploy(keys, volumes), 7min), "the new instance stays");
  s.Require(
      s.Says("/v2/quorate/apps/stall/web", "not yet listening on port 80"),
      "the upgrade waits");
}

SCENARIO(Readiness, PortsMayChange) {
  Stall s(world);
  const auto& first = s.Deploy("ports: ['8001:80']");
  Stall::Sockets(first).listening = {80, 9100};
  const auto& second = s.Deploy("ports: ['8001:80']");
  Stall::Sockets(second).listening = {80};
  s.Require(!s.Ends(first, 25s), "an undeclared port is awaited");
  s.Require(s.Ends(first, 20s), "it is given up");
  s.Require(s.Says("/quorate/history", "port 9100"), "an event says so");
  s.Require(s.Says("/v2/quorate/apps", "without listening on port 9100"),
            "the warnings, which the command prints, say so");
  world.RunFor(10s);
  const auto& third = s.Deploy("ports: ['8001:8080']");
  s.Require(!s.Ends(second, 1min), "a renumbered port is awaited");
  Stall::Sockets(third).listening = {8080};
  s.Require(s.Ends(second, 10s), "its old number is not");
}

SCENARIO(Readiness, ConnectionsGetTheGracePeriod) {
  Stall s(world);
  const std::string keys = "expose: [80], stop_grace_period: 40s";
  const auto& first = s.Deploy(keys);
  Stall::Sockets(first).connections = 1;
  const auto& second = s.Deploy(keys);
  s.Require(!s.Ends(first, 25s), "a connection delays the stop");
  s.Require(s.Ends(first, 15s), "the grace period limits that");
  world.RunFor(10s);
  Stall::Sockets(second).connections = 1;
  s.Deploy(keys);
  Stall::Sockets(second).connections = 0;
  s.Require(s.Ends(second, 1s), "the stop follows the last connection");
}

// The new instance proves itself for 5 s, and the drain time is 3 s.
SCENARIO(Readiness, StopWaitsOnlyForThoseWhoRoute) {
  Stall s(world);
  s.stack.instances.on_started = [](const StallInstance& instance) {
    Stall::Sockets(instance).listening = {80};
  };
  const auto overlap = [&] {
    const StallInstance& old = s.stack.instances.history().back();
    const StallInstance& next = s.Deploy("ports: ['8001:80']");
    s.Require(s.Ends(old, 10s), "the old instance stops");
    return *old.ended - next.started;
  };
  s.Deploy("ports: ['8001:80']");
  world.RunFor(30s);
  const io::Duration calm = overlap();
  s.Require(calm > 5s && calm < 7s, "the stop follows the confirmations");

  s.stack.product.balancer.LosePower();
  s.Require(overlap() > 8s, "a silent load balancer gets the drain time");
  s.stack.product.balancer.Restart();
  world.RunFor(30s);

  s.Require(overlap() < 7s, "the load balancer confirms again");

  const StallInstance& old = s.stack.instances.history().back();
  s.stack.instances.on_started = [&](const StallInstance& instance) {
    Stall::Sockets(instance).listening = {80};
    for (sim::AgentNode* agent : s.stack.product.cluster.agents()) {
      if (agent == old.host || agent == instance.host) continue;
      world.After(4s, "an agent stalls", [agent] { agent->PauseFor(6s); });
    }
  };
  s.Require(overlap() > 8s, "a stalled agent gets the drain time");
}

SCENARIO(Readiness, AddressIsPrintedOnceItAnswers) {
  Stall s(world);
  s.stack.instances.on_started = [&](const StallInstance& instance) {
    Stall::Sockets(instance).listening.clear();
    world.After(2s, "it listens",
                [&instance] { Stall::Sockets(instance).listening = {80}; });
  };
  s.stack.mesos.files["/stall/compose.yaml"] =
      "services: {web: {image: registry.test/a:1, ports: ['8001:80', "
      "'82:81']}}";
  std::optional<io::Instant> printed;
  const auto note = [&](absl::string_view text) {
    if (absl::StrContains(text, "/stall/web answers at")) printed = world.now();
  };
  const auto exit = s.stack.mesos.Run("deploy /stall", {.on_output = note});
  const io::Instant started = s.stack.instances.history().back().started;
  s.Require(printed > started + 2s && printed < started + 3s,
            "the address follows the port");
  s.Require(absl::StrContains(exit.output, "8001") &&
                !absl::StrContains(exit.output, ":82\n") &&
                !absl::StrContains(exit.output, "port 82 of"),
            "only the open port is named");
  s.Require(exit.status.ok() && world.now() > started + 5s,
            "the verification goes on");
}

SCENARIO(Routes, AFirstDeploymentFailsUnlessAPublishedPortIsOpen) {
  Stall s(world);
  const std::string keys =
      "ports: ['8094:80'], labels: {QUORATE_DEPLOY_DEADLINE_SECONDS: '40'}";
  const std::string fault =
      "it listens on port 81, but not on the published port 80";
  const sim::stack::Exit failed = s.Run(keys, {81});
  s.Expect(failed, false, "1 of 1 running; " + fault);
  s.Expect(failed, false, "correct that port");
  s.Expect(s.stack.mesos.Run("status"), false, fault);
  s.Expect(s.Run(keys, {81}), false, "is not in effect");
  s.Expect(s.Run("ports: ['8094:81']", {81}), true, "succeeded");
  world.RunFor(1min);
  s.Expect(s.stack.mesos.Run("status"), true, "");
}

SCENARIO(Routes, AnUpgradeToAClosedPortIsRolledBack) {
  Stall s(world);
  const std::string check = "healthcheck: {test: 'true', interval: 1s}, ";
  s.Expect(s.Run(check + "ports: ['8094:80']", {80}), true, "succeeded");
  s.Expect(s.Run(check + "ports: ['8094:81']", {80}), false,
           "the rollback succeeded");
  s.Expect(s.Run(check + "ports: ['8094:80', '8095:81']", {80}), true,
           "does not listen on the published port 81");
  s.Expect(s.Run(check + "ports: ['8094:82']", {80}, " --no-verify"), true,
           "succeeded");
  world.RunFor(7min);
  s.Expect(s.stack.mesos.Run("status"), true, "not on the published port 82");
}

SCENARIO(Routes, AClosedPortRollsNoDatabaseBack) {
  Stall s(world);
  const std::string keys =
      "healthcheck: {test: 'true', interval: 1s}, ports: ['8094:80'], volumes: "
      "['/data'], environment: ";
  s.Expect(s.Run(keys + "[A=1]", {80}), true, "succeeded");
  // The simulated user waits only while some instance starts or ends.
  s.stack.mesos.files["/clock/compose.yaml"] =
      "services: {tick: {image: registry.test/b:1, restart: always}}";
  s.stack.product.remote.images["registry.test/b:1"].command = "sleep 30";
  s.Expect(s.stack.mesos.Run("deploy /clock"), true, "succeeded");
  const io::Instant began = world.now();
  s.Expect(s.Run(keys + "[A=2]", {4369}), false, "nothing is rolled back");
  s.Require(world.now() > began + 5min, "its health check shortens no wait");
}

SCENARIO(Routes, ADeploymentFailsUnlessALoadBalancerConnects) {
  Stall s(world);
  const std::string keys = "ports: ['8094:80'], environment: ";
  const std::string fault = "no load balancer can connect to it";
  sim::HaproxyNode& balancer = s.stack.product.balancer;
  world.RunFor(25s);  // The load balancer has reported by then.
  balancer.reaches = [](const auto&) { return false; };
  s.Expect(s.Run(keys + "[A=1]", {80}), false, fault);
  s.Expect(s.stack.mesos.Run("status"), false, fault);
  balancer.Kill();
  balancer.Restart();
  world.RunFor(70s);
  s.Expect(s.stack.mesos.Run("status"), false, fault);
  s.Expect(s.Run(keys + "[A=1]", {80}), false, "is not in effect");
  balancer.reaches = nullptr;
  world.RunFor(10s);
  s.Expect(s.Run(keys + "[A=1]", {80}), true, "");

  const io::Endpoint old = *balancer.Servers().at(8094).begin();
  balancer.reaches = [old](const auto& server) { return server == old; };
  const sim::stack::Exit upgrade = s.Run(keys + "[A=2]", {80});
  s.Expect(upgrade, false, fault);
  s.Expect(upgrade, false, "the rollback succeeded");

  balancer.reaches = [](const auto&) { return false; };
  world.After(15s, "the load balancer restarts", [&] {
    balancer.Kill();
    balancer.Restart();
  });
  s.Expect(s.Run(keys + "[A=4]", {80}), false, fault);
  world.After(15s, "the load balancer dies", [&] { balancer.LosePower(); });
  s.Expect(s.Run(keys + "[A=3]", {80}), false, "no report from");
}

SCENARIO(Routes, ADeploymentFailsIfAllLoadBalancersAreSilent) {
  Stall s(world);
  const std::string keys = "ports: ['8094:80'], environment: ";
  const std::string fault = "no load balancer has confirmed its routes";
  sim::HaproxyNode& balancer = s.stack.product.balancer;
  world.RunFor(25s);  // The load balancer has reported by then.
  s.Expect(s.Run(keys + "[A=1]", {80}), true, "succeeded");
  balancer.LosePower();
  world.After(40s, "the load balancer returns", [&] { balancer.Restart(); });
  s.Expect(s.Run(keys + "[A=2]", {80}), true, "succeeded");

  // The next leader knows the load balancer only from its store.
  balancer.LosePower();
  s.stack.product.marathon.Leader()->LosePower();
  world.RunFor(20s);
  const sim::stack::Exit failed = s.Run(keys + "[A=3]", {80});
  s.Expect(failed, false, fault);
  s.Expect(failed, false, "nothing is rolled back");
  s.Expect(s.Run(keys + "[A=3]", {80}), false, fault);
  balancer.Restart();
  world.RunFor(10s);
  s.Expect(s.Run(keys + "[A=3]", {80}), true, "");

  balancer.LosePower();
  s.Expect(s.Run("environment: [A=4]", {80}), true, "succeeded");
  s.Expect(s.stack.mesos.Run("balancer --forget=" + balancer.name()), true, "");
  s.Expect(s.Run(keys + "[A=5]", {80}), true, "succeeded");
}

SCENARIO(Routes, ASlowStartShortensNoWaitForTheLoadBalancer) {
  Stall s(world);
  sim::HaproxyNode& balancer = s.stack.product.balancer;
  world.RunFor(25s);  // The load balancer has reported by then.
  balancer.LosePower();
  world.After(65s, "it listens", [&] {
    Stall::Sockets(s.stack.instances.history().back()).listening = {80};
  });
  world.After(69s, "the load balancer returns", [&] { balancer.Restart(); });
  s.Expect(s.Run("ports: ['8094:80']", {}), true, "succeeded");
}

SCENARIO(Routes, AnUnreachableRouteIsNoProblemAfterItsRollback) {
  Stall s(world);
  world.RunFor(25s);  // The load balancer has reported by then.
  s.stack.product.balancer.reaches = [](const auto&) { return false; };
  s.Expect(s.Run("expose: [80]", {80}), true, "succeeded");
  s.Expect(s.Run("expose: [80], ports: ['8094:80']", {80}), false,
           "the rollback succeeded");
  world.RunFor(30s);
  s.Expect(s.stack.mesos.Run("status"), true, "problems   none");
}

SCENARIO(Routes, OneSilentLoadBalancerOfSeveralFailsNothing) {
  Stall s(world, /*master_hosts=*/3);
  world.RunFor(25s);  // All load balancers have reported by then.
  s.stack.product.balancers.at(1)->Kill();
  s.Expect(s.Run("ports: ['8094:80']", {80}), true, "succeeded");
}

SCENARIO(Routes, ALoadBalancerThatAloneCannotConnectIsNamed) {
  Stall s(world, /*master_hosts=*/3);
  const std::string keys = "ports: ['8094:80']";
  sim::HaproxyNode& cut_off = *s.stack.product.balancers.at(1);
  world.RunFor(25s);  // All load balancers have reported by then.
  cut_off.reaches = [](const auto&) { return false; };
  const sim::stack::Exit warned = s.Run(keys, {80});
  s.Expect(warned, true, cut_off.name() + " cannot connect to it");
  s.Require(!absl::StrContains(warned.output,
                               s.stack.product.balancer.name() + " cannot"),
            "the others are not named");
  cut_off.reaches = nullptr;
  world.RunFor(10s);
  s.Require(!s.Says("/v2/quorate/apps", "cannot connect"),
            "the warning ends with its cause");
}

SCENARIO(Readiness, AnEarlierCrashKeepsNoVersionInterrupted) {
  Stall s(world);
  s.Run("restart: always", {}, " --detach");
  const auto running = s.stack.mesos.Marathon({.target = "/v2/deployments"});
  REQUIRE_NOW(running.ok() && !running->items().empty());
  const std::string cancel =
      absl::StrCat("/v2/deployments/", (*running)[size_t{0}]["id"].AsString(),
                   "?force=true");
  // The answer has no JSON.
  s.stack.mesos.Marathon({.method = "DELETE", .target = cancel}).IgnoreError();
  world.RunFor(20s);
  REQUIRE_NOW(!s.stack.instances.Running("/stall/web").empty());
  sim::stack::Kiosk::Crash(*s.stack.instances.Running("/stall/web").front());
  world.RunFor(20s);
  const auto is_interrupted = [&] {
    return s.Says("/v2/quorate/projects/stall", R"("interrupted":true)");
  };
  s.Require(is_interrupted(), "the cancellation has interrupted the version");
  s.Expect(s.Run("restart: always", {}), true, "");
  s.Require(!is_interrupted(), "the next deployment confirms it");
}

SCENARIO(Routes, ARedirectionWithoutCertificateEndsNoSite) {
  Stall s(world);
  const std::string site = "expose: [80], labels: {HAPROXY_0_VHOST: a.test";
  const std::string redirected =
      site + ", HAPROXY_0_REDIRECT_TO_HTTPS: 'true'}";
  s.Expect(s.Run(site + "}", {80}), true, "succeeded");
  s.Expect(s.Run(redirected, {80}, " --dry-run"), false, "would not be served");
  // Beside a load balancer with HTTPS, only the deployment finds the fault.
  s.Require(
      s.stack.mesos
          .Marathon({.method = "PUT",
                     .target = "/v2/quorate/balancers/other",
                     .body = R"({"problems":[],"https":true,"loaded":{}})"})
          .ok(),
      "a report is taken");
  const sim::stack::Exit failed = s.Run(redirected, {80});
  s.Expect(failed, false, "is not serving the virtual hosts");
  s.Expect(failed, false, "the rollback succeeded");
}

SCENARIO(Routes, ACrashIsShownAtOnceAndAtTheEnd) {
  Stall s(world);
  s.stack.product.remote.images["registry.test/a:1"].command =
      "echo the-cause; sleep 1; exit 1";
  s.stack.mesos.files["/stall/compose.yaml"] =
      "services: {web: {image: registry.test/a:1, restart: always}}";
  std::vector<io::Instant> printed;
  const auto note = [&](absl::string_view text) {
    if (absl::StrContains(text, "the-cause")) printed.push_back(world.now());
  };
  const io::Instant began = world.now();
  s.Expect(s.stack.mesos.Run("deploy /stall", {.on_output = note}), false,
           "has not settled");
  s.Require(!printed.empty() && printed.front() < began + 30s,
            "the first crash is shown");
  s.Require(!printed.empty() && printed.back() > began + 4min,
            "so is the last");
}

SCENARIO(Plan, AnOutageIsAnnouncedUnlessTheVolumeIsShared) {
  Stall s(world);
  const auto deploy = [&](const char* release, const char* shared) {
    return s.Run(
        absl::StrCat(
            "ports: ['8001:80'], environment: [KEY=", release,
            "], volumes: [{type: bind, source: ./files, target: /a, x-shared: ",
            shared, "}]"),
        {80});
  };
  s.Expect(deploy("first", "false"), true, "succeeded");
  const sim::stack::Exit upgrade = deploy("hunter2", "false");
  s.Expect(upgrade, true, "outage: /stall/web: It is down until");
  s.Expect(upgrade, true, "/env/KEY: changed");
  s.Require(!absl::StrContains(upgrade.output, "hunter2"),
            "no value of a variable is printed");
  s.Expect(s.Run("environment: [KEY=sesame]", {80},
                 " --dry-run --json --replace-volumes"),
           true, "hunter2");
  s.Expect(s.stack.mesos.Run("show --json stall/web"), true, "hunter2");
  const StallInstance& old = s.stack.instances.history().back();
  s.Require(!absl::StrContains(deploy("third", "true").output, "outage:"),
            "no outage is announced");
  s.Require(old.ended > s.stack.instances.history().back().started,
            "there is none");
}

SCENARIO(Plan, DataThatStaysBehindIsNamed) {
  Stall s(world);
  const auto deploy = [&](const std::string& mounts, const char* flags) {
    s.stack.mesos.files["/stall/compose.yaml"] =
        absl::StrCat("{services: {web: {image: registry.test/a:1, volumes: [",
                     mounts, "]}}, volumes: {a: {}, b: {}}}");
    return s.stack.mesos.Run(absl::StrCat("deploy /stall", flags));
  };
  s.Expect(deploy("'/srv/typo:/c'", " --dry-run"), true,
           "No host has /srv/typo");
  s.Expect(deploy("'a:/a'", ""), true,
           "data: /stall/web: The volume /stall/a is new");
  const sim::stack::Exit plan =
      deploy("'b:/b'", " --replace-volumes --dry-run");
  s.Expect(plan, true, "the data that it had at /a, which stays in /stall/a");
  s.Expect(plan, true,
           "/stall/b does not get the files that it has written to /b");
}

SCENARIO(Plan, SideEffectsAreNamed) {
  Stall s(world);
  s.Expect(s.Run("ports: ['123:123/udp', '8001:80'], labels: "
                 "[HAPROXY_0_VHOST=a.example.com]",
                 {80}, " --dry-run"),
           true, "exposure: /stall/web: It takes UDP port 123");
  s.Expect(s.Run("expose: [80], labels: [HAPROXY_0_VHOST=a.example.com, "
                 "HAPROXY_0_ACME=true]",
                 {80}, " --dry-run"),
           true, "exposure: /stall/web: Until a.example.com has a certificate");
  s.stack.mesos.files["/stall/compose.yaml"] =
      "{services: {a: &a {image: registry.test/a:1, volumes: ['x:/x']}, b: "
      "*a}, volumes: {x: {}}}";
  s.Expect(s.stack.mesos.Run("deploy /stall --dry-run"), true,
           "data: /stall/b: It writes to the volume /stall/x beside /stall/a");

  s.Expect(s.Run("restart: always", {}), true, "succeeded");
  const std::string home = s.stack.instances.history().back().host->ip();
  const std::string loss = "without the files that it has written outside";
  s.Require(!absl::StrContains(
                s.stack.mesos.Run("restart stall --dry-run").output, loss),
            "an ordinary restart loses no files");
  s.Expect(s.stack.mesos.Run("drain --deactivate " + home), true, "");
  world.RunFor(15s);
  s.Expect(s.stack.mesos.Run("restart stall --dry-run"), true, loss);
}

SCENARIO(Plan, ARestartFollowsTheFile) {
  Stall s(world);
  const std::string keys = "ports: ['8001:80'], pull_policy: always";
  s.Expect(s.Run(keys, {80}), true, "succeeded");
  s.Expect(s.stack.mesos.Run("restart stall/web"), true,
           "QUORATE_RESTART_ORDER=start-first avoids that outage");
  s.Expect(s.Run(keys + ", labels: [QUORATE_RESTART_ORDER=start-first]", {80}),
           true, "may drop the files");
  const StallInstance& old = s.stack.instances.history().back();
  s.Expect(s.stack.mesos.Run("restart stall/web"), true, "succeeded");
  s.Require(old.ended > s.stack.instances.history().back().started,
            "the new instance starts first");
  for (const char* name : {"stall/web", "stall"}) {
    s.stack.product.remote.images["registry.test/a:1"].layers.emplace_back(
        name);
    const size_t starts = s.stack.instances.history().size();
    s.Expect(s.stack.mesos.Run(absl::StrCat("restart ", name)), true,
             "/labels/QUORATE_IMAGE");
    s.Require(s.stack.instances.history().size() == starts + 1,
              "the upgrade is the restart");
  }
}

SCENARIO(Plan, ARestartSaysThatAMovedTagCostsTheFiles) {
  Stall s(world);
  s.Expect(s.Run("pull_policy: always", {}), true, "succeeded");
  s.stack.product.remote.images["registry.test/a:1"].layers.emplace_back("new");
  const std::string loss = "data: /stall/web: Its tag has moved";
  for (const std::string restart : {"restart stall/web", "restart stall"}) {
    const sim::stack::Exit kept = s.stack.mesos.Run(restart + " --no-pull");
    s.Expect(kept, true, "succeeded");
    s.Require(!absl::StrContains(kept.output, "QUORATE_IMAGE"),
              "the image stays");
    s.Expect(s.stack.mesos.Run(restart + " --dry-run"), true, loss);
  }
  s.Expect(s.stack.mesos.Run("restart stall"), true, loss);
}

SCENARIO(Plan, ADrainThatLeavesAServiceDownFails) {
  Stall s(world);
  const std::string ip = s.stack.product.cluster.agents()[0]->ip();
  const std::string keys = absl::StrCat(
      "{image: registry.test/a:1, mem_reservation: 32m, deploy: "
      "{update_config: {order: stop-first}, placement: {constraints: "
      "[node.hostname == ",
      ip, "]}}");
  std::string& file = s.stack.mesos.files["/stall/compose.yaml"];
  file = absl::StrCat("services:\n  web: ", keys, "}\n");
  // These give the drain more notes than it keeps.
  for (int i = 0; i < 26; ++i)
    absl::StrAppend(&file, "  db", i, ": ", keys, ", volumes: [/data]}\n");
  s.Expect(s.stack.mesos.Run("deploy /stall"), true, "succeeded");
  s.Expect(s.stack.mesos.Run("drain " + ip), false,
           "is drained, but a service is down");
  s.Expect(s.stack.mesos.Run("operations follow drain-1"), false,
           "/stall/web: 0 of 1");
  s.Expect(s.stack.mesos.Run("drain --reactivate " + ip), true, "");
  world.RunFor(20s);
  s.Require(s.stack.instances.Running("/stall/web").size() == 1,
            "the service returns");
}

SCENARIO(Plan, ADrainNamesAReplacementThatLacksItsPort) {
  Stall s(world);
  s.Expect(s.Run("ports: ['8001:80']", {80}), true, "succeeded");
  const StallInstance& old = s.stack.instances.history().back();
  s.stack.instances.on_started = [](const StallInstance& instance) {
    Stall::Sockets(instance).listening = {81};
  };
  const std::string drain = "drain " + old.host->ip();
  s.Expect(s.stack.mesos.Run(drain + " --wait=1secs"), false, "goes on");
  world.RunFor(330s);
  s.Expect(s.stack.mesos.Run("operations follow drain-1 --wait=1secs"), false,
           "warning: /stall/web: its replacement does not listen on port 80");
  s.Require(!old.ended, "the old instance keeps serving");
  s.Expect(s.stack.mesos.Run(drain + " --now"), true, "is drained");
}

SCENARIO(Plan, ADrainStopsAServiceThatKeepsCrashing) {
  Stall s(world);
  s.stack.product.remote.images["registry.test/a:1"].command =
      "sleep 2; exit 1";
  const std::string ip = s.stack.product.cluster.agents()[0]->ip();
  s.Run(absl::StrCat("restart: always, expose: [80], deploy: {placement: "
                     "{constraints: [node.hostname == ",
                     ip, "]}}"),
        {}, " --no-verify");
  world.RunFor(1min);
  s.Expect(s.stack.mesos.Run(absl::StrCat("drain ", ip, " --wait=20s")), true,
           "keeps crashing");
}

SCENARIO(Plan, WorkersThatHaveAllExitedAreAProblem) {
  Stall s(world);
  s.stack.product.remote.images["registry.test/a:1"].command = "sleep 12";
  s.Expect(s.Run("deploy: {replicas: 2}", {}), true, "succeeded");
  world.RunFor(1min);
  s.Expect(s.stack.mesos.Run("status"), true, "'restart: always'");
  s.Expect(s.Run("deploy: {replicas: 2}, restart: 'no'", {}), true, "");
  world.RunFor(2min);
  s.Expect(s.stack.mesos.Run("status"), true, "problems   none");
}

SCENARIO(HostShutdown, ReplacementComesFirst) {
  Stall s(world);
  const auto& old = s.Deploy("expose: [80]");
  s.ShutDown(old, 15s);
  const auto all = s.stack.instances.Running("/stall/web");
  s.Require(all.size() == 1 && all[0]->started + 5s < old.ended,
            "the replacement has proven itself");
  s.Require(s.Says("/quorate/history", "the host is shutting down"),
            "an event says so");
}

SCENARIO(HostShutdown, DependantsStopFirstAndReturn) {
  Stall s(world);
  s.Deploy("volumes: ['data:/a'], depends_on: [db]",
           "db: {image: registry.test/a:1, volumes: ['data:/a']}\nvolumes: "
           "{data: {}}");
  const auto& web = *s.stack.instances.Running("/stall/web").at(0);
  const auto& db = *s.stack.instances.Running("/stall/db").at(0);
  s.ShutDown(db, 10s).Restart();
  s.Require(web.ended && *web.ended < db.ended, "web stops before db");
  world.RunFor(15s);
  s.Require(s.stack.instances.Running(db.app).size() == 1 &&
                s.stack.instances.Running(web.app).size() == 1,
            "both return");
}

SCENARIO(HostShutdown, NeedsNoMaster) {
  Stall s(world);
  s.stack.product.remote.images["registry.test/a:1"].command =
      "trap '' TERM; sleep 1000000";
  const auto& web = s.Deploy("stop_grace_period: 100s");
  for (auto* master : s.stack.product.cluster.masters()) master->LosePower();
  const io::Instant began = world.now();
  s.ShutDown(web, 115s);
  s.Require(web.ended > began + 100s, "the task gets its grace period");
}

SCENARIO(FloatingAddress, OutlastsFailoverAndNeedsAnAdministrator) {
  Stall s(world);
  const auto put = [&](const char* user, const std::string& ip) {
    s.stack.mesos.login = sim::stack::LoginOf(user);
    return s.stack.mesos
        .Marathon({.method = "PUT",
                   .target = "/v2/quorate/floating-address",
                   .body = R"({"address":")" + ip + "\"}"})
        .ok();
  };
  world.RunFor(15s);
  s.Require(!put("alice", "192.0.2.7"), "a team is refused");
  s.Require(!put("admin", s.stack.product.cluster.agents()[0]->ip()),
            "an agent's address is refused");
  s.Require(put("admin", "192.0.2.7"), "an unused one is accepted");
  s.stack.product.marathon.Leader()->LosePower();
  world.RunFor(15s);
  const auto list = s.stack.mesos.Marathon({.target = "/v2/quorate/services"});
  s.Require(list.ok() && (*list)["floatingAddress"].AsString() == "192.0.2.7",
            "the next leader publishes it");
  const auto becomes_peer = [&](const char* user) {
    s.stack.mesos.login = sim::stack::LoginOf(user);
    const auto answer = s.stack.mesos.Marathon(
        {.method = "PUT",
         .target = "/v2/quorate/balancers/b",
         .body = R"({"problems":[],"address":"192.0.2.8"})"});
    s.Require(answer.ok(), "the report is accepted");
    return s.Says("/v2/quorate/services", "192.0.2.8");
  };
  s.Require(!becomes_peer("prometheus") && becomes_peer("bridge"),
            "only a load balancer becomes a peer");
}

}  // namespace
}  // namespace quorate::scenarios
