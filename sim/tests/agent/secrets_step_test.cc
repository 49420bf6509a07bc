// The stored secrets that an agent holds through its restart.

#include "core/agent/launch_steps/secrets_step.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::agent {
namespace {

class Idle final : public sim::Program {};

Launch WithSecret(const std::string& id) {
  Launch launch;
  launch.config.id = id;
  launch.config.environment = {{"MESOS_FRAMEWORK_ID", "f"},
                               {"MESOS_EXECUTOR_ID", id}};
  auto& variable =
      *launch.config.command.mutable_environment()->add_variables();
  variable.set_name("PASSWORD");
  variable.set_type(mesos::v1::Environment::Variable::SECRET);
  variable.mutable_secret()->set_type(mesos::v1::Secret::REFERENCE);
  variable.mutable_secret()->mutable_reference()->set_name("shop/db");
  return launch;
}

std::vector<wire::StoredSecret> Sent(const std::string&, const std::string&) {
  wire::StoredSecret secret;
  secret.set_name("shop/db");
  secret.set_value("value");
  return {secret};
}

// The master does not send them again.
TEST(SecretsStepTest, ALaunchThatIsRepeatedKeepsItsSecrets) {
  sim::World world(1);
  sim::Network network(world, sim::NetworkOptions{});
  sim::Host host(world, network, "agent", "10.0.0.1");
  io::Environment& process = host.Start(
      "agent", [](io::Environment&) { return std::make_unique<Idle>(); });
  ASSERT_TRUE(process.disk().MakeDirectories("/held").ok());
  const auto password_of = [&world](LaunchStep& step, const std::string& id) {
    Launch launch = WithSecret(id);
    absl::Status result = absl::UnknownError("unfinished");
    step.Prepare(launch, [&](const absl::Status& status) { result = status; });
    world.RunFor(std::chrono::minutes(1));
    return result.ok() ? launch.spec.environment["PASSWORD"] : "failed";
  };
  const auto first =
      NewSecretsStep(process, {.held_secrets_dir = "/held", .take = Sent});
  EXPECT_EQ(password_of(*first, "repeated"), "value");
  EXPECT_EQ(password_of(*first, "ended"), "value");

  const auto second = NewSecretsStep(
      process, {.held_secrets_dir = "/held",
                .executors = [] { return std::set<std::string>{"repeated"}; }});
  second->Recover({}, [](const auto& status) { EXPECT_TRUE(status.ok()); });
  world.RunFor(std::chrono::minutes(1));
  EXPECT_EQ(password_of(*second, "repeated"), "value");
  EXPECT_EQ(process.disk().List("/held").value(),
            std::vector<std::string>{"repeated"});
}

}  // namespace
}  // namespace quorate::agent
