// Agents that are restarted with other resources.

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/tests/agent/agent_world.h"

namespace quorate::sim {
namespace {

// The message with which the agent exits, or "registered".
std::string RestartWith(AgentWorld& w, const std::string& resources) {
  w.agent_process->Kill();
  w.options.resources = resources;
  w.StartAgent();
  EXPECT_TRUE(w.RunUntil([&] {
    return !w.agent_process->alive() ||
           (w.agent() != nullptr && w.agent()->registered());
  }));
  return w.agent_process->alive() ? "registered"
                                  : w.agent_process->ended()->message;
}

TEST(ReconfigurationTest, AnAgentThatHasGrownCannotShrinkBack) {
  AgentWorld w(1);
  w.options.resources = "cpus:2;mem:1024";
  w.options.additive_reconfiguration = true;
  w.Begin();
  EXPECT_EQ(RestartWith(w, "cpus:4;mem:1024"), "registered");
  EXPECT_TRUE(absl::StrContains(RestartWith(w, "cpus:2;mem:1024"),
                                "--resources was 'cpus:4;mem:1024'"));
}

TEST(ReconfigurationTest, AnAgentMayGainADomainButNotChangeIt) {
  const auto domain = [](const char* region) {
    return absl::StrCat(R"({"fault_domain":{"region":{"name":")", region,
                        R"("},"zone":{"name":"a"}}})");
  };
  AgentWorld w(1);
  w.options.additive_reconfiguration = true;
  w.Begin();
  w.options.domain = domain("eu");
  ASSERT_EQ(RestartWith(w, w.options.resources), "registered");
  const auto& info = w.script.received.back().reregister_agent().agent_info();
  EXPECT_EQ(info.domain().fault_domain().region().name(), "eu");
  w.options.domain = domain("us");
  EXPECT_TRUE(absl::StrContains(RestartWith(w, w.options.resources),
                                "--domain was 'region eu, zone a'"));
}

// The first release took --resources in JSON as complete.
TEST(ReconfigurationTest, UnchangedJsonMayGainTheDetectedResourcesOnce) {
  const std::string cpus =
      R"({"name":"cpus","type":"SCALAR","scalar":{"value":2}})";
  const auto with_mem = [&](int megabytes) {
    return absl::StrCat("[", cpus,
                        R"(,{"name":"mem","type":"SCALAR","scalar":{"value":)",
                        megabytes, "}}]");
  };
  AgentWorld w(1);
  w.options.resources = w.options.flags["resources"] = "[" + cpus + "]";
  w.Begin();
  EXPECT_EQ(RestartWith(w, with_mem(64)), "registered");
  EXPECT_TRUE(absl::StrContains(RestartWith(w, with_mem(128)),
                                "--reconfiguration_policy=additive allows"));
}

}  // namespace
}  // namespace quorate::sim
