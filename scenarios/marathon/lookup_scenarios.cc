// What `mesos deploy` finds out before it changes a Compose project: its
// images, the agents with its host paths, and the room for its uploads.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/marathon/volumes/movable_volume.h"
#include "scenarios/marathon/lookup_setup.h"
#include "scenarios/scenario.h"
#include "sim/user/shell/terminal.h"
#include "sim/world/process_disk.h"

namespace quorate::scenarios {
namespace {

SCENARIO(Lookups, OnlyAPullFollowsAMovedTagAndARollbackReturns) {
  LookupSetup s(world);
  s.Write(LookupSetup::Service("web", ""));
  s.Expect("deploy /shop");
  const auto first = s.Layers();
  s.Expect("deploy /shop --pull", 0, "nothing to change");
  s.Push("two");
  s.Expect("deploy /shop", 0, "nothing to change");
  s.Expect("scale shop/web 3");
  s.Expect("restart shop/web");
  EXPECT_NOW(s.Layers() == first);
  s.Expect("deploy /shop --pull --keep-instances");
  const auto second = s.Layers();
  EXPECT_NOW(second.size() == 1 && second != first);
  s.Push("bad").command = "exit 1";
  s.Expect("deploy /shop --pull --keep-instances", 3);
  EXPECT_NOW(s.Layers() == second);
  s.Expect("rollback shop");
  EXPECT_NOW(s.Layers() == first);
}

// While the first service's image is unpacked, the others wait for its start.
SCENARIO(Lookups, AChainOfDependantsRestsUntilItsTurn) {
  constexpr int kServices = 40;
  LookupSetup s(world);
  s.remote.unpack.delay = 45s;
  std::string services = LookupSetup::Service("s0", "scale: 1");
  for (int i = 1; i < kServices; ++i)
    services += LookupSetup::Service(
        absl::StrCat("s", i), absl::StrCat("depends_on: [s", i - 1, "]"));
  s.Write(services);
  const auto events_in_10s = [&] {
    const uint64_t before = world.events();
    world.RunFor(10s);
    return world.events() - before;
  };
  const uint64_t idle = events_in_10s();
  s.Expect("deploy /shop --detach");
  world.RunFor(20s);
  EXPECT_NOW(s.c.WaitReason("/shop/s9") == "waiting for /shop/s8 to start");
  const std::string progress =
      "/v2/quorate/deployments/" + s.c.workload("/shop/s0").deployment_id;
  const json::Value whole = s.c.Get(progress);
  EXPECT_NOW(whole["actions"].items().size() == kServices);
  EXPECT_NOW(events_in_10s() < 2 * idle + 20 * kServices);
  const json::Value changes =
      s.c.Get(absl::StrCat(progress, "?since=", whole["cursor"].AsString()));
  EXPECT_NOW(changes["actions"].items().size() == 1);
  s.remote.unpack = {};
  EXPECT_SOON(s.c.Count(absl::StrCat("/shop/s", kServices - 1)) == 1, 10min);
}

SCENARIO(Lookups, AnUnusableImageStopsNothing) {
  LookupSetup s(world);
  s.Push("one").volumes = {"/data"};
  s.Write(LookupSetup::Service("db", ""));
  s.Expect("deploy /shop");
  s.Write(LookupSetup::Service("db", "", ":2"));
  s.Expect("deploy /shop --dry-run", 1, "no such image");
  s.Push("two", "2").credentials = "secret";
  s.Expect("deploy /shop", 1, "requires a login");
  s.Push("two", "2").architecture = "arm64";
  s.Expect("deploy /shop", 1, "is for linux/arm64");
  s.remote.registry_error = absl::UnavailableError("connection refused");
  s.Expect("deploy /shop --dry-run", 1, "cannot reach the registry");
  s.Expect("deploy /shop", 1, "cannot reach the registry");
  EXPECT_NOW(s.c.Starts("/shop/db").size() == 1 && s.c.Count("/shop/db") == 1);
  s.Write(LookupSetup::Service("db", "environment: [A=1]"));
  s.Expect("deploy /shop");
  s.Expect("deploy /shop --pull", 1, "cannot reach the registry");
  s.Expect("delete --group shop");
  s.Expect("deploy /shop", 0, "the stored copy is used");
  EXPECT_NOW(s.c.state().volume_copies.size() == 1);
}

SCENARIO(Lookups, OnlyHostsOfAnImagesArchitectureAreChosen) {
  LookupSetup s(world);
  sim::AgentNode* const arm = s.c.cluster.agents()[world.seed() % 3];
  for (sim::AgentNode* agent : s.c.cluster.agents()) {
    agent->ChangeFlags([&](agent::AgentOptions& flags) {
      flags.only_platform = agent == arm ? "linux/arm64" : "linux/amd64";
    });
    agent->Kill();
    agent->Restart();
  }
  world.RunFor(1min);
  s.Write(LookupSetup::Service("web", "deploy: {replicas: 6}") +
          LookupSetup::Service("logs", "deploy: {mode: global}"));
  s.Expect("deploy /shop");
  s.Expect("rebalance shop");
  EXPECT_NOW(s.c.Count("/shop/logs") == 2);
  EXPECT_NOW(s.c.Starts("/shop/web").size() == 6);
  for (const RunningCommand* each : s.c.Running("/shop/web"))
    EXPECT_NOW(each->agent != arm);
  s.Write(LookupSetup::Service("pinned",
                               absl::StrCat("deploy: {placement: {constraints: "
                                            "[node.hostname == ",
                                            arm->ip(), "]}}")) +
          LookupSetup::Service("three",
                               "deploy: {replicas: 3, placement: "
                               "{max_replicas_per_node: 1}}"));
  s.Expect("deploy /shop --detach");
  world.RunFor(30s);
  EXPECT_NOW(s.c.Count("/shop/pinned") == 1);
  EXPECT_NOW(
      absl::StrContains(s.c.WaitReason("/shop/three"), "only for linux/amd64"));
}

SCENARIO(Lookups, AHostPathSelectsItsAgent) {
  LookupSetup s(world);
  REQUIRE_NOW(s.Fill(1, "/srv/a").ok() && s.Fill(2, "/srv/b").ok());
  s.Write(LookupSetup::Service("a", "volumes: ['/srv/a:/a', '/srv/b:/b']"));
  s.Expect("deploy /shop --dry-run", 1, "lacks another of the paths");
  const std::string b = LookupSetup::Service("b", "volumes: ['/srv/b:/b']");
  s.Write(LookupSetup::Service("a", "volumes: ['/srv/a:/a']") + b);
  s.Expect("deploy /shop");
  REQUIRE_NOW(s.c.Count("/shop/a") == 1 && s.c.Count("/shop/b") == 1);
  EXPECT_NOW(s.c.Running("/shop/a")[0]->agent == s.c.cluster.agents()[1]);
  EXPECT_NOW(s.c.Running("/shop/b")[0]->agent == s.c.cluster.agents()[2]);
  s.Expect("deploy /shop", 0, "nothing to change");
  const auto on = [](const std::string& rack) {
    return "volumes: ['/srv/a:/a'], deploy: {placement: {constraints: "
           "[node.labels.rack == " +
           rack + "]}}";
  };
  s.Write(LookupSetup::Service("a", on("r0")) + b);
  s.Expect("deploy /shop", 1, "which has its volume");
  s.Expect("deploy /shop --replace-volumes");
  s.Write(LookupSetup::Service("a", on("r9")) + b);
  s.Expect("deploy /shop --dry-run", 1, "exclude every agent");
  s.Expect("deploy /shop --project=new --dry-run", 0, "exclude every agent");
}

SCENARIO(Lookups, AServiceFollowsASharedPathToTheHostsThatHaveMountedIt) {
  marathon::MarathonOptions options;
  options.engine.shared_paths = {"/mnt/nfs"};
  LookupSetup s(world, options);
  const auto write = [&s](int release) {
    s.Write(LookupSetup::Service(
        "a", absl::StrCat("volumes: ['/mnt/nfs/rows:/a'], environment: [R=",
                          release, "]")));
  };
  for (int agent = 0; agent < 3; ++agent) {
    s.MountOn({agent}, "/mnt/nfs");
    write(agent);
    s.Expect("deploy /shop");
    REQUIRE_NOW(s.c.Count("/shop/a") == 1);
    EXPECT_NOW(s.c.Running("/shop/a")[0]->agent == s.c.cluster.agents()[agent]);
  }
  s.MountOn({}, "/mnt/nfs");
  s.Expect("deploy /shop --project=other", 3, "/mnt/nfs is not mounted");
  EXPECT_NOW(s.c.Starts("/other/a").empty());
}

SCENARIO(Lookups, APlanNamesANewVolumeWithItsServicesName) {
  LookupSetup s(world);
  s.Write(LookupSetup::Service("db", "volumes: ['db:/data']") +
          "volumes: {db: {}}");
  s.Expect("deploy /shop --dry-run", 0, "The volume /shop/db is new");
}

SCENARIO(Lookups, EqualUploadsAreStoredOnceAndADryRunChecksTheRoom) {
  marathon::MarathonOptions options;
  options.engine.max_file_bytes = 200'000;
  LookupSetup s(world, options);
  const auto user = [](const std::string& name) {
    return LookupSetup::Service(name, "volumes: ['./big:/big:ro']");
  };
  s.mesos.files["/shop/big"] = std::string(200'000, 'a');
  s.Write(user("a") + user("b") + user("c"));
  s.Expect("deploy /shop --dry-run", 1, "--max_file_bytes");
  s.mesos.files["/shop/big"].resize(100'000);
  s.Expect("deploy /shop");
  s.Expect("delete shop/a");
  s.c.marathon.AwaitLeader().Kill();
  world.RunFor(12min);
  s.Expect("deploy /shop --project=other", 1, "--max_file_bytes");
  s.Expect("scale shop/b 3");
  s.Write(user("b") + user("c") + user("d"));
  s.Expect("deploy /shop");
}

SCENARIO(Lookups, AProjectHasOneCopyOfAnUploadAlsoWhileThereIsRoom) {
  marathon::MarathonOptions options;
  options.engine.max_file_bytes = 500'000;
  LookupSetup s(world, options);
  s.mesos.files["/shop/big"] = std::string(100'000, 'a');
  const auto user = [](const std::string& name) {
    return LookupSetup::Service(name, "volumes: ['./big:/big:ro']");
  };
  s.Write(user("a") + user("b"));
  s.Expect("deploy /shop");
  s.Write(user("a") + user("b") + user("c"));
  s.Expect("deploy /shop");
  // A copy for each service would leave room for only one more.
  s.Expect("deploy /shop --project=other");
  s.Expect("deploy /shop --project=third");
}

SCENARIO(Lookups, AnEditedImageLeavesTheDigestAndLosesNoDataUntold) {
  LookupSetup s(world);
  const auto edit = [&](const std::string& tag) {
    return s.c
        .Call("PUT", "/v2/apps/shop/web?force=true",
              "{'container': {'type': 'DOCKER', 'docker': {'parameters': "
              "[{'key': 'network', 'value': 'none'}], 'image': "
              "'registry.test/app:" +
                  tag + "'}}}")
        .status;
  };
  s.Push("two", "2");
  s.Push("three", "3").volumes = {"/data"};
  s.Write(LookupSetup::Service("web", ""));
  s.Expect("deploy /shop");
  const auto first = s.Layers();
  REQUIRE_NOW(edit("2") == 200);
  world.RunFor(1min);
  const auto second = s.Layers();
  EXPECT_NOW(second.size() == 1 && second != first);
  s.Write(LookupSetup::Service("web", "scale: 2", ":3"));
  s.Expect("deploy /shop --dry-run", 0, "mesos cp /shop/web:/data");
  s.Write(LookupSetup::Service("web", "", ":3"));
  s.Expect("deploy /shop --dry-run", 0, "mesos cp /shop/web:/data");
  REQUIRE_NOW(edit("3") == 200);
  world.RunFor(1min);
  EXPECT_NOW(s.c.Starts("/shop/web").size() == 2);
}

SCENARIO(Lookups, ScalingGivesEachReplicaTheVolumesOfItsImage) {
  LookupSetup s(world);
  const auto expect = [&](const std::string& line, int count, size_t volumes) {
    s.Expect(line);
    world.RunFor(15s);
    EXPECT_NOW(s.c.Count("/shop/db") == count);
    EXPECT_NOW(s.c.state().volume_copies.size() == volumes);
  };
  s.Push("one").volumes = {"/data"};
  s.Write(LookupSetup::Service("db", ""));
  expect("deploy /shop", 1, 1);
  s.Write(LookupSetup::Service("db", "environment: [A=1]"));
  expect("deploy /shop", 1, 1);
  expect("scale shop/db 2", 2, 2);
  expect("scale shop/db 4", 4, 4);
  s.Expect("deploy /shop --keep-instances", 0, "nothing to change");
  expect("rollback shop/db", 4, 4);
  expect("deploy /shop", 1, 4);
  s.Write(LookupSetup::Service("db", "scale: 5"));
  expect("deploy /shop", 5, 5);
  expect("rollback shop", 1, 5);
  expect("scale shop/db 3", 3, 5);
  expect("scale shop/db 1", 1, 5);
}

SCENARIO(Lookups, ReplicasWithACommonVolumeKeepTheirOwnBesideIt) {
  LookupSetup s(world);
  const auto expect = [&](const std::string& line, int count, size_t volumes) {
    s.Expect(line);
    world.RunFor(15s);
    std::set<std::string> agents;
    for (const auto& [id, copy] : s.c.state().volume_copies)
      agents.insert(copy.agent->id);
    EXPECT_NOW(s.c.Count("/shop/db") == count && agents.size() == 1);
    EXPECT_NOW(s.c.state().volume_copies.size() == volumes);
  };
  s.Push("one").volumes = {"/data"};
  for (const char* release : {"1", "2"}) {
    s.Write(LookupSetup::Service(
        "db",
        absl::StrCat("scale: 3, volumes: ['./all:/all'], environment: [A=",
                     release, "]")));
    expect("deploy /shop", 3, 4);
  }
  expect("scale shop/db 5", 5, 6);
  expect("scale shop/db 2", 2, 6);
  // A move of any of them takes all along, also those that are scaled away.
  for (const auto& [id, copy] : s.c.state().volume_copies)
    EXPECT_NOW(marathon::CompanionsOf(s.c.state(), copy.name).size() == 5);
}

SCENARIO(Lookups, ServicesWithoutResourcesSpreadWithTheirVolumes) {
  LookupSetup s(world);
  s.Push("one").volumes = {"/data"};
  s.Write(LookupSetup::Service("db", ""));
  std::map<const sim::AgentNode*, int> load;
  for (int i = 0; i < 6; ++i) {
    s.Expect(absl::StrCat("deploy /shop --project=p", i));
    for (const RunningCommand* each : s.c.Running(absl::StrCat("/p", i, "/db")))
      ++load[each->agent];
  }
  EXPECT_NOW(s.c.state().volume_copies.size() == 6);
  for (const sim::AgentNode* agent : s.c.cluster.agents())
    EXPECT_NOW(load[agent] == 2);
}

SCENARIO(Lookups, TheUsersOfNestedDirectoriesShareAnAgent) {
  LookupSetup s(world);
  s.Write(LookupSetup::Service("a", "volumes: ['./d/a:/a']") +
          LookupSetup::Service("b", "volumes: ['./d/b:/b']") +
          LookupSetup::Service(
              "c", "volumes: ['./d:/d', './d/a:/a'], depends_on: [a, b]"));
  s.Expect("deploy /shop");
  for (const char* id : {"/shop/c", "/shop/a", "/shop/b"}) {
    REQUIRE_NOW(s.c.Count(id) == 1);
    EXPECT_NOW(s.c.Running(id)[0]->agent == s.c.Running("/shop/c")[0]->agent);
  }
  s.Expect("deploy /shop", 0, "nothing to change");
}

}  // namespace
}  // namespace quorate::scenarios
