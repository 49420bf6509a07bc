// The agent's stored copy of the cluster network's table.

#include "core/agent/overlay/table_file.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "core/protocol/link/frame.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::agent {
namespace {

class Idle final : public sim::Program {};

TEST(TableFileTest, LoadingMovesATableOutOfTheRuntimeDirectory) {
  sim::World world(1);
  sim::Network network(world, sim::NetworkOptions{});
  sim::Host host(world, network, "agent", "10.0.0.1");
  io::Environment& process = host.Start(
      "agent", [](io::Environment&) { return std::make_unique<Idle>(); });
  overlay::Update update;
  update.set_self("host/a");
  const std::string frame = wire::EncodeFrame(update.SerializeAsString());
  ASSERT_TRUE(process.disk().MakeDirectories("/run").ok());
  ASSERT_TRUE(process.disk().WriteFileDurably("/run/table", frame).ok());
  for (int start = 0; start < 2; ++start) {
    overlay::HostPlan plan;
    TableFile file(process, "/work", "/run", plan);
    file.Load([] {});
    world.RunFor(std::chrono::minutes(1));
    EXPECT_EQ(plan.self(), "host/a") << start;
    EXPECT_TRUE(absl::IsNotFound(process.disk().Stat("/run/table").status()));
  }
}

}  // namespace
}  // namespace quorate::agent
