// Each knob of a plan has its fault: turned up alone, it takes effect.

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/base/enable_mutation.h"
#include "sim/swarms/cluster_swarm.h"
#include "sim/swarms/log_swarm.h"
#include "sim/swarms/plan/plan.h"
#include "sim/world/faults.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

struct Swarm {
  Plan (*draw)(uint64_t seed);
  void (*run)(World& world, const Plan& plan);
};
constexpr Swarm kLog = {&DrawLogPlan, &RunLogSwarm};
constexpr Swarm kCluster = {&DrawClusterPlan, &RunClusterSwarm};

struct Case {
  std::string knob;
  uint64_t value;
  Fault fault;
  // What else it takes, as for ParseSettings.
  std::string with = "";
};

class SwarmTest : public ::testing::Test {
 protected:
  // No fault, and enough of everything else for all of them.
  static Plan Calm(const Swarm& swarm, uint64_t seed) {
    Plan plan = swarm.draw(seed);
    for (const Plan::Knob& knob : std::vector<Plan::Knob>(plan.knobs())) {
      EXPECT_TRUE(plan.Set(knob.name, knob.tame).ok());
    }
    EXPECT_TRUE(plan.Set("quorum", 2).ok());
    EXPECT_TRUE(plan.Set("fault-phase-ms", 40000).ok());
    return plan;
  }

  // Faults that are up to chance have some seeds.
  static void Expect(const Swarm& swarm, Plan calm, const Case& one) {
    ASSERT_TRUE(calm.Set(one.knob, one.value).ok()) << one.knob;
    const auto with = ParseSettings(one.with);
    ASSERT_TRUE(with.ok()) << with.status();
    for (const Setting& setting : *with) {
      ASSERT_TRUE(calm.Set(setting.name, setting.value).ok()) << setting.name;
    }
    for (uint64_t seed = 1; seed <= 10; ++seed) {
      World world(seed);
      swarm.run(world, calm);
      ASSERT_FALSE(world.failure()) << one.knob << ": " << *world.failure();
      if (world.faults().of(one.fault) > 0) return;
    }
    ADD_FAILURE() << "no run with " << one.knob << " had " << NameOf(one.fault);
  }
};

TEST_F(SwarmTest, OfTheLog) {
  Plan calm = Calm(kLog, 1);
  ASSERT_TRUE(calm.Set("append", 5000).ok());
  for (const Case& one : std::vector<Case>{
           {"kill", 1000, Fault::kKill},
           {"power-loss", 1000, Fault::kPowerLoss},
           {"rack-power-loss", 1000, Fault::kRackPowerLoss, "quorum=3"},
           {"disk-death", 1000, Fault::kDiesAtDiskCall},
           {"pause", 1000, Fault::kPause},
           {"absence-s", 60, Fault::kZombie},
           {"absence-s", 60, Fault::kSegmentStalled},
           {"absence-s", 60, Fault::kKill},
           {"absence-s", 700, Fault::kReplacedReturns, "spares=1"},
           {"suspend", 1000, Fault::kSuspend},
           {"slow-loop", 1000, Fault::kSlowLoop},
           {"partition", 1000, Fault::kSegmentStalled},
           {"partition", 1000, Fault::kOneWayCut},
           {"flap", 1000, Fault::kLinkFlapped},
           {"reset", 1000, Fault::kConnectionReset},
           {"half-open", 1000, Fault::kConnectionHalfOpen},
           {"first-bytes-lost", 1000, Fault::kFirstBytesLost, "reset=1000"},
           {"slow-link", 1000, Fault::kSlowLink},
           {"late-link", 1000, Fault::kLateLink},
           {"lossy-link", 1000, Fault::kSegmentStalled},
           {"clog", 1000, Fault::kClog},
           {"disk-stall", 1000, Fault::kDiskStall},
           {"disk-full", 1000, Fault::kDiskFull},
           {"read-error", 1000, Fault::kReadFailed, "kill=1000"},
           {"write-error", 1000, Fault::kWriteFailed},
           {"sync-error", 1000, Fault::kSyncFailed},
           {"clock-drift", 1000, Fault::kClockDrift},
           {"spike-permille", 100, Fault::kLatencySpike},
           {"other-flags", 1000, Fault::kOtherFlags},
           {"upgrade", 1000, Fault::kUpgrade},
           {"address-reuse", 1000, Fault::kAddressReused},
           {"second-process", 1000, Fault::kSecondProcess},
           {"wipe", 100, Fault::kDiskWiped},
           {"rollback", 200, Fault::kDiskRolledBack},
           {"clone", 200, Fault::kDiskCloned, "spares=2"},
           {"damage", 1000, Fault::kBitFlipped},
           {"lost-write-permille", 30, Fault::kWriteLost},
           {"misdirected-permille", 30, Fault::kWriteMisdirected},
           {"stale-sector", 1000, Fault::kSectorStale},
           {"all-disks-full", 1000, Fault::kAllDisksFull},
           {"wrong-quorum", 500, Fault::kWrongQuorum},
           {"spares", 1, Fault::kExtraMaster},
           {"change-members", 500, Fault::kReplacedReturns,
            "spares=2,kill=1000"},
           {"change-members", 500, Fault::kDeadHostAdded, "spares=2,kill=1000"},
           {"change-members", 500, Fault::kMembersChanged, "spares=2"},
       }) {
    Expect(kLog, calm, one);
  }
}

