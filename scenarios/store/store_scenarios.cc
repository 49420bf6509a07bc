// The framework store. Where either store will do, even seeds use the log and
// odd ones ZooKeeper. CommitHistory checks every election and every commit.

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "core/coordination/store/journal.pb.h"
#include "core/coordination/store/zookeeper_journal.h"
#include "core/framework/host/transfer.h"
#include "scenarios/scenario.h"
#include "scenarios/store/key_value_cluster.h"

namespace quorate::scenarios {
namespace {

using Operation = io::CoordinationSession::Operation;
using sim::AnyStore;
using sim::FrameworkHostNode;
using sim::StoreKind;

// Overwrites 40 keys until the leader has taken two more snapshots.
void Churn(sim::World& world, KeyValueCluster& c, FrameworkHostNode& leader) {
  const auto snapshots = [&] {
    return leader.shell()->metrics().at("store/snapshots");
  };
  EXPECT_NOW(leader.leader() != nullptr);
  const double goal = snapshots() + 2;
  for (int i = 0; leader.running() && snapshots() < goal; ++i) {
    const std::string key = absl::StrCat("k", i < 40 ? i : 20 + i % 20);
    EXPECT_NOW(c.Put(leader, key, std::string(700, 'a' + i % 26)) == 200);
  }
}

// An operator's ZooKeeper client.
class ZooKeeperClient final : private io::CoordinationSession::Listener {
 public:
  ZooKeeperClient(sim::World& world, KeyValueCluster& c) : world_(world) {
    sim::Process& process = c.client.process();
    process.host().ensemble = &c.cluster.zookeeper();
    session_ = *process.coordination().Connect(
        {.servers = c.cluster.zookeeper_url().servers}, this);
    world.RunUntil([this] { return connected_; }, 30s);
  }

  bool Run(const std::vector<Operation>& operations) {
    const auto result = std::make_shared<std::optional<absl::Status>>();
    session_->Multi(operations, [result](const auto& s) { *result = s; });
    return world_.RunUntil([&] { return result->has_value(); }, 30s) &&
           (*result)->ok();
  }

  std::vector<std::string> Children(const std::string& path) {
    const auto names = std::make_shared<std::vector<std::string>>();
    session_->GetChildren(path, nullptr, [names](const auto& found) {
      if (found.ok()) *names = *found;
    });
    world_.RunFor(1s);
    return *names;
  }

 private:
  void OnConnected(int64_t) override { connected_ = true; }
  void OnDisconnected() override {}
  void OnExpired() override {}
  void OnAuthenticationFailed() override {}

