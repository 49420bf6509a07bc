// Scenarios that fail in different ways, for the runner's test.

#include <glog/logging.h>

#include <csignal>

#include "scenarios/scenario.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"

namespace quorate::scenarios {
namespace {

void Live(sim::World& world) {
  for (int i = 0; i < 3; ++i) {
    world.After(1s * (i + 1), "beat", [&world, i] {
      world.Note("node1", "beats", static_cast<uint64_t>(i));
      world.Took(sim::Fault::kKill, "node1");
    });
  }
}

sim::Plan DrawPlan(uint64_t) {
  sim::Plan plan;
  plan.Add({"kill", sim::Plan::Kind::kFault, 5, 0, 10});
  plan.Add({"pause", sim::Plan::Kind::kFault, 5, 0, 10});
  return plan;
}

// Of four seeds, one fails with kills and one with pauses.
void RunPlan(sim::World& world, const sim::Plan& plan) {
  const uint64_t seed = world.seed();
  if (seed % 4 == 1 && plan.at("kill") > 0)
    world.Fail(
        absl::StrCat("/shop/", seed % 8 == 1 ? "db" : "web", " is lost"));
  if (seed % 4 == 2 && plan.at("pause") > 0)
    world.Fail(absl::StrCat("node", seed, " leads\ttwice\nin epoch 7"));
}

const Registration swarm({"Hunted.Swarm", nullptr, DrawPlan, RunPlan});

}  // namespace

SCENARIO(Broken, Passes) {
  Live(world);
  world.RunFor(10s);
}

// Its name begins like another one.
SCENARIO(Broken, PassesToo) { world.RunFor(1s); }

SCENARIO(Broken, HasAHost) {
  sim::Network network(world, {});
  sim::Host host(world, network, "node1", "10.0.0.1");
  world.RunFor(1s);
  world.RunFor(10s);
}

// Three steps; a fault that takes effect before the last one is a bug.
SCENARIO(Broken, IsFragile) {
  sim::Network network(world, {});
  sim::Host host(world, network, "node1", "10.0.0.1");
  world.RunFor(1s);
  world.RunFor(1s);
  CHECK_EQ(world.faults().total(), 0u);
  world.RunFor(10s);
}

SCENARIO(Broken, Violates) {
  Live(world);
  world.RunFor(2s);
  world.Fail("two\tleaders\nin one epoch");
}

SCENARIO(Broken, Leads) {
  bool leads = false;
  sim::OpenSpan span(world, "node1");
  world.After(1s, "election", [&] {
    world.Took(sim::Fault::kKill, "node2");
    world.NotePacket("node1", "receives data from", "votes", "node3");
    span.Begin("leads");
    leads = true;
  });
  [&] { EXPECT_THROUGHOUT(!leads, 10s); }();
  span.Begin("leads too late");
}

// Only seeds from 3 on.
SCENARIO(Broken, Expects) {
  Live(world);
  world.RunFor(2s);
  EXPECT_NOW(world.seed() < 3);
}

SCENARIO(Broken, Waits) {
  Live(world);
  EXPECT_SOON(world.elapsed() > 20s, 10s);
}

SCENARIO(Broken, Checks) {
  Live(world);
  world.RunFor(2s);
  CHECK_EQ(1, 2) << "as planned";
}

SCENARIO(Broken, Dies) {
  Live(world);
  world.RunFor(2s);
  raise(SIGKILL);
}

SCENARIO(Broken, NeverEnds) {
  Live(world);
  world.RunFor(2s);
  for (volatile bool forever = true; forever;) continue;
}

SCENARIO(Broken, Differs) {
  static uint64_t runs = 0;
  Live(world);
  world.RunFor(2s);
  world.Note("node1", "has run", ++runs);
  world.RunFor(2s);
}

SCENARIO(Broken, FailsDifferently) {
  static int runs = 0;
  Live(world);
  world.RunFor(2s);
  world.Fail(absl::StrCat("failure ", ++runs));
}

}  // namespace quorate::scenarios
