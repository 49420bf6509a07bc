// Mistakes of an operator that make two histories of the masters' log.

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/tool/offline.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/swarms/log/operated_log.h"
#include "sim/world/process_disk.h"

namespace quorate::scenarios {
namespace {

using sim::OperatedLog;

// Masters that the cluster's checkers do not watch, since those know only one
// history. The seed selects ZooKeeper or the built-in election.
class UnwatchedMasters {
 public:
  UnwatchedMasters(sim::World& world, int count)
      : world_(world),
        uses_zookeeper_(!AnyElection(world).builtin_election),
        cluster_(world, {.masters = 0, .agents = 0, .frameworks = 0}),
        client_(world, cluster_.network()) {
    world.demand_recovery = nullptr;
    master::MasterOptions flags;
    flags.log_segment_bytes = flags.log_reserve_bytes = 1 << 20;
    for (int i = 0; i < count; ++i) {
      hosts_.push_back(
          &cluster_.Add<sim::MasterNode>(absl::StrCat("master", i), flags));
      Empty(i);
    }
  }

  sim::MasterNode& host(int i) { return *hosts_[i]; }
  void Empty(int i) {
    host(i).LosePower();
    host(i).files().Replace(sim::FileSystem().root());
  }

  // Restarts master `i` as with --log_membership=found.
  void Found(int i) {
    host(i).Kill();
    host(i).ChangeFlags([&](master::MasterOptions& flags) {
      flags.quorum = 0;
      flags.on_lost_leadership = master::LostLeadership::kStandby;
      flags.masters = {host(i).address()};
    });
    host(i).Restart();
  }

  void CopyDisk(int from, int to) {
    host(to).files().Replace(sim::FileSystem::Copy(*host(from).files().root()));
  }

  // Restarts master `i` as one of the first `count`.
  void Start(int i, int count) {
    host(i).Kill();
    host(i).ChangeFlags([&](master::MasterOptions& flags) {
      flags.quorum = count / 2 + 1;
      flags.on_lost_leadership = master::LostLeadership::kStandby;
      flags.masters.clear();
      if (uses_zookeeper_) flags.zk = cluster_.zookeeper_url();
      for (int peer = 0; peer < count && !uses_zookeeper_; ++peer)
        flags.masters.push_back(host(peer).address());
    });
    host(i).Restart();
  }

  std::vector<int> Leaders() {
    std::vector<int> leaders;
    for (int i = 0; i < std::ssize(hosts_); ++i) {
      if (host(i).leads()) leaders.push_back(i);
    }
    return leaders;
  }

  // Returns the only leader once the masters have settled, or else -1.
  int SettledLeader() {
    world_.RunFor(30s);
    return Leaders().size() == 1 ? Leaders().front() : -1;
  }

  bool Write(int i, const std::string& role) {
    return client_
               .Call(host(i).address(), "PUT", "/weights",
                     absl::StrCat(R"([{"role":")", role, R"(","weight":2}])"))
               .status == 200;
  }
  bool Shows(int i, const std::string& target, absl::string_view text) {
    return absl::StrContains(
        client_.Call(host(i).address(), "GET", target).body, text);
  }

