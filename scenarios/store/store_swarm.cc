// Random transactions and reads through any instance, under random faults.

#include <string>

#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "scenarios/store/key_value.h"
#include "sim/swarms/frameworks/framework_host_swarm.h"

namespace quorate::scenarios {
namespace {

sim::Plan DrawPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("store plan");
  sim::Plan plan = sim::DrawFrameworkHostPlan(*random, /*max_agents=*/0);
  plan.Add({"change", Kind::kWork, 500 + random->Below(5000), 0, 100000});
  plan.Add({"read", Kind::kWork, random->Below(2000), 0, 100000});
  plan.Add({"value-bytes", Kind::kSize, uint64_t{16} << random->Below(8), 1,
            1 << 20});
  plan.Add({"few-records", Kind::kOption, random->Below(2), 0, 1});
  return plan;
}

constexpr size_t kFewRecords = 8;

void LimitRecords(sim::FrameworkHostGroup& group) {
  for (sim::FrameworkHostNode* node : group.instances()) {
    node->ChangeFlags(
        [](auto& flags) { flags.store.zk_snapshot_records = kFewRecords; });
    node->Kill();
    node->Restart();
  }
}

// However small the changes are, a snapshot soon replaces their znodes.
void ExpectFewRecords(sim::World& world, sim::FrameworkHostSwarm& swarm,
                      int& changes) {
  const auto records = [&] {
    return swarm.cluster().zookeeper().List("/keyvalue/store").size();
  };
  const sim::FrameworkHostNode& leader = swarm.group().AwaitLeader();
  size_t shrinkages = 0;
  for (size_t i = 0; i < 4 * kFewRecords; ++i) {
    const size_t before = records();
    swarm.client().Call(leader.address(), "POST",
                        absl::StrCat("/change?id=", ++changes));
    world.RunFor(1s);
    shrinkages += records() <= before ? 1 : 0;
  }
  EXPECT_NOW(shrinkages >= 3);
}

void RunSwarm(sim::World& world, const sim::Plan& plan) {
  KeyValue framework(world);
  sim::FrameworkHostSwarm swarm(world, plan, KeyValue::kName,
                                framework.factory());
  const bool has_few_records =
      plan.at("few-records") != 0 && plan.at("zookeeper-store") != 0;
  if (has_few_records) LimitRecords(swarm.group());
  const auto ignore = [](const http::Response&) {};
  int changes = 0;
  swarm.Recur("change", [&](io::Random& random) {
    std::string target = absl::StrCat("/change?id=", ++changes, "&put=");
    for (uint64_t i = random.Below(4); i > 0; --i) {
      absl::StrAppend(&target, random.Below(40), ",");
    }
    absl::StrAppend(&target, "&delete=", random.Below(40));
    const std::string value(random.Below(plan.at("value-bytes")),
                            static_cast<char>('a' + changes % 26));
    swarm.client().Send(swarm.group().Any(random).address(), "POST", target,
                        value, ignore);
  });
  swarm.Recur("read", [&](io::Random& random) {
    swarm.client().Send(swarm.group().Any(random).address(), "GET",
                        "/value?key=0", "", ignore);
  });
  swarm.InjectFaults();
  swarm.Heal();

  // A new term shows whether everything that was acknowledged is stored.
  world.RunFor(sim::FrameworkHostGroup::kLeaderBound);
  swarm.group().AwaitLeader().Kill();
  world.RunFor(sim::FrameworkHostGroup::kLeaderBound);
  for (sim::FrameworkHostNode* node : swarm.group().instances()) {
    const std::string target = absl::StrCat("/change?id=", ++changes);
    EXPECT_NOW(swarm.client().Call(node->address(), "POST", target).status ==
               200);
  }
  if (has_few_records) ExpectFewRecords(world, swarm, changes);
}

const Registration store_swarm({"Swarm.Store", nullptr, DrawPlan, RunSwarm});

}  // namespace
}  // namespace quorate::scenarios
