// A cluster without faults, and one project whose sockets a scenario controls.

#ifndef QUORATE_SCENARIOS_STACK_STALL_H_
#define QUORATE_SCENARIOS_STACK_STALL_H_

#include <glog/logging.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/stack.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {

using StallInstance = sim::stack::Instance;

inline sim::Plan PlanWithoutFaults(int master_hosts) {
  const sim::Plan drawn = sim::stack::DrawStackPlan(1);
  sim::Plan plan;
  for (sim::Plan::Knob knob : drawn.knobs()) {
    knob.value = knob.name == std::string("init-settings") ? 1 : knob.tame;
    if (knob.name == std::string("agents")) knob.value = 3;
    if (knob.name == std::string("master-hosts")) knob.value = master_hosts;
    plan.Add(knob);
  }
  return plan;
}

// The project "stall", whose sockets the scenario opens and closes.
struct Stall {
  explicit Stall(sim::World& world, int master_hosts = 0)
      : plan(PlanWithoutFaults(master_hosts)), stack(world, plan) {
    // Only the first instance opens its ports by itself.
    stack.instances.on_started = [this](const StallInstance& instance) {
      if (release > 1) Sockets(instance).listening.clear();
    };
    stack.instances.on_ended = [](const auto&) {};
    stack.mesos.login = sim::stack::LoginOf("admin");
    stack.product.remote.images["registry.test/a:1"].command = "sleep 1000000";
  }

  // Returns the newest instance 15 s later. `web` has further keys of that
  // service, and `rest` further services.
  const StallInstance& Deploy(const std::string& web,
                              const std::string& rest = "") {
    stack.mesos.files["/stall/compose.yaml"] = absl::StrCat(
        "services:\n  web: {image: registry.test/a:1, environment: [N=",
        ++release, "], ", web, "}\n  ", rest);
    // An extra fault may keep the first attempts from starting anything.
    for (int i = 0; i == 0 || (i < 20 && stack.instances.history().empty());
         ++i) {
      stack.mesos.Run("deploy /stall", {.interrupt_after = 5s});
      stack.world.RunFor(10s);
    }
    CHECK(!stack.instances.history().empty());
    return stack.instances.history().back();
  }

  static io::ContainerSockets& Sockets(const StallInstance& instance) {
    return instance.host->containers().sockets[instance.spec.id];
  }
  // Deploys `web` with these keys, which listens on `open`, and waits.
  sim::stack::Exit Run(const std::string& keys, std::vector<uint16_t> open,
                       const std::string& flags = "") {
    stack.instances.on_started = [open](const StallInstance& instance) {
      Sockets(instance).listening = open;
    };
    stack.mesos.files["/stall/compose.yaml"] = absl::StrCat(
        "services:\n  web: {image: registry.test/a:1, ", keys, "}\n");
    return stack.mesos.Run("deploy /stall" + flags);
  }
  // Requires a command to have had this result, and to have printed `text`.
  void Expect(const sim::stack::Exit& exit, bool succeeds,
              const std::string& text) {
    if (exit.status.ok() != succeeds || !absl::StrContains(exit.output, text))
      stack.transcript.FailExpectation(
          "expected ", succeeds ? "success" : "failure", " with '", text,
          "', but got: ", exit.output);
  }
  void Require(bool condition, const char* what) {
    if (!condition) stack.transcript.FailExpectation("expected that ", what);
  }
  bool Ends(const StallInstance& instance, io::Duration within) {
    return stack.world.RunUntil([&] { return instance.ended.has_value(); },
                                within);
  }
  bool Says(const std::string& target, const std::string& text) {
    const auto answer = stack.mesos.Marathon({.target = target});
    return answer.ok() && absl::StrContains(json::ToText(*answer), text);
  }

  sim::AgentNode& ShutDown(const StallInstance& instance, io::Duration within) {
    auto& host = static_cast<sim::AgentNode&>(*instance.host);
    host.process()->Later(0s, "SIGPWR",
                          [&] { host.role()->PrepareForPowerOff(); });
    Require(stack.world.RunUntil([&] { return !host.running(); }, within),
            "the agent exits in time");
    Require(instance.ended.has_value(), "the task has ended before the agent");
    host.LosePower();
    return host;
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  int release = 0;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_STACK_STALL_H_
