// Compose services that must not run twice, on a host that falls silent. A
// paused agent leaves its containers running.

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scenarios/marathon/lookup_setup.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

constexpr char kRowsMount[] = "volumes: ['/mnt/nfs/rows:/a']";
constexpr char kRowsForTwoWriters[] =
    "volumes: [{type: bind, source: /mnt/nfs/rows, target: /a, x-shared: "
    "true}]";

// The service /shop/a. OneWriter watches those of its containers that have the
// variable ALONE.
struct WriterSetup : LookupSetup {
  explicit WriterSetup(sim::World& world)
      : LookupSetup(world, {.engine = {.replace_on_suspicion = true,
                                       .shared_paths = {"/mnt/nfs"}}}) {
    MountOn({0, 1, 2}, "/mnt/nfs");
    c.cluster.checks().one_writer().subject_of =
        [](const io::ContainerSpec& spec) {
          return spec.environment.contains("ALONE") ? "/mnt/nfs/rows" : "";
        };
  }

  // Deploys the service, and returns the agent of its first instance.
  sim::AgentNode& Start(const std::string& keys) {
    Write(Service("a", keys));
    Expect("deploy /shop");
    if (c.Count("/shop/a") > 0) return *c.Running("/shop/a")[0]->agent;
    world.FailStuck("the service does not run");
    return *c.cluster.agents().front();
  }
  sim::AgentNode& StartAlone() {
    return Start(absl::StrCat(kRowsMount, ", environment: [ALONE=1]"));
  }
  size_t starts() { return c.Starts("/shop/a").size(); }
};

SCENARIO(SharedPaths, AWriterIsReplacedOnlyWhenItsHostIsRetired) {
  WriterSetup s(world);
  sim::AgentNode& host = s.StartAlone();
  const std::string remedy = "drain " + host.id() + " --mark_gone --now";
  host.PowerOff();
  world.RunFor(20min);
  s.c.marathon.AwaitLeader().Kill();
  world.RunFor(5min);
  EXPECT_NOW(s.starts() == 1);
  s.Expect("why /shop/a", 0, remedy);
  s.Expect("status", 3, "may still write to /mnt/nfs/rows");
  s.Expect(remedy);
  EXPECT_SOON(s.c.Count("/shop/a") == 1, 30s);
}

// Each of these changes would otherwise give the silent instance up.
SCENARIO(SharedPaths, NoChangeStartsASecondWriter) {
  WriterSetup s(world);
  sim::AgentNode& host = s.StartAlone();
  host.Pause();
  s.Write(s.Service("a", absl::StrCat(kRowsMount, ", environment: [ALONE=2]")));
  for (const char* change :
       {"deploy /shop", "stop /shop/a", "deploy /shop", "restart /shop/a",
        "delete /shop/a", "deploy /shop"}) {
    s.Expect(absl::StrCat(change, " --force --detach"));
    world.RunFor(100s);
  }
  EXPECT_NOW(s.starts() == 1);
  host.Resume();
  EXPECT_SOON(s.starts() == 2 && s.c.Count("/shop/a") == 1, 3min);
}

// The deployment is refused until the former service is stopped.
SCENARIO(SharedPaths, ARenamedServiceWaitsForItsFormerTask) {
  WriterSetup s(world);
  sim::AgentNode& host = s.StartAlone();
  host.Pause();
  s.Write(s.Service("b", absl::StrCat(kRowsMount, ", environment: [ALONE=1]")));
  s.Expect("deploy /shop --remove-orphans", 1, "'mesos stop /shop/a' first");
  s.Expect("stop /shop/a --detach");
  s.Expect("deploy /shop --remove-orphans --force --detach");
  world.RunFor(2min);
  s.Expect("why /shop/b", 0, host.id() + " --mark_gone --now");
  host.Resume();
  EXPECT_SOON(s.c.Count("/shop/b") == 1, 2min);
}

SCENARIO(SharedPaths, AnotherProjectWaitsOnlyForAStoppedWriter) {
  WriterSetup s(world);
  sim::AgentNode& host = s.Start(kRowsMount);
  const std::string remedy = "drain " + host.id() + " --mark_gone --now";
  s.mesos.files["/blog/compose.yaml"] =
      "services:\n" + s.Service("b", kRowsMount);
  s.Expect("deploy /blog");
  s.Expect("stop /blog/b");
  host.PowerOff();
  s.Expect("stop /shop/a --detach");
  s.Expect("deploy /blog --detach");
  world.RunFor(2min);
  EXPECT_NOW(s.c.Count("/blog/b") == 0);
  s.Expect("why /blog/b", 0, remedy);
  s.Expect(remedy);
  EXPECT_SOON(s.c.Count("/blog/b") == 1, 30s);
}

// The master prunes the unreachable agent, and then reports TASK_UNKNOWN.
SCENARIO(SharedPaths, AWriterIsAwaitedAfterItsAgentIsForgotten) {
  WriterSetup s(world);
  for (sim::MasterNode* master : s.c.cluster.masters()) {
    master->ChangeFlags([](master::MasterOptions& flags) {
      flags.registry_gc_interval = flags.registry_max_agent_age = 1min;
    });
    master->Kill();
    master->Restart();
  }
  world.RunFor(2min);
  sim::AgentNode& host = s.StartAlone();
  const std::string remedy = "drain " + host.id() + " --mark_gone --now";
  host.Pause();
  world.RunFor(15min);
  EXPECT_NOW(s.starts() == 1);
  s.Expect("why /shop/a", 0, remedy);
  host.PowerOff();
  s.Expect(remedy);
  EXPECT_SOON(s.c.Count("/shop/a") == 1, 30s);
}

SCENARIO(SharedPaths, AFileThatAllowsTwoWritersEndsTheWait) {
  WriterSetup s(world);
  s.Start(kRowsMount).PowerOff();
  world.RunFor(3min);
  EXPECT_NOW(s.starts() == 1);
  s.Write(s.Service("a", kRowsForTwoWriters));
  s.Expect("deploy /shop --detach");
  EXPECT_SOON(s.c.Count("/shop/a") == 1, 30s);
}

SCENARIO(SharedPaths, SeveralReplicasAreReplacedWithoutAnOperator) {
  WriterSetup s(world);
  s.Start(absl::StrCat(kRowsMount, ", scale: 2")).PowerOff();
  EXPECT_SOON(s.starts() == 3 && s.c.Count("/shop/a") == 2, 2min);
}

// It may be a scheduler. With a second replica, it evidently is none.
SCENARIO(LoneWorkers, AreReplacedOnlyWhenTheirHostIsUnreachable) {
  WriterSetup s(world);
  sim::AgentNode& host = s.Start("");
  host.Pause();
  world.RunFor(60s);
  EXPECT_NOW(s.starts() == 1);
  EXPECT_SOON(s.starts() == 2, 60s);
  host.Resume();
  EXPECT_SOON(s.c.Count("/shop/a") == 1, 2min);
  sim::AgentNode& first = *s.c.Running("/shop/a")[0]->agent;
  s.Expect("scale /shop/a 2");
  first.PowerOff();
  EXPECT_SOON(s.c.Count("/shop/a") == 2, 15s);
}

}  // namespace
}  // namespace quorate::scenarios
