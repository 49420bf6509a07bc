#include "sim/swarms/node_faults.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim {

namespace {

// The injector owns `random`, and runs no step after its own destruction.
struct CrashLoop {
  void Crash(uint64_t times) const {
    if (times == 0 || injector.Spared(victim)) return;
    const bool power = random.Below(6) == 0;
    if (node.up()) power ? node.LosePower() : node.Kill();
    injector.For(DrawPause(), {victim}, [*this, times] {
      node.Restart();
      injector.For(DrawPause(), {victim}, [*this, times] { Crash(times - 1); });
    });
  }

  // From 1 ms to 4 s; each power of two is equally likely.
  io::Duration DrawPause() const {
    const std::chrono::milliseconds least(1 << random.Below(12));
    return random.Between(least, 2 * least);
  }

  FaultInjector& injector;
  io::Random& random;
  Node& node;
  size_t victim;
};

}  // namespace

void DrawRecoveryKnobs(io::Random& random, Plan& plan) {
  const uint64_t loops = 1 + random.Below(200);
  plan.Add({"crash-loop", Plan::Kind::kFault, random.Below(3) == 0 ? 0 : loops,
            0, 10000});
  // The registry takes a snapshot after 256 bytes to 4 KiB, and the agents
  // compact their journals from 2 to 32 KiB on.
  const uint64_t level = 1 + random.Below(5);
  plan.Add({"small-thresholds", Plan::Kind::kOption,
            random.Below(4) == 0 ? 0 : level, 0, 5});
}

void SetThresholds(Cluster& cluster, const Plan& plan) {
  const uint64_t shift = plan.at("small-thresholds");
  if (shift == 0) return;
  const auto restart = [](auto& node, const auto& change) {
    node.ChangeFlags(change);
    node.Kill();
    node.Restart();
  };
  for (MasterNode* master : cluster.masters()) {
    restart(*master, [shift](master::MasterOptions& flags) {
      flags.registry_snapshot_bytes = size_t{8192} >> shift;
    });
  }
  for (AgentNode* agent : cluster.agents()) {
    restart(*agent, [shift](agent::AgentOptions& flags) {
      flags.long_journal_bytes = uint64_t{65536} >> shift;
    });
  }
  cluster.AwaitRegistered(Cluster::kLeaderBound + Cluster::kAgentsBound);
}

void AddCrashLoops(FaultInjector& injector, std::vector<Node*> nodes) {
  injector.AddKind("crash-loop",
                   [&injector, nodes = std::move(nodes)](io::Random& random) {
                     const size_t victim = random.Below(nodes.size());
                     CrashLoop{injector, random, *nodes[victim], victim}.Crash(
                         2 + random.Below(5));
                   });
}

Plan NodeFaults::Draw(io::Random& random) {
  Plan plan;
  plan.Add({"fault-phase-ms", Plan::Kind::kTime, 20000 + random.Below(100000),
            0, 3600000});
  FaultInjector::Draw(random, plan);
  FaultInjector::DrawRestarts(random, plan);
  DrawRecoveryKnobs(random, plan);
  return plan;
}

NodeFaults::NodeFaults(World& world, Cluster& cluster, const Plan& plan)
    : world_(world),
      cluster_(cluster),
      plan_(plan),
      injector_(world, cluster.network(), plan) {
  SetThresholds(cluster, plan);
}

void NodeFaults::Recur(const char* knob,
                       std::function<void(io::Random&)> work) {
  sim::Recur(world_, plan_.at(knob),
             world_.NewRandom(absl::StrCat("work ", knob)), working_,
             std::move(work));
}

void NodeFaults::Run() {
  for (Node* node : nodes_) {
    injector_.Add({.host = node,
                   .process = [node] { return node->process(); },
                   .start = [node] { node->Restart(); }});
  }
  AddCrashLoops(injector_, nodes_);
  cluster_.network().SetOptions(FaultInjector::NetworkOf(plan_));
  injector_.Begin();
  world_.RunFor(std::chrono::milliseconds(plan_.at("fault-phase-ms")));
  *working_ = false;
  cluster_.network().SetOptions({});
  injector_.End();
  injector_.AwaitDisks();
  cluster_.EndDisturbances();
  cluster_.AwaitRegistered(Cluster::kLeaderBound + Cluster::kAgentsBound);
}

}  // namespace quorate::sim