TEST_F(SwarmTest, OfTheCluster) {
  Plan calm = Calm(kCluster, 1);
  ASSERT_TRUE(calm.Set("agents", 2).ok());
  ASSERT_TRUE(calm.Set("launch", 1000).ok());
  ASSERT_TRUE(calm.Set("zookeepers", 3).ok());
  for (const Case& one : std::vector<Case>{
           {"power-loss", 1000, Fault::kHostRebooted},
           {"clock-jump", 1000, Fault::kClockJump},
           {"clock-freeze", 1000, Fault::kClockFrozen},
           {"all-clocks-wrong", 1000, Fault::kAllClocksWrong},
           {"all-disks-full", 1000, Fault::kAllDisksFull},
           {"master-wipe", 100, Fault::kDiskWiped},
           {"master-wipe", 100, Fault::kMembersChanged, "change-members=500"},
           {"master-rollback", 200, Fault::kDiskRolledBack},
           {"master-damage", 1000, Fault::kBitFlipped},
           {"master-clone", 200, Fault::kDiskCloned, "spares=2"},
           {"second-process", 1000, Fault::kSecondProcess},
           {"wrong-quorum", 500, Fault::kWrongQuorum},
           {"spares", 1, Fault::kExtraMaster, "kill=1000"},
           {"change-members", 500, Fault::kMembersChanged, "spares=1"},
           {"change-members", 500, Fault::kReplacedReturns,
            "spares=1,kill=1000"},
           {"change-members", 500, Fault::kDeadHostAdded, "spares=1,kill=1000"},
           {"agent-wipe", 1000, Fault::kDiskWiped},
           {"agent-rollback", 1000, Fault::kAgentDiskRolledBack},
           {"agent-clone", 1000, Fault::kAgentDiskCloned},
           {"other-flags", 1000, Fault::kOtherFlags},
           {"upgrade", 1000, Fault::kUpgrade},
           {"address-reuse", 1000, Fault::kAddressReused},
           {"session-expiry", 1000, Fault::kSessionExpired},
           {"session-move", 1000, Fault::kSessionMoved},
           {"zookeeper-lag-ms", 1500, Fault::kStaleRead, "session-expiry=1000"},
           {"zookeeper-reply-lost", 300, Fault::kReplyLost,
            "session-expiry=1000"},
           {"access-denied", 1000, Fault::kAccessDenied, "session-expiry=1000"},
           {"sequence-overflow", 1000, Fault::kSequenceOverflow,
            "session-expiry=1000"},
           {"zookeeper-rollback", 1000, Fault::kEnsembleRolledBack},
           {"container-kill", 1000, Fault::kContainerKilled},
           {"fork-fails", 100, Fault::kForkFailed},
           {"exit-status-lost", 100, Fault::kExitStatusLost},
           {"container-stuck", 300, Fault::kContainerStuck, "kill-task=3000"},
           {"container-busy", 100, Fault::kContainerRemoveBusy},
           {"pid-reused", 300, Fault::kPidReused},
           {"executor-slow", 100, Fault::kExecutorSlow},
           {"executor-repeats", 100, Fault::kExecutorRepeats},
           {"executor-garbage", 100, Fault::kExecutorGarbage},
           {"framework-reconnects", 100, Fault::kFrameworkReconnects},
           {"reconnect-storm", 1000, Fault::kFrameworkReconnects},
           {"call-flood", 500, Fault::kCallFlood},
           {"subscribed-twice", 100, Fault::kSubscribedTwice},
           {"stale-accept", 100, Fault::kStaleOfferAccepted},
           {"unknown-acknowledge", 100, Fault::kUnknownAcknowledged},
           {"slow-consumer", 300, Fault::kSlowConsumer,
            "call-flood=300,json=1,latency-ms=100"},
           {"task-id-reused", 300, Fault::kTaskIdReused},
       }) {
    Expect(kCluster, calm, one);
  }
}

// The others go on, and know more of it than its disk does.
TEST_F(SwarmTest, FindsAMasterThatHasForgottenAPromise) {
  Plan calm = Calm(kCluster, 1);
  for (const char* knob : {"power-loss", "disk-death", "session-expiry"}) {
    ASSERT_TRUE(calm.Set(knob, 1500).ok());
  }
  EnableMutation(Bug::kAcceptKeepsPromise);
  bool found = false;
  for (uint64_t seed = 1; seed <= 100 && !found; ++seed) {
    World world(seed);
    kCluster.run(world, calm);
    found = absl::StrContains(world.failure().value_or(""),
                              "has lost nothing, and is quarantined");
  }
  EnableMutation(Bug::kNone);
  EXPECT_TRUE(found);
}

