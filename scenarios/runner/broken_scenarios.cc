// Scenarios that fail in different ways, for the runner's test.

#include <glog/logging.h>

#include <csignal>

#include "scenarios/scenario.h"
#include "sim/network/network.h"
#include "sim/world/machine.h"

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
