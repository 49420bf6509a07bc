// The plans of changes, and Compose services in drains and shutdowns.

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/stall.h"

namespace quorate::scenarios {
namespace {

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
  s.Expect(upgrade, true, "  environment.KEY: changed");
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
             "  image: registry.test/a:1@sha256:");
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
    s.Require(!absl::StrContains(kept.output, "  image: "), "the image stays");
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
  world.RunFor(5min);
  s.Expect(s.stack.mesos.Run("status"), true, "drain its host with --now");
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