TEST_F(SwarmTest, FindsAMasterThatAnswersTooEarly) {
  EnableMutation(Bug::kPromiseBeforeDurable);
  World world(1);
  kCluster.run(world, Calm(kCluster, 1));
  EnableMutation(Bug::kNone);
  EXPECT_TRUE(absl::StrContains(world.failure().value_or(""),
                                "before that is durable"));
}

// Collects the notes of all nodes.
class Notebook final : public WorldObserver {
 public:
  void OnNote(const Note& note) override { noted.insert(note.what); }
  std::set<std::string> noted;
};

// There is one agent and one ZooKeeper, so the dead can only be masters.
TEST_F(SwarmTest, MastersFailDuringMembershipChanges) {
  Plan calm = Calm(kCluster, 1);
  for (const char* knob :
       {"agents", "zookeepers", "heal-core", "change-members"}) {
    ASSERT_TRUE(calm.Set(knob, 1).ok());
  }
  Notebook notebook;
  for (uint64_t seed = 1; !notebook.noted.contains("is dead permanently");
       ++seed) {
    ASSERT_LE(seed, 40);
    World world(seed);
    world.observer = &notebook;
    RunClusterSwarm(world, calm);
    ASSERT_FALSE(world.failure()) << *world.failure();
  }
}

// A majority serves whatever has become of the others.
TEST_F(SwarmTest, SomeNodesFailPermanently) {
  for (const Swarm& swarm : {kLog, kCluster}) {
    Plan calm = Calm(swarm, 1);
    ASSERT_TRUE(calm.Set("heal-core", 1).ok());
    Notebook notebook;
    for (uint64_t seed = 1; seed <= 20; ++seed) {
      World world(seed);
      world.observer = &notebook;
      swarm.run(world, calm);
      ASSERT_FALSE(world.failure()) << *world.failure();
    }
    for (const char* fate :
         {"is dead permanently", "has a slow disk permanently",
          "is far away permanently", "is deaf permanently",
          "is mute permanently", "comes and goes permanently"}) {
      EXPECT_EQ(notebook.noted.count(fate), 1) << fate;
    }
  }
}

TEST_F(SwarmTest, ReachesEveryVerdictOfTheOracle) {
  Plan calm = Calm(kLog, 1);
  ASSERT_TRUE(calm.Set("append", 1000).ok());
  Notebook notebook;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    ASSERT_TRUE(calm.Set("data-loss", 1 + seed % 3).ok());
    World world(seed);
    world.observer = &notebook;
    RunLogSwarm(world, calm);
    ASSERT_FALSE(world.failure()) << *world.failure();
  }
  for (const char* word : {"must go on", "may go on", "must halt"}) {
    EXPECT_EQ(notebook.noted.count(word), 1) << word;
  }
}

// Nothing else brings a leader down here.
TEST_F(SwarmTest, FindsAgentsThatStayWithTheirFirstLeader) {
  Plan calm = Calm(kCluster, 1);
  EnableMutation(Bug::kFirstLeaderForEver);
  std::vector<std::string> found;
  for (uint64_t heal_core : {0, 1}) {
    ASSERT_TRUE(calm.Set("heal-core", heal_core).ok());
    std::string failure;
    for (uint64_t seed = 1; seed <= 20 && failure.empty(); ++seed) {
      World world(seed);
      kCluster.run(world, calm);
      failure = world.failure().value_or("");
    }
    found.push_back(failure);
  }
  EnableMutation(Bug::kNone);
  EXPECT_EQ(found[0], "");
  EXPECT_TRUE(absl::StrContains(found[1], "no task ends")) << found[1];
}

// Records whether a framework has received a given update.
class Listener final : public WorldObserver {
 public:
  explicit Listener(absl::string_view announcement)
      : announcement_(announcement) {}
  void OnNote(const Note& note) override {
    received |= note.whom == announcement_;
  }
  bool received = false;

 private:
  const absl::string_view announcement_;
};

// No spell lasts as long as a master waits for an agent.
TEST_F(SwarmTest, AnAbsenceOutlastsTheTimeouts) {
  Plan calm = Calm(kCluster, 1);
  ASSERT_TRUE(calm.Set("services", 2).ok());
  ASSERT_TRUE(calm.Set("absence-s", 120).ok());
  Listener listener("instance1 is TASK_UNREACHABLE");
  for (uint64_t seed = 1; seed <= 40 && !listener.received; ++seed) {
    World world(seed);
    world.observer = &listener;
    RunClusterSwarm(world, calm);
    ASSERT_FALSE(world.failure()) << *world.failure();
  }
  EXPECT_TRUE(listener.received);
}

// No fault, but work of its own.
TEST_F(SwarmTest, OfServices) {
  Plan calm = Calm(kCluster, 1);
  ASSERT_TRUE(calm.Set("zookeepers", 3).ok());
  ASSERT_TRUE(calm.Set("services", 2).ok());
  World world(1);
  Listener listener("instance1 is TASK_RUNNING");
  world.observer = &listener;
  RunClusterSwarm(world, calm);
  EXPECT_FALSE(world.failure()) << *world.failure();
  EXPECT_TRUE(listener.received);
}

}  // namespace
}  // namespace quorate::sim
