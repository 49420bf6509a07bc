#include "core/coordination/election/group.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "sim/world/coordination.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

using election::Group;
using election::Members;
using std::chrono::seconds;

// A member with that content; without any it only watches.
class Member final : public Program, public Group::Listener {
 public:
  Member(io::Environment& environment, const std::string& content)
      : group_(environment,
               {.url = {.servers = {"10.0.1.1:2181"}, .path = "/group"}}, "",
               this) {
    group_.Start();
    if (!content.empty()) group_.Join(content);
  }

  void OnMembers(const std::optional<Members>& now) override { members = now; }
  void OnJoined(int32_t) override {}
  void OnMembershipLost(const absl::Status&) override {}

  std::optional<Members> members;

 private:
  Group group_;
};

TEST(GroupTest, ANumberThatComesBackIsReadAgain) {
  World world(1);
  Network network(world, {});
  Host zookeeper(world, network, "zookeeper", "10.0.1.1");
  Ensemble ensemble(world, {&zookeeper});
  Host first(world, network, "first", "10.0.0.1");
  Host second(world, network, "second", "10.0.0.2");
  Host watcher(world, network, "watcher", "10.0.0.3");
  const auto start = [&](Host& host, const std::string& content) {
    host.ensemble = &ensemble;
    Process& process = host.Start("member", [=](io::Environment& environment) {
      return std::make_unique<Member>(environment, content);
    });
    return static_cast<Member*>(process.program());
  };
  const Member* watching = start(watcher, "");
  start(first, "a");
  EXPECT_TRUE(world.RunUntil(
      [&] { return watching->members == Members{{0, "a"}}; }, seconds(10)));
  // The watcher learns of the first member's end after the second has its
  // number.
  network.SetLink(watcher.ip(), zookeeper.ip(), {.latency = seconds(1)});
  ensemble.ExpireSessionsOf(first);
  ensemble.SetSequence("/group", 0);
  start(second, "b");
  EXPECT_TRUE(world.RunUntil(
      [&] { return watching->members == Members{{0, "b"}}; }, seconds(10)));
}

}  // namespace
}  // namespace quorate::sim
