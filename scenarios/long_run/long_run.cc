// Years of deployments, job runs and logins on one host.

#include <cstddef>
#include <map>
#include <string>

#include "core/coordination/registry/registrar.h"
#include "core/framework/history/history.h"
#include "core/framework/host/framework_host.h"
#include "core/master/master.h"
#include "scenarios/long_run/busy_host.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

// The longest lists have 1,000 records, so they are full after as many rounds.
constexpr int kFillingRounds = 1000;
constexpr int kMeasuredRounds = 200;
// The versions of an app, those that are being replaced, and the deleted ones.
constexpr size_t kMaxValues = 50 + 5 + 10;

using Sizes = std::map<std::string, size_t>;  // By the kind of record.

size_t CountFiles(const sim::FileSystem::Node& node) {
  size_t count = 1;
  for (const auto& [name, child] : node.children) count += CountFiles(*child);
  return count;
}

Sizes Measure(sim::World& world, sim::stack::Product& product) {
  // The agent deletes the files of ended tasks.
  world.RunFor(10min);
  Sizes sizes;
  sizes["the agent's files"] =
      CountFiles(*product.cluster.agents().front()->files().root());
  sim::MasterNode& master = product.cluster.AwaitLeader(1min);
  if (world.failure()) return {};
  sizes["the registry's bytes"] =
      master.role()->registry().ToProto().ByteSizeLong();
  for (auto* group : {&product.marathon, &product.chronos}) {
    sim::FrameworkHostNode& leader = group->AwaitLeader();
    if (world.failure()) return {};
    size_t ended_tasks = 0;
    for (const auto& [key, value] : leader.shell()->term()->store.state()) {
      const std::string kind =
          absl::StrCat(leader.name(), "'s bytes of ",
                       key.substr(0, key.find_first_of(":/")));
      (key.starts_with("history:task:") ? ended_tasks : sizes[kind]) +=
          value.size();
    }
    // This table takes longer to fill, so only its limit is checked.
    if (ended_tasks > history::History::kMaxTaskBytes)
      world.Fail(absl::StrCat("the ended tasks have ", ended_tasks, " bytes"));
  }
  return sizes;
}

// What is never collected would grow by a fifth during the measured rounds.
SCENARIO(LongRun, TheStoredStateStopsGrowing) {
  BusyHost s(world);
  Sizes before;
  for (int round = 1; round <= kFillingRounds + kMeasuredRounds; ++round) {
    s.Deploy(round);
    s.Run("run report@kiosk");
    s.NewToken();
    EXPECT_SAFE(s.Secrets().size() + s.Deleted().size() <= kMaxValues);
    if (round == kFillingRounds) before = Measure(world, s.stack.product);
  }
  for (const auto& [kind, size] : Measure(world, s.stack.product)) {
    // Counters gain digits.
    if (size > before[kind] + before[kind] / 20 + 50)
      world.Fail(absl::StrCat(kind, " grew from ", before[kind], " to ", size));
  }
  s.Run("rollback kiosk");
}

}  // namespace
}  // namespace quorate::scenarios
