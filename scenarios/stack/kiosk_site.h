// The project /kiosk on the cluster that `mesos init` makes, without faults.

#ifndef QUORATE_SCENARIOS_STACK_KIOSK_SITE_H_
#define QUORATE_SCENARIOS_STACK_KIOSK_SITE_H_

#include <string>

#include "sim/cluster/stack/kiosk.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/containers.h"
#include "sim/world/script.h"

namespace quorate::scenarios {

// Scripts test for files in the root directory of the first agent.
struct KioskSite {
  explicit KioskSite(sim::World& world, int agents = 1)
      : plan(CalmPlan(agents)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  static sim::Plan CalmPlan(int agents) {
    const sim::Plan drawn = sim::stack::DrawStackPlan(0);
    sim::Plan plan;
    for (sim::Plan::Knob knob : drawn.knobs()) {
      const std::string name = knob.name;
      if (name == "agents") knob.tame = agents;
      if (name == "init-settings") knob.tame = 1;
      knob.value = knob.tame;
      plan.Add(knob);
    }
    return plan;
  }

  // Lets the program keep its port when the file no longer publishes it.
  static void Listen(const sim::stack::Instance& instance) {
    instance.host->containers().sockets[instance.spec.id].listening = {80};
  }

  bool Holds(bool condition, const char* what) {
    if (!condition) stack.transcript.FailExpectation("expected that ", what);
    return !stack.world.failure();
  }
  bool Deploys(const std::string& keys,
               const std::string& script = sim::stack::Kiosk::kForever) {
    return Holds(kiosk.Deploy(sim::stack::Kiosk::Service("web", script, keys))
                     .status.ok(),
                 "the deployment succeeds");
  }
  const sim::stack::Instance& latest() const {
    return stack.instances.history().back();
  }
  size_t starts() const { return stack.instances.history().size(); }
  sim::AgentNode& agent() { return *stack.product.cluster.agents().front(); }
  void Touch(const std::string& path) {
    sim::AppendToFile(agent().files(), path, "");
  }
  bool Has(const std::string& path) {
    return agent().files().Find(path, true).ok();
  }
  bool IsServed() { return !stack.product.balancer.Servers()[8001].empty(); }
  void RestartAgent() {
    agent().process()->Terminate();
    agent().Restart();
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  sim::stack::Kiosk kiosk{stack};
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_STACK_KIOSK_SITE_H_
