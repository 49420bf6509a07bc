// Whether a Compose service works: its ports, routes and load balancers.

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/stall.h"
#include "sim/cluster/stack/kiosk.h"

namespace quorate::scenarios {
namespace {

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
    s.Require(s.Says("/quorate/history", "as its predecessor did"),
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

SCENARIO(Readiness, AReplicaThatNeedsItsPredecessorsLockIsToldToStopFirst) {
  Stall s(world);
  const auto keys = [](int release) {
    return absl::StrCat(
        "healthcheck: {test: 'true', interval: 1s}, ports: ['8094:80'], "
        "environment: [A=",
        release, "]");
  };
  s.Expect(s.Run(keys(1), {80}), true, "succeeded");
  const StallInstance& first = s.stack.instances.history().back();
  // The simulated user waits only while some instance starts or ends.
  s.stack.mesos.files["/clock/compose.yaml"] =
      "services: {tick: {image: registry.test/b:1, restart: always}}";
  s.stack.product.remote.images["registry.test/b:1"].command = "sleep 30";
  s.Expect(s.stack.mesos.Run("deploy /clock"), true, "succeeded");
  const sim::stack::Exit failed = s.Run(keys(2), {});
  s.Expect(failed, false, "the rollback succeeded");
  s.Expect(failed, false, "set update_config.order to stop-first");
  s.Require(!first.ended, "a closed port stops no old instance");
  world.RunFor(30s);

  s.stack.instances.on_started = [&](const StallInstance& instance) {
    Stall::Sockets(instance).listening.assign(first.ended ? 1 : 0, 80);
  };
  s.stack.mesos.files["/stall/compose.yaml"] =
      absl::StrCat("services:\n  web: {image: registry.test/a:1, ", keys(2),
                   ", deploy: {update_config: {order: stop-first}}}\n");
  s.Expect(s.stack.mesos.Run("deploy /stall"), true, "succeeded");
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
  world.RunFor(4min);
  s.Expect(s.stack.mesos.Run("status"), false, "corrected file with --force");
  s.Expect(s.Run(keys + "}" + volumes + " #", {80}, " --force"), true,
           "succeeded");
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
  for (int attempt = 0; attempt < 2; ++attempt) {
    const sim::stack::Exit scaled = s.stack.mesos.Run("scale /stall/web 2");
    s.Expect(scaled, false, "/stall/web: 2 of 2 running; it listens");
    s.Require(scaled.code == 3, "a failed verdict has the status 3");
  }
  s.Expect(s.stack.mesos.Run("scale /stall/web 3 --no-verify"), true, fault);
  s.Expect(s.stack.mesos.Run("scale /stall/web 1"), true, fault);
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
  s.Require(!s.stack.instances.history().front().ended,
            "the old instance stays");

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
  const auto is_interrupted = [&] {
    return s.Says("/v2/quorate/projects/stall", R"("interrupted":true)");
  };
  s.Require(is_interrupted(), "the cancellation has interrupted the version");
  const auto running_web = [&] {
    return s.stack.instances.Running("/stall/web");
  };
  REQUIRE_SOON(!running_web().empty(), 20s);
  world.RunFor(500ms);
  sim::stack::Kiosk::Crash(*running_web().front());
  world.RunFor(40s);
  s.Expect(s.Run("restart: always", {}), true, "");
  s.Require(!is_interrupted(), "it has worked since");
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

SCENARIO(Routes, ACheckOrAUdpPortTurnsNoProtectionOff) {
  Stall s(world);
  const auto keys = [](int port) {
    return absl::StrCat(
        "healthcheck: {test: 'true', interval: 1s}, labels: "
        "[QUORATE_DEPLOY_DEADLINE_SECONDS=40], ports: ['8094:",
        port, "', '8094:", port, "/udp']");
  };
  s.Expect(s.Run(keys(80), {80}), true, "succeeded");
  s.Expect(s.Run(keys(8000), {80}), false, "the rollback succeeded");
  s.Require(!s.stack.instances.history().front().ended,
            "the old instance stays");
}

SCENARIO(Routes, AHostNameKeepsItsPortUntilTheNewOneAnswers) {
  Stall s(world);
  const auto keys = [](int port) {
    return absl::StrCat(
        "ports: ['9100:9100'], labels: [QUORATE_DEPLOY_DEADLINE_SECONDS=40, "
        "'traefik.http.routers.a.rule=Host(`a.test`)', "
        "traefik.http.services.a.loadbalancer.server.port=",
        port, "]");
  };
  const auto leads_to = [&s](int port) {
    const auto servers = s.stack.product.balancer.ServersOfHost("a.test");
    return servers.size() == 1 && servers.begin()->port == port;
  };
  s.Expect(s.Run(keys(80), {80, 9100}), true, "succeeded");
  s.Expect(s.Run(keys(8000), {80, 9100}), false, "the rollback succeeded");
  s.Run(keys(8000), {80, 9100}, " --detach");
  world.RunFor(10s);
  s.Require(leads_to(80), "the old route serves");
  auto& open = Stall::Sockets(s.stack.instances.history().back()).listening;
  open = {80, 8000, 9100};
  world.RunFor(10s);
  s.Require(leads_to(8000), "the route follows its port");

  open = {9100};
  world.RunFor(90s);
  s.Expect(s.stack.mesos.Run("status"), true, "a host name leads to port 8000");
  s.stack.product.marathon.Leader()->LosePower();
  world.RunFor(10s);
  s.Require(s.Says("/v2/quorate/apps", R"("name_unserved","state":"failed")"),
            "the next leader knows the failure");
}

SCENARIO(Routes, AnotherOpenPortShortensNoStart) {
  Stall s(world);
  world.After(60s, "it listens", [&] {
    Stall::Sockets(s.stack.instances.history().back()).listening = {80, 9300};
  });
  s.Expect(s.Run("ports: ['8094:80']", {9300}), true, "succeeded");
}

SCENARIO(Routes, AHostPortNeedsNoLoadBalancer) {
  Stall s(world);
  world.RunFor(25s);  // The load balancer has reported by then.
  s.stack.product.balancer.LosePower();
  s.Expect(s.Run("ports: [{target: 80, published: 8094, mode: host}]", {80}),
           true, "succeeded");
}

SCENARIO(Routes, AVersionThatHasWorkedCanRunAgain) {
  Stall s(world);
  const std::string keys = "ports: ['9229:9229'], environment: ";
  s.Expect(s.Run(keys + "[A=1]", {}, " --no-verify"), true, "succeeded");
  s.Expect(s.Run(keys + "[A=2]", {9229}), true, "succeeded");
  s.Run(keys + "[A=2]", {}, " --dry-run");
  s.Expect(s.stack.mesos.Run("rollback stall"), true,
           "does not listen on the published port 9229");
}

SCENARIO(Readiness, APendingMigrationRollsNoConversionBack) {
  Stall s(world);
  s.stack.product.remote.images["registry.test/b:1"].command = "true";
  const auto deploy = [&]() -> const StallInstance& {
    return s.Deploy(
        "healthcheck: {test: 'true', interval: 1s}, volumes: [/data]",
        absl::StrCat(
            "step: {image: registry.test/b:1, environment: [N=", s.release,
            "], depends_on: {web: {condition: service_healthy}}}\n  app: "
            "{image: registry.test/a:1, depends_on: {step: {condition: "
            "service_completed_successfully}}}"));
  };
  deploy();
  Stall::Sockets(s.stack.instances.history().front()).listening = {80};
  world.RunFor(30s);
  s.Require(!s.Ends(deploy(), 6min), "the new instance stays");
  s.Require(s.Says("/v2/quorate/apps/stall/web", R"("state":"failed")"),
            "it has failed");
  s.Expect(s.stack.mesos.Run("restart --no-verify stall/web"), true,
           "succeeded");
  world.RunFor(1min);
  s.Expect(s.stack.mesos.Run("status"), true, "problems   none");
}

SCENARIO(Readiness, APullThatAdvancesIsNotKilled) {
  Stall s(world);
  s.stack.product.remote.images["registry.test/a:1"].behavior.delay = 200s;
  s.stack.product.remote.unpack.delay = 200s;
  s.Run("restart: always", {}, " --detach");
  world.RunFor(8min);
  s.Require(!s.Says("/quorate/history", "task_launch_timeout"),
            "the launch goes on");
  s.Require(s.stack.instances.Running("/stall/web").size() == 1,
            "the service runs");
}

SCENARIO(Readiness, ALatePortOfARangeIsStillRequiredAfterACrash) {
  Stall s(world);
  const std::string keys =
      "ports: ['8000-8003:8000-8003', '21:21'], restart: always, labels: "
      "[QUORATE_DEPLOY_DEADLINE_SECONDS=40], environment: ";
  s.Expect(s.Run(keys + "[A=1]", {21, 8000}), true, "succeeded");
  s.Run(keys + "[A=1]", {21}, " --dry-run");
  sim::stack::Kiosk::Crash(s.stack.instances.history().back());
  world.RunFor(20s);
  Stall::Sockets(s.stack.instances.history().back()).listening = {21, 8000};
  world.RunFor(1min);
  s.Expect(s.Run(keys + "[A=2]", {21}), false, "the rollback succeeded");
}

SCENARIO(Readiness, APortOnDemandIsNotAwaited) {
  Stall s(world);
  const std::string keys =
      "ports: ['21:21', '30000-30009:30000-30009'], volumes: [/a], "
      "environment: ";
  s.Expect(s.Run(keys + "[A=1]", {21}), true, "succeeded");
  Stall::Sockets(s.stack.instances.history().back()).listening = {21, 30003};
  world.RunFor(3min);
  const sim::stack::Exit upgrade = s.Run(keys + "[A=2]", {21});
  s.Expect(upgrade, true, "succeeded");
  s.Require(!absl::StrContains(upgrade.output, "30003"),
            "nothing names that port");
}

struct CalmKiosk {
  explicit CalmKiosk(sim::World& world)
      : plan(sim::stack::CalmStackPlan(3, 1)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  bool Does(const std::string& line) { return kiosk.Run(line).status.ok(); }

  const sim::Plan plan;
  sim::stack::Stack stack;
  sim::stack::Kiosk kiosk{stack};
};

SCENARIO(ExitStatus, ASideServiceFailsOtherChangesOnlyIfItHasNeverWorked) {
  CalmKiosk s(world);
  const auto deploy = [&](const char* tool, int release) {
    return s.kiosk.Deploy(
        s.kiosk.Service("tool", tool, "restart: 'no'") +
        s.kiosk.Service("web", s.kiosk.kForever,
                        absl::StrCat("environment: [N=", release, "]")));
  };
  constexpr char kFailsLater[] = "sleep 60; exit 1";
  REQUIRE_NOW(deploy(kFailsLater, 1).code == 0);
  world.RunFor(2min);
  const sim::stack::Exit upgrade = deploy(kFailsLater, 2);
  EXPECT_NOW(upgrade.code == 0);
  EXPECT_NOW(absl::StrContains(upgrade.output, "warning: /kiosk/tool"));
  EXPECT_NOW(s.Does("rollback kiosk"));
  // This one changes nothing, and leaves the service down.
  EXPECT_NOW(deploy(kFailsLater, 1).code == 3);

  REQUIRE_NOW(s.Does("down kiosk"));
  REQUIRE_NOW(deploy("exit 1", 3).code == 3);
  EXPECT_NOW(deploy("exit 1", 4).code == 3);
}

SCENARIO(ExitStatus, TheStopOfAJobWaitsForTheEndOfItsRun) {
  CalmKiosk s(world);
  s.stack.mesos.files["/job.json"] = R"({"name": "kiosk-bill",
      "command": "trap '' TERM; sleep 1000",
      "schedule": "R1/2099-01-01T00:00:00Z/P1D"})";
  REQUIRE_NOW(s.Does("deploy /job.json"));
  REQUIRE_NOW(s.Does("run kiosk-bill --detach"));
  world.RunFor(20s);
  EXPECT_NOW(s.kiosk.Run("stop kiosk-bill --wait=1s").code == 3);
  EXPECT_NOW(s.Does("stop kiosk-bill"));
  EXPECT_NOW(s.kiosk.Says("history kiosk-bill", "killed"));
}

}  // namespace
}  // namespace quorate::scenarios
