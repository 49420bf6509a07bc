#include "sim/user/hosts/root_shell.h"

#include <gtest/gtest.h>

#include <span>

#include "absl/strings/str_join.h"
#include "io/contract/local_host.h"
#include "sim/world/network.h"

namespace quorate::io::contract {
namespace {

void InstallPrograms(sim::SimulatedHost& host) {
  host.installed["echo"] = [](const Programs::Call& call) {
    return Programs::Result{
        .output =
            absl::StrJoin(std::span(call.arguments).subspan(1), " ") + "\n"};
  };
  host.installed["false"] = [](const Programs::Call&) {
    return Programs::Result{absl::UnknownError("it has exited with 1")};
  };
}

void OnSimulatedHost(const std::function<void(const HostUnderTest&)>& command) {
  sim::World world(1);
  sim::Network network(world, {});
  sim::JoinedHost host(world, network, "host", "10.0.0.1");
  std::string output;
  const auto main = [&command](sim::SimulatedShell& shell) {
    InstallPrograms(shell.host());
    ASSERT_EQ(shell.host().disk().MakeDirectories("/empty"), absl::OkStatus());
    command({shell.host(), "/empty", "mesos-renew"});
  };
  EXPECT_EQ(host.Run([&](sim::Process& process, sim::JoinedHost::Done done) {
    return StartAsRoot(host, process, main, output, std::move(done));
  }),
            absl::OkStatus());
  world.EndScenario();
}

INSTANTIATE_TEST_SUITE_P(Simulated, LocalHostContract,
                         testing::Values(OnSimulatedHost));
INSTANTIATE_TEST_SUITE_P(Simulated, UnitsContract,
                         testing::Values(OnSimulatedHost));

}  // namespace
}  // namespace quorate::io::contract
