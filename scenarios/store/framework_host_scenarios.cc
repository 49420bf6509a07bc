// How the shell routes requests. Even seeds use the log, odd ones ZooKeeper.

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "scenarios/scenario.h"
#include "scenarios/store/key_value_cluster.h"

namespace quorate::scenarios {
namespace {

using sim::AnyStore;
using sim::FrameworkHostNode;

SCENARIO(FrameworkHost, AStandbyProxiesAllButItsLocalRoutes) {
  KeyValueCluster c(world, AnyStore(world));
  FrameworkHostNode& leader = c.group.AwaitLeader();
  FrameworkHostNode& standby = c.group.Other(leader);
  const std::string large(3 << 20, 'x');
  EXPECT_NOW(c.Put(standby, "a", large) == 200);
  const http::Response read = c.Get(standby, "a");
  EXPECT_NOW(read.body == large);
  EXPECT_NOW(read.headers.Get("X-KeyValue-Leader") ==
             "http://" + leader.name() + ":8080");
  EXPECT_NOW(standby.shell()->leader_address() == leader.name() + ":8080");

  const io::Endpoint& at = standby.address();
  EXPECT_NOW(c.client.Call(at, "GET", "/no%20such?a=b").body ==
             "/no%20such?a=b");
  const http::Response head = c.client.Call(at, "HEAD", "/value?key=a");
  EXPECT_NOW(head.headers.Get("Content-Length") == absl::StrCat(large.size()));
  EXPECT_NOW(c.client.Call(at, "GET", "/ping/").body ==
             standby.name() + ":8080");
  EXPECT_NOW(c.client.Call(at, "POST", "/ping").status == 404);
}

// The stream ends although the old leader cannot close it, so that the client
// subscribes again.
SCENARIO(FrameworkHost, AProxiedStreamEndsWhenTheLeaderIsCutOff) {
  KeyValueCluster c(world, AnyStore(world));
  FrameworkHostNode& old = c.group.AwaitLeader();
  const auto events =
      c.client.Subscribe(c.group.Other(old).address(), "/events");
  EXPECT_SOON(events->status == 200, 10s);
  world.RunFor(2min);
  EXPECT_NOW(c.Put(old, "a", "1") == 200);
  EXPECT_SOON(events->received == "1\n", 1s);
  c.cluster.Cut({old}, c.cluster.Others(old));
  c.group.AwaitLeaderOtherThan(old);
  EXPECT_SOON(events->ended, 5s);
}

SCENARIO(FrameworkHost, ARequestWaitsOutAFailover) {
  KeyValueCluster c(world, sim::StoreKind::kLog);
  FrameworkHostNode& old = c.group.AwaitLeader();
  FrameworkHostNode& standby = c.group.Other(old);
  EXPECT_NOW(c.Put(standby, "a", "1") == 200);
  old.Kill();
  EXPECT_NOW(c.Put(standby, "a", "2") == 200);
  EXPECT_NOW(c.Get(standby, "a").body == "2");
}

// KeyValue fails the run if the next leader receives the change as well.
SCENARIO(FrameworkHost, AChangeThatReachedTheLeaderIsNotRepeated) {
  KeyValueCluster c(world, sim::StoreKind::kLog);
  FrameworkHostNode& old = c.group.AwaitLeader();
  std::optional<http::Response> response;
  c.client.Send(c.group.Other(old).address(), "POST", c.Target("a"), "1",
                [&](const http::Response& answer) { response = answer; });
  EXPECT_SOON(old.leader() && old.shell()->term()->store.pending_bytes() > 0,
              10s);
  old.Kill();
  EXPECT_SOON(response.has_value(), 30s);
  EXPECT_NOW(response->status == 502);
  EXPECT_NOW(absl::StrContains(response->body, "may or may not"));
}

SCENARIO(FrameworkHost, AbdicationHandsOverWithoutARestart) {
  KeyValueCluster c(world, AnyStore(world));
  FrameworkHostNode& old = c.group.AwaitLeader();
  FrameworkHostNode& standby = c.group.Other(old);
  world.RunFor(5s);
  EXPECT_NOW(c.client.Call(standby.address(), "DELETE", "/leader").status ==
             204);
  c.group.AwaitLeaderOtherThan(old, 2s);
  EXPECT_NOW(c.Put(old, "a", "1") == 200);
  EXPECT_NOW(old.processes().size() == 1);
}

SCENARIO(FrameworkHost, ASingleInstanceLeadsAgainAfterAbdicating) {
  KeyValueCluster c(world, AnyStore(world), 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  const uint64_t epoch = only.epoch();
  EXPECT_NOW(c.Put(only, "a", "1") == 200);
  EXPECT_NOW(c.client.Call(only.address(), "DELETE", "/leader").status == 204);
  EXPECT_NOW(c.Get(only, "a").body == "1");
  EXPECT_NOW(only.epoch() > epoch);
}

SCENARIO(FrameworkHost, AnIsolatedLeaderAnswersWithErrors) {
  KeyValueCluster c(world, AnyStore(world));
  FrameworkHostNode& old = c.group.AwaitLeader();
  EXPECT_NOW(c.Put(old, "a", "1") == 200);
  c.cluster.Cut({old}, c.cluster.Others(old));
  EXPECT_NOW(c.Put(old, "a", "2") == 503);
  const http::Response read = c.Get(old, "a");
  EXPECT_NOW(read.status == 502);
  EXPECT_NOW(absl::StrContains(read.body, "determine the current leader: "));
  EXPECT_NOW(c.client.Call(old.address(), "GET", "/ping").status == 200);
  c.cluster.Heal();
  EXPECT_SOON(old.shell()->leader_address().has_value(), 60s);
  EXPECT_NOW(c.Get(old, "a").body == "1");
}

SCENARIO(FrameworkHost, ChangesAreRefusedWhileTheStoreIsBehind) {
  KeyValueCluster c(world, sim::StoreKind::kLog, 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  only.ChangeFlags([](auto& flags) { flags.max_pending_bytes = 100; });
  only.Kill();
  only.Restart();
  c.group.AwaitLeader();
  only.SetDiskStall(200ms, world.elapsed() + 1s);
  const auto first = std::make_shared<int>(0);
  c.client.Send(
      only.address(), "POST", c.Target("a"), std::string(200, 'x'),
      [first](const http::Response& answer) { *first = answer.status; });
  world.RunFor(50ms);
  EXPECT_NOW(c.Put(only, "b", "1") == 503);
  EXPECT_SOON(*first == 200, 10s);
  EXPECT_NOW(c.Get(only, "b").status == 404);
}

SCENARIO(FrameworkHost, FullDisksStillTakeDeletions) {
  KeyValueCluster c(world, sim::StoreKind::kLog);
  FrameworkHostNode& old = c.group.AwaitLeader();
  world.RunFor(10s);
  for (auto* node : c.group.instances()) node->files().SetFull(true);
  for (int i = 0; i < 20 && c.Put(old, "a", "1") == 200; ++i) world.RunFor(2s);
  EXPECT_NOW(c.Put(old, "a", "2") == 503);
  EXPECT_NOW(c.client.Call(old.address(), "DELETE", c.Target("a")).status ==
             200);
  old.Kill();
  const http::Response read = c.Get(c.group.AwaitLeaderOtherThan(old), "a");
  EXPECT_NOW(read.status == 200);
  EXPECT_NOW(read.body.empty());
}

SCENARIO(FrameworkHost, FullDisksAreReportedAndDelayNoAnswer) {
  KeyValueCluster c(world, sim::StoreKind::kLog);
  FrameworkHostNode& leader = c.group.AwaitLeader();
  world.RunFor(10s);
  FrameworkHostNode& standby = c.group.Other(leader);
  FrameworkHostNode& full = world.seed() % 2 == 0 ? leader : standby;
  const auto is_reported = [&] {
    return absl::StrContains(
        c.client.Call(leader.address(), "GET", "/quorate/replicas").body,
        "disk full");
  };
  full.files().SetFull(true);
  for (int i = 0; i < 20 && !is_reported(); ++i) {
    EXPECT_NOW(c.Put(leader, "a", "1") == 200);
    world.RunFor(2s);
  }
  EXPECT_NOW(is_reported());
  for (FrameworkHostNode* node : c.group.instances()) {
    // Without a broken link, the leader takes the next write before it knows.
    if (node != &leader && node != &standby) node->LosePower();
  }
  const io::Instant start = world.now();
  // This exceeds the room in the journal.
  EXPECT_NOW(c.Put(leader, "b", std::string(1 << 20, 'x')) == 503);
  EXPECT_NOW(absl::StrContains(c.Get(leader, "b").body, "disk full"));
  EXPECT_NOW(world.now() - start < 12s);
  full.files().SetFull(false);
  world.RunFor(1min);
  EXPECT_NOW(c.Put(leader, "b", "2") == 200);
}

}  // namespace
}  // namespace quorate::scenarios
