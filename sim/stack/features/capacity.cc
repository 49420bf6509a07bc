// * The cluster ends no healthy instance that its app needs for its minimum.
// * An app with several instances survives the loss of any one host, if they
//   were all started while every agent worked. The agents always have room.

#include <algorithm>

#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

class Capacity final : public Feature {
 public:
  using Feature::Feature;

  // An instance that listens never exits by itself.
  void OnEnded(const Instance& instance) override {
    if (!instance.listening_since || !instance.wait_status) return;
    const int minimum = stack_.shop.Minimum(instance.app);
    const auto left = std::ssize(stack_.instances.Healthy(instance.app));
    if (left >= minimum) return;
    if (left + stack_.RecentLosses(instance.app) >= minimum) {
      return stack_.world.Tolerate(
          "a kill counted on an instance that was lost");
    }
    if (stack_.shop.file.at(instance.app).probed &&
        stack_.outages.WasIsolated(*instance.host)) {
      return stack_.world.Tolerate("an isolated instance failed its probes");
    }
    Fail("the cluster takes an app below its minimum: it ends ",
         instance.ToString(), ", which leaves ", left, " of ", minimum);
  }

  void OnSettled(const Apps& apps) override {
    for (const auto& [id, app] : apps) {
      if (app.defect != App::Defect::kNone) continue;
      stack_.shop.Require(id, app.instances);
      CheckSpread(stack_.instances.Running(id));
    }
  }

 private:
  void CheckSpread(const Instances::List& all) {
    const auto is_beside_first = [&](const Instance* each) {
      return each->host == all.front()->host &&
             stack_.outages.CalmSince(each->started);
    };
    if (all.size() < 2 || !std::ranges::all_of(all, is_beside_first)) return;
    Fail("the loss of one host would end all ", all.size(), " instances of ",
         all.front()->app, ": they run on ", all.front()->host->name());
  }
};

}  // namespace

std::unique_ptr<Feature> NewCapacity(Stack& stack) {
  return std::make_unique<Capacity>(stack);
}

}  // namespace quorate::sim::stack