  sim::World& world_;
  bool connected_ = false;
  std::unique_ptr<io::CoordinationSession> session_;
};

// Restarts `node`, and expects it to refuse the stored data.
void ExpectRefusal(sim::World& world, FrameworkHostNode& node,
                   const char* message) {
  node.may_exit = [message](const sim::Process::Ended& ended) {
    return absl::StrContains(ended.message, message);
  };
  node.Kill();
  node.Restart();
  EXPECT_SOON(node.Exited(io::kExitFailure), 60s);
}

SCENARIO(Store, SurvivesAPowerLossOfAllInstancesAfterSnapshots) {
  KeyValueCluster c(world, AnyStore(world));
  Churn(world, c, c.group.AwaitLeader());
  world.RunFor(1s);
  for (FrameworkHostNode* node : c.group.instances()) node->LosePower();
  for (FrameworkHostNode* node : c.group.instances()) node->Restart();
  EXPECT_NOW(c.Get(c.group.AwaitLeader(), "k0").body == std::string(700, 'a'));
}

SCENARIO(Store, AnInstanceThatMissedATruncationCanLead) {
  KeyValueCluster c(world, StoreKind::kLog);
  FrameworkHostNode& old = c.group.AwaitLeader();
  FrameworkHostNode& absent = c.group.Other(old);
  EXPECT_NOW(c.Put(old, "deleted", "1") == 200);
  world.RunFor(1s);
  absent.Pause();
  c.cluster.Cut({absent}, c.cluster.Others(absent));
  EXPECT_NOW(c.client.Call(old.address(), "POST", "/change?id=x&delete=deleted")
                 .status == 200);
  Churn(world, c, old);
  world.RunFor(1min);
  c.cluster.EndDisturbances();
  for (int i = 0; i < 50 && c.group.Leader() != &absent; ++i) {
    world.RunFor(5s);
    FrameworkHostNode& leader = c.group.AwaitLeader();
    if (&leader == &absent) break;
    leader.Kill();
    c.group.AwaitLeaderOtherThan(leader);
    leader.Restart();
  }
  EXPECT_NOW(c.group.Leader() == &absent);
  EXPECT_NOW(c.Get(absent, "deleted").status == 404);
}

SCENARIO(Store, PeersAreFoundWhenTheirNamesBeginToResolve) {
  KeyValueCluster c(world, StoreKind::kLog);
  for (FrameworkHostNode* node : c.group.instances()) {
    node->Kill();
    node->ChangeFlags([&](framework_host::FrameworkHostOptions& flags) {
      flags.store.peers.clear();
      for (const FrameworkHostNode* peer : c.group.instances()) {
        flags.store.named_peers.push_back(
            {peer->name(), 8080, peer == node ? peer->ip() : ""});
      }
    });
    node->Restart();
  }
  world.RunFor(30s);
  EXPECT_SAFE(c.group.Leader() == nullptr);
  for (const FrameworkHostNode* node : c.group.instances()) {
    c.cluster.network().SetName(node->name(), node->ip());
  }
  EXPECT_NOW(c.Put(c.group.Other(c.group.AwaitLeader()), "a", "1") == 200);
}

// After the swap, the new replica and one old one are a majority.
SCENARIO(Store, AnEmptyReplicaReplacesALostOne) {
  KeyValueCluster c(world, StoreKind::kLog);
  FrameworkHostNode& leader = c.group.AwaitLeader();
  EXPECT_NOW(c.Put(leader, "a", "1") == 200);
  FrameworkHostNode& replaced = c.group.Other(leader);
  replaced.Kill();
  replaced.ChangeFlags([](auto& flags) { flags.store.work_dir = "/new-disk"; });
  replaced.Restart();
  world.RunFor(11min);
  leader.Kill();
  EXPECT_NOW(c.Get(c.group.AwaitLeaderOtherThan(leader), "a").body == "1");
}

SCENARIO(Store, TheLogShrinksWithThePeers) {
  KeyValueCluster c(world, StoreKind::kLog, 5);
  EXPECT_NOW(c.Put(c.group.AwaitLeader(), "a", "1") == 200);
  const std::vector<FrameworkHostNode*>& nodes = c.group.instances();
  for (size_t i = 0; i < nodes.size(); ++i) {
    nodes[i]->Kill();
    nodes[i]->ChangeFlags([](auto& flags) { flags.store.peers.resize(3); });
    if (i < 3) nodes[i]->Restart();
  }
  world.RunFor(12min);
  FrameworkHostNode& old = c.group.AwaitLeader();
  old.Kill();
  EXPECT_NOW(c.Get(c.group.AwaitLeaderOtherThan(old), "a").body == "1");
}

SCENARIO(Store, OneInstanceIsEnoughWithZooKeeper) {
  KeyValueCluster c(world, StoreKind::kZooKeeper);
  FrameworkHostNode& old = c.group.AwaitLeader();
  FrameworkHostNode& survivor = c.group.Other(old);
  EXPECT_NOW(c.Put(old, "a", "1") == 200);
  for (FrameworkHostNode* node : c.group.instances()) {
    if (node != &survivor) node->LosePower();
  }
  c.group.AwaitLeaderOtherThan(old);
  EXPECT_NOW(c.Get(survivor, "a").body == "1");
}

SCENARIO(Store, LostZooKeeperRepliesCostNoTerm) {
  KeyValueCluster c(world, StoreKind::kZooKeeper);
  FrameworkHostNode& leader = c.group.AwaitLeader();
  const uint64_t epoch = leader.epoch();
  c.cluster.zookeeper().faults = {.max_lag = 50ms, .reply_lost = 0.3};
  Churn(world, c, leader);
  EXPECT_NOW(leader.epoch() == epoch);
  c.cluster.zookeeper().faults = {};
  world.RunFor(5s);
  EXPECT_NOW(ZooKeeperClient(world, c).Children("/keyvalue/store").size() <
             100);
}

// Opens journals on one path, as successive leaders would. All have a live
// session, so only the version of the head fences an earlier one.
struct RivalJournals {
  explicit RivalJournals(sim::World& world)
      : world(world), c(world, StoreKind::kZooKeeper, 0) {
    EXPECT_NOW(
        ZooKeeperClient(world, c).Run({{Operation::Kind::kCreate, "/kv"}}));
  }

