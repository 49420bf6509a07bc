#include "io/random.h"
#include "sim/cluster/workloads/framework.h"
#include "sim/swarms/cluster_swarm.h"
#include "sim/swarms/fault_injector.h"

namespace quorate::sim {
namespace {

using Kind = Plan::Kind;

constexpr const char* kPermille[] = {
    "zookeeper-reply-lost", "fork-fails",       "exit-status-lost",
    "container-stuck",      "container-busy",   "pid-reused",
    "executor-slow",        "executor-repeats", "executor-garbage",
    "framework-reconnects", "subscribed-twice", "stale-accept",
    "unknown-acknowledge",  "slow-consumer",    "task-id-reused",
};

// Knobs that only some runs enable.
void DrawRareKnobs(io::Random& random, Plan& plan) {
  for (const char* fault : {"master-wipe", "master-rollback", "master-damage",
                            "master-clone", "second-process"}) {
    const uint64_t value = 1 + random.Below(100);
    const bool on = random.Below(8) == 0;
    plan.Add({fault, Kind::kFault, on ? value : 0, 0, 10000});
  }
  for (const char* option : {"own-executor", "single-kills", "offer-abuse"}) {
    const uint64_t on = random.Below(3) == 0 ? 1 : 0;
    plan.Add({option, Kind::kOption, on, 0, 1});
  }
  const uint64_t aimed = random.Below(4) == 0 ? 0 : 1;
  plan.Add({"aimed-failover", Kind::kOption, aimed, 0, 1});
}

// Each of these has its own stream, and so changes no other knob.
void DrawIndependentKnobs(uint64_t seed, Plan& plan) {
  const auto drivers = io::SeededRandom(seed).Split("v0 drivers");
  for (const char* option : {"v0-scheduler", "v0-executor"}) {
    const uint64_t on = drivers->Below(6) == 0 ? 1 : 0;
    plan.Add({option, Kind::kOption, on, 0, 1});
  }
  const uint64_t doublings = io::SeededRandom(seed).Split("journal")->Below(11);
  plan.Add({"journal-kb", Kind::kOption, uint64_t{1} << doublings, 1024, 1024});
  const uint64_t hangs = io::SeededRandom(seed).Split("hangs")->Below(200);
  plan.Add({"executors-hang", Kind::kFault, hangs < 60 ? hangs : 0, 0, 10000});
  const bool visits = io::SeededRandom(seed).Split("outsiders")->Below(5) == 0;
  plan.Add({"outsiders", Kind::kOption, visits ? uint64_t{1} : 0, 0, 1});
}

}  // namespace

Plan DrawClusterPlan(uint64_t seed) {
  auto random = io::SeededRandom(seed).Split("cluster plan");
  constexpr uint64_t kQuorums[] = {1, 2, 2, 2, 3};
  constexpr uint64_t kServers[] = {1, 3, 3, 3, 5};
  Plan plan;
  const auto drawn = [&](const char* name, Kind kind, uint64_t most) {
    const uint64_t value = 1 + random->Below(most);
    const bool on = random->Below(4) == 0;
    plan.Add({name, kind, on ? value : 0, 0, 100 * most});
  };
  plan.Add({"quorum", Kind::kSize, kQuorums[random->Below(5)], 1, 4});
  plan.Add({"agents", Kind::kSize, 1 + random->Below(6), 1, 1000});
  plan.Add({"zookeepers", Kind::kSize, kServers[random->Below(5)], 1, 7});
  plan.Add({"frameworks", Kind::kSize, 1 + random->Below(3), 1, 100});
  plan.Add({"fault-phase-ms", Kind::kTime, 10000 + random->Below(170000), 0,
            36000000});
  plan.Add({"heal-core", Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"launch", Kind::kWork, random->Below(1000), 0, 100000});
  plan.Add({"kill-task", Kind::kWork, random->Below(300), 0, 100000});
  FaultInjector::Draw(*random, plan);
  drawn("session-expiry", Kind::kFault, 100);
  drawn("session-move", Kind::kFault, 100);
  drawn("container-kill", Kind::kFault, 200);
  drawn("zookeeper-lag-ms", Kind::kStrength, 1500);
  for (const char* permille : kPermille) {
    drawn(permille, Kind::kStrength, 100);
  }
  FaultInjector::DrawRestarts(*random, plan);
  drawn("access-denied", Kind::kFault, 50);
  drawn("sequence-overflow", Kind::kFault, 30);
  drawn("zookeeper-rollback", Kind::kFault, 100);
  drawn("call-flood", Kind::kFault, 50);
  drawn("reconnect-storm", Kind::kFault, 100);
  plan.Add({"builtin-election", Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"standby", Kind::kOption, random->Below(2), 0, 1});
  drawn("teardown", Kind::kWork, 50);
  drawn("mark-gone", Kind::kWork, 50);
  plan.Add({"suppress", Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"json", Kind::kOption, random->Below(2), 0, 1});
  drawn("role-settings", Kind::kWork, 200);
  for (const char* fault : {"agent-wipe", "agent-rollback", "agent-clone"}) {
    drawn(fault, Kind::kFault, 50);
  }
  plan.Add({"other-timeouts", Kind::kOption,
            random->Below(3) == 0 ? uint64_t{1} : 0, 0, 1});
  drawn("services", Kind::kSize, 6);
  plan.Add({"spares", Kind::kSize,
            random->Below(4) == 0 ? 1 + random->Below(2) : 0, 0, 5});
  drawn("change-members", Kind::kWork, 300);
  drawn("wrong-quorum", Kind::kWork, 50);
  DrawRareKnobs(*random, plan);
  DrawIndependentKnobs(seed, plan);
  return plan;
}

FrameworkOptions FrameworkOptionsOf(const Plan& plan) {
  FrameworkOptions options;
  options.suppresses = plan.at("suppress") != 0;
  options.v0 = {.scheduler = plan.at("v0-scheduler") != 0,
                .executor = plan.at("v0-executor") != 0};
  options.has_executor = plan.at("own-executor") != 0 || options.v0.executor;
  if (plan.at("json") != 0) options.media = api::MediaType::kJson;
  return options;
}

bool NeedsExecutorProcesses(const Plan& plan) {
  return plan.at("executor-slow") != 0 || plan.at("executor-repeats") != 0 ||
         plan.at("executor-garbage") != 0 || plan.at("executors-hang") != 0;
}

}  // namespace quorate::sim
