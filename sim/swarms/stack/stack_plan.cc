#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "glog/logging.h"
#include "sim/swarms/fault_injector.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/user/model/run.h"

namespace quorate::sim::stack {
namespace {

using Kind = Plan::Kind;

struct StackKnob {
  const char* name;
  Kind kind;
  uint64_t percent;   // The share of the runs that have it.
  uint64_t most = 1;  // Its value is at least half of this.
  // The kinds of work that belong together have one subject. By default it is
  // the knob's name.
  const char* subject = nullptr;
};

constexpr StackKnob kStackKnobs[] = {
    {"init-settings", Kind::kOption, 50},
    {"second-operator", Kind::kOption, 50},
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
    {"interrupt-drain", Kind::kOption, 50},
    {"disk-hog", Kind::kWork, 20, 20},
    {"greedy-team", Kind::kWork, 20, 10},
    {"network", Kind::kWork, 30, 30},
    {"names", Kind::kWork, 20, 20},
    {"large-task", Kind::kWork, 15, 10, "batch"},
    {"preempt", Kind::kWork, 20, 20, "batch"},
    {"crowd", Kind::kWork, 20, 10, "batch"},
    {"release", Kind::kWork, 20, 15},

    {"placement", Kind::kWork, 15, 15},
    {"policies", Kind::kWork, 15, 15},
    {"scripts", Kind::kWork, 15, 15},
    {"readiness", Kind::kWork, 15, 15},
    {"quotas", Kind::kWork, 15, 15},

    {"cut-master-agents", Kind::kFault, 30, 12},
    {"cut-marathon-agents", Kind::kFault, 30, 12},
    {"cut-marathon-master", Kind::kFault, 30, 12},
    {"cut-chronos-master", Kind::kFault, 15, 12},
    {"cut-control-agents", Kind::kFault, 15, 6},
    {"aimed-percent", Kind::kStrength, 65, 30},
    {"agent-reboot", Kind::kFault, 12, 8},
    {"agent-stall", Kind::kFault, 12, 8},
};

// A longer absence would only cost time.
constexpr uint64_t kLongestAbsenceSeconds = 720;

std::string SubjectOf(const StackKnob& knob) {
  return knob.subject == nullptr ? knob.name : knob.subject;
}

// Returns two or three subjects for half of the plans, and otherwise none.
std::set<std::string> DrawFocus(io::Random& random) {
  if (random.Below(2) == 0) return {};
  std::map<uint64_t, std::string> order;
  for (const StackKnob& knob : kStackKnobs) {
    if (knob.kind == Kind::kWork)
      order[random.Split(SubjectOf(knob))->Next()] = SubjectOf(knob);
  }
  std::set<std::string> focus = {order.begin()->second, order.rbegin()->second};
  if (random.Below(2) == 0) focus.insert(std::next(order.begin())->second);
  return focus;
}

// The chance of the knob in a plan that has `focus` and `master_hosts`.
uint64_t PercentOf(const StackKnob& knob, const std::set<std::string>& focus,
                   uint64_t master_hosts) {
  const absl::string_view name = knob.name;
  if (master_hosts != 0 && name == "init-settings") return 100;
  if (master_hosts != 0 && name.substr(0, 4) == "cut-") return 0;
  if (focus.empty()) return knob.percent;

  if (knob.kind != Kind::kWork) return knob.percent;
  if (!focus.contains(SubjectOf(knob))) return 0;
  return knob.subject == nullptr ? 100 : std::max<uint64_t>(knob.percent, 70);
}

// Half of the plans have FaultInjector's own faults. Its rates suit clusters of
// many hosts, so most of those plans have a quarter of them.
void AddGeneralFaults(io::Random& random, Plan& plan) {
  const uint64_t eighth = random.Below(8);
  const bool has_slow_network = random.Below(8) == 0;
  Plan general;
  FaultInjector::Draw(random, general);
  FaultInjector::DrawRestarts(random, general);
  for (Plan::Knob knob : general.knobs()) {
    const absl::string_view name = knob.name;
    if (knob.kind == Kind::kFault && eighth > 0)
      knob.value = (knob.value + 3) / 4;
    if (name == "absence-s")
      knob.value = std::min(knob.value, kLongestAbsenceSeconds);
    // The programs of this swarm have no other flags to start with.
    if (eighth >= 4 || name == "other-flags" ||
        (name == "spike-permille" && !has_slow_network))
      knob.value = knob.tame;
    plan.Add(knob);
  }
}

}  // namespace

// Each knob has its own stream, so a new one leaves the others as they are.
Plan DrawStackPlan(uint64_t seed) {
  // Each further master host costs as much as the first.
  constexpr uint64_t kMasterHosts[] = {0, 0, 0, 0, 0, 3, 3, 3,
                                       3, 3, 3, 3, 3, 3, 3, 5};
  const auto random = io::SeededRandom(seed).Split("stack plan");
  const bool has_steps = seed % 8 != 0;
  const uint64_t master_hosts =
      random->Below(4) < (has_steps ? 3 : 1)
          ? 1
          : kMasterHosts[random->Below(std::size(kMasterHosts))];
  const uint64_t further = random->Below(master_hosts == 5 ? 1 : 4);

  Plan plan;
  plan.Add({"master-hosts", Kind::kOption, master_hosts, 0, 5});
  plan.Add({"agents", Kind::kSize,
            has_steps ? std::max<uint64_t>(master_hosts, 3) + further / 3
                      : (master_hosts == 0 ? 3 : master_hosts) + further % 3,
            1, 100});
  // `mesos init` sets no ZooKeeper up, and the scripts' time limits assume
  // none.
  plan.Add({"zookeeper", Kind::kOption,
            has_steps && master_hosts == 0 &&
                random->Split("zookeeper")->Below(4) != 0,
            0, 1});
  // A cut by role has its effect only when a leader has had to hand over.
  const uint64_t shortest_ms = master_hosts == 0 ? 180000 : 80000;
  plan.Add({"fault-phase-ms", Kind::kTime,
            shortest_ms + random->Below(2 * shortest_ms), 0, 36000000});
  const std::set<std::string> focus = DrawFocus(*random->Split("focus"));
  for (const StackKnob& knob : kStackKnobs) {
    const auto own = random->Split(knob.name);
    const uint64_t value = knob.most - own->Below((knob.most + 1) / 2);
    // A run of steps has none of the features, but their faults.
    const bool is_on = own->Below(100) < PercentOf(knob, focus, master_hosts) &&
                       !(has_steps && (knob.kind == Kind::kWork ||
                                       SubjectOf(knob) == "https"));
    plan.Add({knob.name, knob.kind, is_on ? value : 0, 0,
              knob.kind == Kind::kOption ? knob.most : 1000});
  }
  model::DrawSteps(*random->Split("steps"), has_steps, plan);
  // Only Marathon's own apps have the probes that this cut makes fail.
  if (has_steps && plan.at("cut-marathon-agents") * plan.at("http-probes") != 0)
    CHECK(plan.Set("steps-group", 1).ok());
  AddGeneralFaults(*random, plan);
  return plan;
}

Plan CalmStackPlan(uint64_t agents, uint64_t master_hosts) {
  Plan plan = DrawStackPlan(0);
  for (const Plan::Knob& knob : plan.knobs())
    CHECK(plan.Set(knob.name, knob.tame).ok());
  CHECK(plan.Set("agents", agents).ok() &&
        plan.Set("master-hosts", master_hosts).ok() &&
        plan.Set("init-settings", 1).ok());
  return plan;
}

}  // namespace quorate::sim::stack
