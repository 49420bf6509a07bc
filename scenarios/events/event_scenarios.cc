// The operator event stream under faults. In each scenario sim::EventWatcher
// checks that folding the stream gives what GET_STATE reports.

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/checkers/events/event_watcher.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

// A cluster with a steady flow of short tasks. Its masters read in tiny slices,
// so that the state changes while snapshots are taken and sent.
class WatchedCluster {
 public:
  explicit WatchedCluster(sim::World& world)
      : world_(world),
        random_(world.NewRandom(kScenarioStream)),
        cluster_(world, Options(world)),
        watcher_(world, cluster_.network(),
                 [this]() -> std::optional<io::Endpoint> {
                   const sim::MasterNode* leader = cluster_.Leader();
                   if (leader == nullptr) return std::nullopt;
                   return leader->address();
                 }) {
    for (sim::MasterNode* master : cluster_.masters()) {
      master->ChangeFlags([this](master::MasterOptions& flags) {
        flags.read_slice_bytes = 500 + random_->Below(2000);
        flags.read_slice_pause = random_->Between(10ms, 100ms);
        flags.max_completed_tasks_per_framework = 5;
        flags.max_completed_frameworks = 2;
      });
      master->Kill();
      master->Restart();
    }
    cluster_.Supervise();
    cluster_.AwaitRegistered(120s);
  }

  sim::Cluster& cluster() { return cluster_; }
  io::Random& random() { return *random_; }
  sim::EventWatcher& watcher() { return watcher_; }

  uint64_t Events(const std::string& type) const {
    const auto& events = watcher_.counts().events;
    return events.contains(type) ? events.at(type) : 0;
  }

  // Launches about one task a second for that long.
  void Work(io::Duration time) {
    for (io::Duration spent{}; spent < time && !world_.failure();) {
      sim::FrameworkNode& framework = cluster_.AnyFramework(*random_);
      if (framework.Waiting() < 3) {
        framework.Launch(absl::StrCat("task", ++tasks_),
                         absl::StrCat("sleep ", random_->Below(5)));
      }
      const io::Duration pause = random_->Between(0ms, 2s);
      world_.RunFor(pause);
      spent += pause;
    }
  }

  // Ends all faults, and waits until the watcher has compared a quiet cluster.
  void Settle() {
    cluster_.EndDisturbances();
    cluster_.AwaitSettled();
    const uint64_t wanted = watcher_.counts().matches + 2;
    if (!world_.RunUntil([&] { return watcher_.counts().matches >= wanted; },
                         15min)) {
      world_.FailStuck("the watcher no longer gets the state and its events");
    }
  }

 private:
  static sim::ClusterOptions Options(sim::World& world) {
    sim::ClusterOptions options = AnyElection(world);
    options.agents = 3;
    options.frameworks = 2;
    return options;
  }

  sim::World& world_;
  const std::unique_ptr<io::Random> random_;
  sim::Cluster cluster_;
  sim::EventWatcher watcher_;
  int tasks_ = 0;
};

SCENARIO(Events, FollowTheSnapshotWithoutAGap) {
  WatchedCluster c(world);
  c.Work(120s);
  c.Settle();
  EXPECT_NOW(c.Events("TASK_ADDED") > 0 && c.Events("TASK_UPDATED") > 0);
}

// The agent's tasks become unreachable and the agent is removed; then both
// return.
SCENARIO(Events, ReportAnAgentThatIsLostAndReturns) {
  WatchedCluster c(world);
  sim::AgentNode& agent = *c.cluster().agents()[0];
  c.cluster().framework().LaunchOnlyOn(agent.address().ip);
  c.cluster().framework().Launch("long", "sleep 300");
  c.cluster().AwaitTask("long", "TASK_RUNNING", 60s);
  c.cluster().framework().LaunchOnlyOn("");
  c.cluster().Cut({agent}, c.cluster().Others(agent));
  c.Work(120s);
  c.cluster().Heal();
  c.Work(120s);
  c.Settle();
}

SCENARIO(Events, ReportFrameworksThatRestartAndEnd) {
  WatchedCluster c(world);
  for (int round = 0; round < 6; ++round) {
    c.Work(15s);
    sim::FrameworkNode& framework = c.cluster().AnyFramework(c.random());
    if (round % 2 == 0) {
      framework.TearDown();
    } else {
      framework.Kill();
    }
  }
  c.Settle();
}

// A subscriber of the new leader sees the agents and their tasks come back.
SCENARIO(Events, BeginAgainAtEachNewLeader) {
  WatchedCluster c(world);
  for (int round = 0; round < 3; ++round) {
    c.Work(20s);
    c.cluster().AwaitLeader(120s).Kill();
  }
  c.Work(20s);
  c.Settle();
  EXPECT_NOW(c.watcher().counts().snapshots > 1);
}

// Events wait in the network while the subscriber is cut off.
SCENARIO(Events, ReachASubscriberAfterAPartition) {
  WatchedCluster c(world);
  sim::Host& watcher = c.watcher().host();
  for (int round = 0; round < 4; ++round) {
    c.Work(10s);
    c.cluster().Cut({watcher}, c.cluster().Others(watcher));
    c.Work(c.random().Between(1s, 30s));
    c.cluster().Heal();
  }
  c.Settle();
}

}  // namespace
}  // namespace quorate::scenarios