  store::ZooKeeperJournal Open(const std::string& candidate = "/kv") {
    election::ZooKeeperUrl url = c.cluster.zookeeper_url();
    url.path = "/kv";
    return store::ZooKeeperJournal(
        c.client.process(), {url, 10s, candidate},
        {.on_open = [this](uint64_t opened) { epoch = opened; },
         .on_lost = [this](const absl::Status&) { ++lost; },
         .on_failed =
             [this](const absl::Status& s) { world.Fail(s.ToString()); }});
  }

  sim::World& world;
  KeyValueCluster c;
  uint64_t epoch = 0;
  int lost = 0;
};

SCENARIO(Store, ZooKeeperRefusesTheWriteOfADeposedLeader) {
  RivalJournals rivals(world);
  store::ZooKeeperJournal first = rivals.Open();
  REQUIRE_SOON(rivals.epoch == 1, 30s);
  const store::ZooKeeperJournal second = rivals.Open();
  REQUIRE_SOON(rivals.epoch == 2, 30s);

  store::Batch batch;
  batch.set_framework(KeyValue::kName);
  batch.set_digest(0);
  first.Append(store::SplitIntoRecords(batch, 100)[0],
               [&](uint64_t) { world.Fail("a deposed leader has written"); });
  EXPECT_SOON(rivals.lost == 1, 30s);
  const store::ZooKeeperJournal expired = rivals.Open("/kv/no-such-candidate");
  EXPECT_SOON(rivals.lost == 2, 30s);
  EXPECT_SAFE(rivals.epoch == 2);
}

SCENARIO(Store, ZooKeeperRefusesTheReadOfADeposedLeader) {
  RivalJournals rivals(world);
  store::ZooKeeperJournal first = rivals.Open();
  REQUIRE_SOON(rivals.epoch == 1, 30s);
  bool confirmed = false;
  first.Confirm([&] { confirmed = true; });
  REQUIRE_SOON(confirmed, 30s);
  const store::ZooKeeperJournal second = rivals.Open();
  REQUIRE_SOON(rivals.epoch == 2, 30s);
  first.Confirm([&] { world.Fail("a deposed leader has been confirmed"); });
  EXPECT_SOON(rivals.lost == 1, 30s);
}

SCENARIO(Store, AMissingZnodeStopsTheInstance) {
  KeyValueCluster c(world, StoreKind::kZooKeeper, 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  EXPECT_NOW(c.Put(only, "a", "1") == 200);
  EXPECT_NOW(ZooKeeperClient(world, c).Run(
      {{Operation::Kind::kDelete, "/keyvalue/store/000000000001"}}));
  ExpectRefusal(world, only, "000000000001 is missing");
}

SCENARIO(Store, TheStateOfAnotherFrameworkIsRefused) {
  KeyValueCluster c(world, AnyStore(world), 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  only.ChangeFlags([](auto& flags) { flags.name = "Cron"; });
  ExpectRefusal(world, only, "belongs to KeyValue, not to Cron");
}

SCENARIO(Store, TheZnodesOfTheOriginalFrameworkAreRefused) {
  KeyValueCluster c(world, StoreKind::kZooKeeper, 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  EXPECT_NOW(ZooKeeperClient(world, c).Run(
      {{Operation::Kind::kCreate, "/old"},
       {Operation::Kind::kCreate, "/old/state"},
       {Operation::Kind::kCreate, "/old/state/framework-id"}}));
  only.ChangeFlags([](auto& flags) { flags.store.zookeeper->path = "/old"; });
  ExpectRefusal(world, only, "another implementation");
}

// The instance that moves the store ends those of its former cluster.
SCENARIO(Store, BelongsToOneClusterUntilItIsMoved) {
  KeyValueCluster c(world, StoreKind::kZooKeeper, 2);
  FrameworkHostNode& old = c.group.AwaitLeader();
  FrameworkHostNode& other = c.group.Other(old);
  EXPECT_NOW(c.Put(old, "a", "1") == 200);
  other.ChangeFlags([](auto& flags) { flags.master.zookeeper->path = "/new"; });
  ExpectRefusal(world, other, "--former_masters_path=/mesos");
  EXPECT_NOW(c.group.Leader() == &old);

  old.may_exit = [](const sim::Process::Ended& ended) {
    return absl::StrContains(ended.message, "belongs to the masters at /new");
  };
  other.ChangeFlags(
      [](auto& flags) { flags.store.former_masters_path = "/mesos"; });
  other.Restart();
  EXPECT_SOON(old.Exited(io::kExitFailure), 1s);
  EXPECT_NOW(c.Get(other, "a").body == "1");
}

// A store of 3.4 has no record, and masters that left ZooKeeper have no path.
SCENARIO(Store, WorksWithoutARecordOrAPathOfTheMasters) {
  KeyValueCluster c(world, StoreKind::kZooKeeper, 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  EXPECT_NOW(c.Put(only, "a", "1") == 200);
  only.Kill();
  if (world.seed() % 2 == 0) {
    c.cluster.zookeeper().Remove("/keyvalue/masters");
    c.cluster.zookeeper().Restrict("/keyvalue", "other:secret");
  } else {
    only.ChangeFlags([](auto& flags) { flags.master.zookeeper.reset(); });
  }
  only.Restart();
  EXPECT_NOW(c.Get(c.group.AwaitLeader(), "a").body == "1");
}

// The seed chooses what the server's configuration shows.
SCENARIO(Store, IsNotCreatedWhileOnlyAStandaloneServerAnswers) {
  const auto config = static_cast<sim::Ensemble::LoneConfig>(world.seed() % 3);
  KeyValueCluster c(world, StoreKind::kZooKeeper, 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  EXPECT_NOW(c.Put(only, "a", "1") == 200);
  const std::vector<sim::Host*>& servers = c.cluster.zookeepers();
  const sim::Ensemble& alone =
      c.cluster.zookeeper().Reinstall(*servers[0], config);
  servers[1]->LosePower();
  only.Kill();
  only.Restart();
  world.RunFor(1min);
  EXPECT_SAFE(alone.List("/").size() == 1);
  EXPECT_NOW(absl::StrContains(c.Get(only, "a").body, "may have other data"));
  servers[1]->Boot();
  EXPECT_NOW(c.Get(c.group.AwaitLeader(), "a").body == "1");
}

SCENARIO(Store, ThreeStandaloneServersGetOneStore) {
  KeyValueCluster c(world, StoreKind::kZooKeeper);
  size_t stores = 0;
  std::vector<const sim::Ensemble*> all;
  for (const sim::Host* server : c.cluster.zookeepers())
    all.push_back(&c.cluster.zookeeper().Reinstall(*server));
  world.RunFor(30s);
  for (const sim::Ensemble* each : all)
    stores += each->List("/keyvalue").empty() ? 0 : 1;
  EXPECT_SAFE(stores == 1);
  for (const FrameworkHostNode* node : c.group.instances())
    EXPECT_NOW(c.Put(*node, "a", "1") == 200);
}

SCENARIO(Store, ADeniedParentIsNamed) {
  KeyValueCluster c(world, StoreKind::kZooKeeper, 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  only.Kill();
  REQUIRE_NOW(
      ZooKeeperClient(world, c).Run({{Operation::Kind::kCreate, "/prod"}}));
  c.cluster.zookeeper().Restrict("/prod", "other:secret");
  only.ChangeFlags(
      [](auto& flags) { flags.store.zookeeper->path = "/prod/a"; });
  only.Restart();
  world.RunFor(5s);
  EXPECT_NOW(absl::StrContains(
      c.Get(only, "a").body,
      "the ACL of /prod does not let this user create /prod/a;"));
}

SCENARIO(Store, ACopiedCandidateThatCannotBeDeletedIsNamed) {
  KeyValueCluster c(world, StoreKind::kZooKeeper, 1);
  FrameworkHostNode& only = c.group.AwaitLeader();
  const std::string copy = "/keyvalue/candidates/candidate_-000000001";
  only.Pause();
  EXPECT_NOW(ZooKeeperClient(world, c).Run(
      {{Operation::Kind::kCreate, copy, R"({"endpoint":"10.9.9.9:1"})"}}));
  c.cluster.zookeeper().Restrict("/keyvalue/candidates", "other:secret");
  only.Resume();
  world.RunFor(1s);
  const auto is_named = [&] {
    return absl::StrContains(only.shell()->DescribeReplicas(), copy);
  };
  EXPECT_NOW(is_named());
  EXPECT_NOW(c.Put(only, "a", "1") == 200);
  c.cluster.zookeeper().Remove(copy);
  EXPECT_SOON(!is_named(), 1s);
}

SCENARIO(Store, ARefusedWriteEndsNoTerm) {
  KeyValueCluster c(world, StoreKind::kZooKeeper);
  FrameworkHostNode& leader = c.group.AwaitLeader();
  c.cluster.AwaitLeader(1min);
  const uint64_t epoch = leader.epoch();
  const auto refuse = [&](bool on) {
    if (world.seed() % 2 == 0) {
      c.cluster.zookeeper().faults.exceeds_quota = on;
    } else {
      c.cluster.zookeeper().Restrict("/keyvalue/store", on ? "other:x" : "");
    }
  };
  refuse(true);
  EXPECT_NOW(c.Put(leader, "a", "1") == 503);
  world.RunFor(1min);
  // This framework has no read-only view.
  EXPECT_NOW(absl::StrContains(c.Get(leader, "a").body, "ZooKeeper refuses"));
  refuse(false);
  world.RunFor(2s);
  EXPECT_NOW(c.Get(leader, "a").body == "1");
  EXPECT_NOW(leader.epoch() == epoch);
}

// Runs WriteStore in a process on the host of `node`.
absl::Status Restore(sim::World& world, FrameworkHostNode& node,
                     const store::State& state, bool overwrite) {
  struct Tool final : sim::Program {
    std::unique_ptr<framework_host::Transfer> transfer;
  };
  absl::Status result = absl::UnknownError("no result");
  sim::Process& process = node.Start("restore", [&](io::Environment& own) {
    auto tool = std::make_unique<Tool>();
    tool->transfer = framework_host::WriteStore(
        own, node.options(), state, overwrite, [&](const absl::Status& status) {
          result = status;
          own.Exit(io::kExitOk, "done");
        });
    return tool;
  });
  world.RunUntil([&] { return !process.alive(); }, 5min);
  process.Terminate();
  return result;
}

// The restored log has one member, and takes in the other two by itself.
SCENARIO(Store, ABackupMovesFromZooKeeperToAThreeInstanceLog) {
  KeyValueCluster c(world, StoreKind::kZooKeeper);
  FrameworkHostNode& old = c.group.AwaitLeader();
  Churn(world, c, old);
  absl::StatusOr<store::State> backup;
  const auto fetch = framework_host::FetchState(
      c.client.process(), old.options(), c.group.Other(old).address(),
      [&](const absl::StatusOr<store::State>& state) { backup = state; });
  EXPECT_SOON(backup.ok(), 30s);
  EXPECT_NOW(absl::StrContains(Restore(world, old, {}, true).message(),
                               "stop all instances"));

  for (FrameworkHostNode* node : c.group.instances()) {
    node->Kill();
    node->ChangeFlags([&](framework_host::FrameworkHostOptions& flags) {
      flags.store.zookeeper.reset();
      flags.store.work_dir = "/var/lib/keyvalue";
      for (const FrameworkHostNode* peer : c.group.instances()) {
        flags.store.peers.push_back(peer->address());
      }
    });
  }
  c.framework.history().OnRestored(*backup);
  EXPECT_NOW(Restore(world, old, *backup, false).ok());
  EXPECT_NOW(
      absl::StrContains(Restore(world, old, {}, false).message(), "--force"));
  for (FrameworkHostNode* node : c.group.instances()) node->Restart();
  EXPECT_NOW(&c.group.AwaitLeader() == &old);
  world.RunFor(90s);
  old.Kill();
  EXPECT_NOW(c.Get(c.group.AwaitLeaderOtherThan(old), "k0").body ==
             std::string(700, 'a'));
  EXPECT_NOW(absl::StrContains(Restore(world, old, {}, true).message(),
                               "has 3 members"));
}

}  // namespace
}  // namespace quorate::scenarios
