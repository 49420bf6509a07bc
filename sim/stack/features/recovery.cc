// Hosts die, and instances of the shop crash or hang.
//
// * Whatever has ended an instance of a settled app, it has a successor soon
//   after the cluster can know of the loss. One with a volume waits for its
//   host.

#include <map>
#include <string>

#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

constexpr char kIsReplaced[] = "a lost instance is replaced";
// A launch, and the start of the process.
constexpr io::Duration kLaunchTime = 15s;
// Three health checks, with their timeouts.
constexpr io::Duration kTimeToFailChecks = 30s;

class Recovery final : public Feature {
 public:
  using Feature::Feature;

  std::vector<Operation> Operations() override {
    return {{"lose-agent", [this](io::Random& random) { LoseAgent(random); }},
            {"sicken", [this](io::Random& random) { Sicken(random); }}};
  }

  void Tick() override {
    for (const auto& [id, app] : stack_.shop.file) {
      const Shop::Promise& promise = stack_.shop.promises[id];
      if (promise.steady) {
        Follow(id, std::ssize(stack_.instances.Healthy(id)) < promise.instances,
               app);
      }
    }

    std::erase_if(gaps_,
                  [this](const auto& gap) { return gap.second.seen != now(); });
    for (const auto& [id, app] : stack_.shop.file) NoteSickness(id);
  }

 private:
  struct Gap {
    io::Instant since;
    io::Instant seen;
  };

  void NoteSickness(const std::string& id) {
    for (const Instance* each : stack_.instances.Running(id)) {
      if (each->sick_since) stack_.outages.NoteLoss(*each->host);
    }
  }

  void Follow(const std::string& id, bool is_short, const App& app) {
    if (!is_short && !gaps_.contains(id)) return;
    Gap& gap = gaps_.try_emplace(id, Gap{now(), now()}).first->second;
    gap.seen = now();
    Path path = Path().Marathon().Launches();
    io::Duration limit = kLaunchTime;
    for (const Instance& each : stack_.instances.history()) {
      if (each.app != id || each.ended.value_or(now()) + 1s < gap.since)
        continue;
      if (each.sick_since) limit = kLaunchTime + kTimeToFailChecks;
      if (each.sick_since || app.has_volume) path.Program(*each.host);
    }
    // Without room for a surplus, the agent must first become unreachable.
    if (app.over_capacity == 0 && !app.has_volume)
      limit += Outages::kUnreachable;
    const bool is_late = now() > gap.since + limit;
    if (!is_short) {
      // This only counts the gap. A late one was judged while it lasted.
      Breaks(kIsReplaced, is_late ? path : Path(), gap.since, is_late);
      gaps_.erase(id);
    } else if (is_late && stack_.outages.IsClear(path, now() - limit)) {
      Fail("an instance of ", id, " is not replaced ", (now() - gap.since) / 1s,
           " s after its loss");
    }
  }

  void LoseAgent(io::Random& random) {
    Product& product = stack_.product;
    std::vector<const Node*> lost = {agents()[random.Below(agents().size())]};
    if (random.Below(2) == 0) {
      // On shared hosts, a leader takes its own agent with it.
      if (stack_.plan.at("master-hosts") != 0) lost.clear();
      lost.push_back(product.cluster.Leader());
      if (stack_.plan.at("master-hosts") != 3)
        lost.push_back(product.marathon.Leader());
    }
    for (const Node* node : lost) {
      if (node != nullptr) stack_.faults.PowerOff(*node, 140s);
    }
    stack_.world.RunFor(random.Between(30s, 2min));
  }

  void Sicken(io::Random& random) {
    constexpr const char* kIds[] = {kWeb, kApi, kDb};
    const char* const id = kIds[random.Below(std::size(kIds))];
    const bool hangs = random.Below(2) == 0;
    if (!stack_.IsSound()) return;
    const Instances::List healthy = stack_.instances.Healthy(id);
    if (healthy.empty()) return;
    const Instance& victim = *healthy[random.Below(healthy.size())];
    if (!victim.host->up()) return;
    stack_.outages.NoteLoss(*victim.host);
    hangs ? stack_.instances.Hang(victim) : stack_.instances.Crash(victim);
    stack_.world.RunFor(kLaunchTime + (hangs ? kTimeToFailChecks : 0s) + 1s);
  }

  std::map<std::string, Gap> gaps_;  // By app.
};

}  // namespace

std::unique_ptr<Feature> NewRecovery(Stack& stack) {
  return std::make_unique<Recovery>(stack);
}

}  // namespace quorate::sim::stack