 private:
  sim::World& world_;
  const bool uses_zookeeper_;
  sim::Cluster cluster_;
  sim::ApiClient client_;
  std::vector<sim::MasterNode*> hosts_;
};

bool OnlyWriterIs(OperatedLog& log, int i) {
  log.Check();
  return log.Writers() == std::set{i};
}

void StartAll(OperatedLog& log, int count) {
  for (int i = 0; i < count; ++i) log.Start(i, OperatedLog::Among(count));
  log.Check();
}

bool HoldsAllWrites(OperatedLog& log, int i) {
  return std::ranges::all_of(log.writes(), [&](const auto& write) {
    return log.Holds(i, write.payload);
  });
}

}  // namespace

// A single master's machine is cloned to get three. One copy leads, no other
// takes over from it, and the three form one log once two are emptied.
SCENARIO(Mistakes, ASingleMasterIsCloned) {
  UnwatchedMasters masters(world, 3);
  masters.Start(0, 1);
  REQUIRE_NOW(masters.SettledLeader() == 0 && masters.Write(0, "before"));
  masters.host(0).Kill();
  for (const int i : {1, 2}) masters.CopyDisk(0, i);
  for (int i = 0; i < 3; ++i) masters.Start(i, 3);
  const int kept = masters.SettledLeader();
  REQUIRE_NOW(kept >= 0 && masters.Write(kept, "after"));
  for (int i = 0; i < 3; ++i)
    EXPECT_NOW(masters.Shows(i, "/quorum", "/replicated_log away"));
  masters.host(kept).Kill();
  EXPECT_NOW(masters.SettledLeader() == -1 && masters.Leaders().empty());
  masters.Start(kept, 3);
  for (const int i : {(kept + 1) % 3, (kept + 2) % 3}) {
    masters.Empty(i);
    masters.Start(i, 3);
    EXPECT_NOW(masters.SettledLeader() == kept);
  }
  masters.host(kept).Kill();
  const int next = masters.SettledLeader();
  REQUIRE_NOW(next >= 0);
  EXPECT_NOW(masters.Shows(next, "/weights", "before"));
  EXPECT_NOW(masters.Shows(next, "/weights", "after"));
}

// A founder has moved from host 0, which is off, to host 1, and is in use
// there.
void MoveFounder(sim::World& world, UnwatchedMasters& masters) {
  masters.Found(0);
  REQUIRE_NOW(masters.SettledLeader() == 0 && masters.Write(0, "before"));
  masters.host(0).LosePower();
  masters.CopyDisk(0, 1);
  masters.Found(1);
  REQUIRE_NOW(masters.SettledLeader() == 1 && masters.Write(1, "after"));
}

// Both servers boot after a power cut, which has left the last change as a
// vote.
SCENARIO(Mistakes, TheOldServerOfAMovedMasterGivesWay) {
  UnwatchedMasters masters(world, 2);
  MoveFounder(world, masters);
  masters.host(1).LosePower();
  for (const int i : {0, 1}) masters.Found(i);
  REQUIRE_NOW(masters.SettledLeader() == 1);
  EXPECT_NOW(masters.Shows(1, "/weights", "after"));
  EXPECT_NOW(masters.Shows(0, "/quorum", "no user's change"));
}

// The old server is cleared, and a backup is restored on it.
SCENARIO(Mistakes, ARestoreAtAFormerAddressStopsNobody) {
  UnwatchedMasters masters(world, 2);
  MoveFounder(world, masters);
  sim::ProcessDisk disk(
      masters.host(0).files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  const std::string log = "/var/lib/mesos/replicated_log";
  REQUIRE_NOW(log_tool::Backup(disk, log, "/backup").ok() &&
              disk.RemoveTree(log).ok());
  REQUIRE_NOW(
      log_tool::Restore(disk, "/backup", log, *world.NewRandom(kScenarioStream),
                        {.segment_bytes = 1 << 20, .reserve_bytes = 1 << 20})
          .ok());
  masters.Found(0);
  world.RunFor(30s);
  EXPECT_NOW(masters.Leaders().size() == 2);
  EXPECT_NOW(masters.Shows(1, "/quorum", R"("status":"healthy")"));
}

SCENARIO(Mistakes, AFormerAddressIsForgotten) {
  UnwatchedMasters masters(world, 2);
  MoveFounder(world, masters);
  masters.host(1).LosePower();
  masters.host(1).clock().JumpWall(std::chrono::days(91));
  for (const int i : {0, 1}) masters.Found(i);
  world.RunFor(30s);
  EXPECT_NOW(masters.Leaders().size() == 2);
}

// Three of five masters get --quorum=2, and the other two reboot. They return
// without votes, and the cluster is degraded until the flag is corrected.
SCENARIO(Mistakes, AMistypedQuorumIsNotHealthy) {
  UnwatchedMasters masters(world, 5);
  for (int i = 0; i < 5; ++i) masters.Start(i, 5);
  REQUIRE_NOW(masters.SettledLeader() >= 0);
  for (int i = 0; i < 3; ++i) masters.Start(i, 3);
  for (const int i : {3, 4}) masters.host(i).Kill();
  REQUIRE_NOW(masters.SettledLeader() >= 0);
  for (const int i : {3, 4}) masters.Start(i, 5);
  int leader = masters.SettledLeader();
  REQUIRE_NOW(leader >= 0);
  EXPECT_NOW(masters.Shows(leader, "/quorum", R"("status":"degraded")"));
  EXPECT_NOW(masters.Shows(leader, "/quorum", "has lost its vote"));
  for (int i = 0; i < 3; ++i) masters.Start(i, 5);
  leader = masters.SettledLeader();
  REQUIRE_NOW(leader >= 0);
  EXPECT_NOW(masters.Shows(leader, "/quorum", R"("tolerates":2)"));
}

// A reinstalled master starts with default flags before it gets its list. It
// then waits, also while it is cut off, and the cluster keeps its leader.
SCENARIO(Mistakes, AMasterThatOnceRanAloneDoesNotLead) {
  OperatedLog log(world);
  StartAll(log, 3);
  REQUIRE_NOW(log.Writers().size() == 1);
  const int leader = *log.Writers().begin();
  const int reinstalled = (leader + 1) % 3;
  log.Wipe(reinstalled);
  log.Start(reinstalled, {});
  world.RunFor(5s);
  log.Start(reinstalled, OperatedLog::Among(3));
  EXPECT_NOW(OnlyWriterIs(log, leader));
  EXPECT_NOW(absl::StrContains(log.status(leader).explanation, "log away"));
  log.Isolate(reinstalled);
  world.RunFor(60s);
  EXPECT_NOW(log.Writers() == std::set{leader});
}

// One master becomes three, but both new hosts have first started with default
// flags. The log that has been in use goes on, and an emptied host joins it.
SCENARIO(Mistakes, NewHostsHaveStartedWithDefaultFlags) {
  OperatedLog log(world);
  log.Start(0, {});
  log.Check();
  for (const int i : {1, 2}) log.Start(i, {});
  world.RunFor(2s);
  StartAll(log, 3);
  EXPECT_NOW(OnlyWriterIs(log, 0));
  log.Wipe(1);
  log.Start(1, OperatedLog::Among(3));
  EXPECT_NOW(OnlyWriterIs(log, 0) && log.Follows(1, 0));
}

// A backup is restored on all three hosts, which start in turn. The first one
// keeps the lead and every write, whatever the order of the generations.
SCENARIO(Mistakes, ABackupIsRestoredOnEveryHost) {
  OperatedLog log(world);
  StartAll(log, 3);
  for (int i = 0; i < 3; ++i) log.Stop(i);
  const sim::FileSystem::NodePtr backup = log.BackUp(0);
  REQUIRE_NOW(backup != nullptr);
  for (int i = 0; i < 3; ++i) REQUIRE_NOW(log.Restore(i, backup));
  const size_t before = log.writes().size();
  for (int i = 0; i < 3; ++i) {
    log.Start(i, OperatedLog::Among(3));
    EXPECT_NOW(OnlyWriterIs(log, 0));
  }
  for (size_t n = before; n < log.writes().size(); ++n)
    EXPECT_NOW(log.writes()[n].host == 0);
}

// A clone of a single master boots without a network, and leads for a moment.
// When the two meet, the original goes on, whether or not it has grown since.
SCENARIO(Mistakes, ACloneThatHasLedMeetsItsOriginal) {
  const bool grows = world.NewRandom(kScenarioStream)->Below(2) == 0;
  OperatedLog log(world);
  log.Start(0, {});
  log.Check();
  log.Clone(0, 3);
  if (grows) StartAll(log, 3);
  world.RunFor(60s);
  EXPECT_NOW(HoldsAllWrites(log, 0));
  log.Isolate(3);
  log.Start(3, OperatedLog::Among(5));
  world.RunFor(10s);
  EXPECT_NOW(log.Writers() == std::set({0, 3}));
  EXPECT_NOW(OnlyWriterIs(log, 0));
}

// The clones boot with the original's flags, and lead without clients. The
// original is the first to be restarted with the list, and keeps its writes.
SCENARIO(Mistakes, IdleClonesHaveLedForLonger) {
  OperatedLog log(world);
  log.Start(0, {});
  log.Check();
  for (const int i : {1, 2}) {
    log.Clone(0, i);
    log.Neglect(i);
    log.Start(i, {});
  }
  world.RunFor(2min);
  for (int i = 0; i < 3; ++i) {
    log.Start(i, OperatedLog::Among(3));
    EXPECT_NOW(OnlyWriterIs(log, 0) && HoldsAllWrites(log, 0));
  }
}

// A clone has got a follower, and a wrong list then connects both to the
// original's cluster. The follower does not mix the two histories.
SCENARIO(Mistakes, AFollowerOfACloneStaysOut) {
  OperatedLog log(world);
  log.Start(0, {});
  log.Check();
  log.Clone(0, 3);
  StartAll(log, 3);
  log.Start(3, {});
  log.Check();
  EXPECT_NOW(log.Writers() == std::set({0, 3}));
  log.Start(4, {.quorum = 2, .peers = {3, 4}});
  log.Check();
  EXPECT_NOW(log.Follows(4, 3));
  for (const int i : {3, 4}) log.Start(i, OperatedLog::Among(5));
  EXPECT_NOW(OnlyWriterIs(log, 0));
  EXPECT_NOW(!log.Follows(4, 0));
  EXPECT_NOW(absl::StrContains(log.status(4).explanation, "two histories"));
}

// A clone and its original grow into a cluster each, and a wrong list then
// connects the two. The longer history goes on.
SCENARIO(Mistakes, OfTwoClustersWithOneOriginOneStops) {
  OperatedLog log(world);
  log.Start(0, {});
  log.Check();
  log.Clone(0, 3);
  for (const int i : {2, 3, 4}) log.Start(i, {.quorum = 2, .peers = {2, 3, 4}});
  log.Check();
  for (const int i : {2, 3, 4}) log.Stop(i);
  log.Wipe(2);
  StartAll(log, 3);
  const std::set<int> writers = log.Writers();
  for (const int i : {3, 4}) log.Start(i, {.quorum = 2, .peers = {3, 4}});
  log.Check();
  EXPECT_NOW(log.Writers().size() == 2);
  for (const int i : {3, 4}) log.Start(i, OperatedLog::Among(5));
  log.Check();
  EXPECT_NOW(log.Writers() == writers);
}

}  // namespace quorate::scenarios
