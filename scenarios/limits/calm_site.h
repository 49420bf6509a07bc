// The whole product without faults, and the commands of its administrator.

#ifndef QUORATE_SCENARIOS_LIMITS_CALM_SITE_H_
#define QUORATE_SCENARIOS_LIMITS_CALM_SITE_H_

#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/cluster/stack/stack.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {

struct CalmSite {
  CalmSite(sim::World& world, uint64_t master_hosts)
      : plan(sim::stack::CalmStackPlan(3, master_hosts)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    stack.mesos.login = sim::stack::LoginOf("admin");
  }

  // Fails the run unless `holds`, which is a statement about `exit`.
  void Expect(bool holds, const char* rule, const sim::stack::Exit& exit) {
    if (holds) return;
    stack.transcript.FailExpectation("expected that ", rule, ", but ",
                                     exit.command, " exits with ", exit.code,
                                     ": ", exit.output);
  }
  void ExpectSuccess(const sim::stack::Exit& exit) {
    Expect(exit.status.ok(), "it succeeds", exit);
  }
  void ExpectOutput(const std::string& line, const std::string& text) {
    const sim::stack::Exit exit = stack.mesos.Run(line);
    Expect(absl::StrContains(exit.output, text),
           ("it prints '" + text + "'").c_str(), exit);
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  sim::stack::Kiosk kiosk{stack};
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_LIMITS_CALM_SITE_H_
