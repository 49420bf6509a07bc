#include <algorithm>

#include "sim/stack/stack_swarm.h"
#include "sim/swarm/fault_injector.h"

namespace quorate::sim::stack {
namespace {

using Kind = Plan::Kind;

struct StackKnob {
  const char* name;
  Kind kind;
  uint64_t percent;   // The share of the runs that have it.
  uint64_t most = 1;  // Its value is at least half of this.
};

constexpr StackKnob kStackKnobs[] = {
    {"init-settings", Kind::kOption, 70},
    {"http-probes", Kind::kOption, 60},
    {"pod", Kind::kOption, 25},
    {"canaries", Kind::kOption, 50},
    {"long-uptime", Kind::kOption, 40},
    {"one-by-one", Kind::kOption, 35},
    {"half-capacity", Kind::kOption, 30},
    {"dependencies", Kind::kOption, 40},
    {"resize", Kind::kOption, 40},
    {"named-volume", Kind::kOption, 40},
    {"https", Kind::kOption, 30},
    {"force", Kind::kOption, 75},
    {"detach", Kind::kOption, 40},
    {"no-verify", Kind::kOption, 30},
    {"deploy", Kind::kWork, 90, 40},
    {"scale", Kind::kWork, 70, 40},
    {"restart-app", Kind::kWork, 50, 20},
    {"promote", Kind::kWork, 60, 20},
    {"roll-back", Kind::kWork, 50, 15},
    {"bad-deploy", Kind::kWork, 40, 15},
    {"wrong-host", Kind::kWork, 30, 15},
    {"omit-app", Kind::kWork, 25, 10},
    {"stop-app", Kind::kWork, 20, 10},
    {"delete-app", Kind::kWork, 20, 10},
    {"restore-volume", Kind::kWork, 15, 10},
    {"move-volume", Kind::kWork, 25, 15},
    {"import-volume", Kind::kWork, 25, 5},
    {"abandon-run", Kind::kWork, 25, 5},
    {"back-up-volume", Kind::kWork, 25, 15},
    {"drain", Kind::kWork, 30, 15},
    {"interrupt-drain", Kind::kOption, 50},
    {"rebalance", Kind::kWork, 20, 15},
    {"lose-agent", Kind::kWork, 25, 15},
    {"lose-server", Kind::kWork, 15, 10},
    {"disk-hog", Kind::kWork, 20, 20},
    {"status", Kind::kWork, 60, 10},
    {"alerts", Kind::kWork, 40, 10},
    {"run-job", Kind::kWork, 40, 10},
    {"set-secret", Kind::kWork, 40, 10},
    {"replace-token", Kind::kWork, 40, 10},
    {"intrude", Kind::kWork, 40, 10},
    {"greedy-team", Kind::kWork, 20, 10},
    {"network", Kind::kWork, 30, 30},
    {"names", Kind::kWork, 20, 20},
    {"large-task", Kind::kWork, 15, 10},
    {"preempt", Kind::kWork, 20, 20},
    {"app-modes", Kind::kWork, 30, 40},
    {"events", Kind::kWork, 30, 20},
    {"release", Kind::kWork, 20, 15},
    {"compose", Kind::kOption, 40},
    {"edit-project", Kind::kWork, 90, 80},
    {"bad-release", Kind::kWork, 70, 40},
    {"bad-migration", Kind::kWork, 40, 30},
    {"overreach", Kind::kWork, 30, 10},
    {"stop-project", Kind::kWork, 30, 15},
    {"undo-project", Kind::kWork, 40, 20},
    {"planned-change", Kind::kWork, 25, 60},
    {"typo", Kind::kWork, 50, 20},
    {"crash", Kind::kWork, 60, 40},
    {"accounts", Kind::kWork, 25, 30},
    {"replicas", Kind::kWork, 25, 40},
    {"cut-master-agents", Kind::kFault, 15, 12},
    {"cut-marathon-agents", Kind::kFault, 15, 12},
    {"cut-marathon-master", Kind::kFault, 15, 12},
    {"cut-chronos-master", Kind::kFault, 8, 12},
    {"cut-control-agents", Kind::kFault, 8, 6},
    {"agent-reboot", Kind::kFault, 12, 8},
    {"agent-stall", Kind::kFault, 12, 8},
};

// The faults of FaultInjector that Outages can observe. The others stay off.
constexpr absl::string_view kObservedFaults[] = {
    "kill",  "power-loss", "rack-power-loss", "disk-death",
    "pause", "suspend",    "slow-loop",       "partition",
    "reset", "disk-stall", "disk-full"};

}  // namespace

// Each knob has its own stream, so a new one leaves the others as they are.
Plan DrawStackPlan(uint64_t seed) {
  const auto random = io::SeededRandom(seed).Split("stack plan");
  Plan plan;
  plan.Add({"agents", Kind::kSize, 3 + random->Below(3), 3, 100});
  plan.Add({"fault-phase-ms", Kind::kTime, 180000 + random->Below(360000), 0,
            36000000});
  for (const StackKnob& knob : kStackKnobs) {
    const auto own = random->Split(knob.name);
    const uint64_t value = knob.most - own->Below((knob.most + 1) / 2);
    plan.Add({knob.name, knob.kind, own->Below(100) < knob.percent ? value : 0,
              0, knob.kind == Kind::kOption ? knob.most : 1000});
  }
  // A cluster with these faults is rarely calm, so most runs go without them.
  const bool has_general_faults = random->Below(3) == 0;
  Plan general;
  FaultInjector::Draw(*random, general);
  FaultInjector::DrawRestarts(*random, general);
  for (Plan::Knob knob : general.knobs()) {
    const bool is_observed = std::ranges::count(kObservedFaults, knob.name) > 0;
    if (!is_observed) knob.most = knob.tame;
    if (!is_observed || !has_general_faults) knob.value = knob.tame;
    plan.Add(knob);
  }
  return plan;
}

}  // namespace quorate::sim::stack
