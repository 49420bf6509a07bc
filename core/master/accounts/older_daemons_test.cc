#include "core/master/accounts/older_daemons.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "core/master/testing/harness.h"
#include "core/master/tokens/token_publisher.h"

namespace quorate::master {
namespace {

TEST(OlderDaemonsTest, AnAgentIsNamedUntilItIsUpgraded) {
  testing::Harness master;
  const TokenPublisher tokens(master.context(), [] {});
  OlderDaemons older(master.context());
  const auto check = [&] {
    master.Run();
    absl::Status result = absl::UnknownError("no answer");
    older.Check([&](const absl::Status& status) { result = status; });
    return result;
  };
  testing::TestAgent agent(master, "10.0.0.7");
  agent.Register("cpus:1;mem:64");
  EXPECT_TRUE(check().ok());

  wire::AgentMessage pong;
  pong.mutable_pong();
  agent.Send(pong);
  EXPECT_TRUE(absl::StrContains(check().message(), "10.0.0.7 (agent)"))
      << check();

  pong.mutable_pong()->mutable_condition()->set_wall_time_ns(1);
  agent.Send(pong);
  EXPECT_TRUE(check().ok());
}

}  // namespace
}  // namespace quorate::master
