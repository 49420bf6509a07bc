// An app listens, but is ready only after a while, and in some releases
// never. It has a readiness check and a deadline.
//
// * An upgrade stops no ready instance before a successor is ready.
// * After exit status 0, all instances are ready.
// * A release that never becomes ready is undone, and the former one still
// runs.

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "sim/swarms/stack/admin_feature.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

class Readiness final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  void SetUp() override {
    stack_.instances.refuses = [this](const Instance& each, const auto&) {
      return each.app == kApp && !IsReady(each);
    };
  }

  std::vector<Operation> Operations() override {
    return {{"readiness", [this](io::Random& random) { Release(random); }}};
  }

  void OnEnded(const Instance& instance) override {
    if (instance.app != kApp || !instance.wait_status) return;
    if (upgrade_began_ && IsReady(instance) &&
        BreaksSince("an upgrade waits for readiness", *upgrade_began_,
                    CountReady() < kInstances))
      Fail(instance.ToString(), " is stopped before its successor is ready");
  }

  void Repair() override {
    if (!warm_up_.empty()) Mesos(absl::StrCat("delete --force ", kApp));
  }

 private:
  static constexpr char kApp[] = "/warming/app";
  static constexpr int kInstances = 2;
  static constexpr io::Duration kNever = std::chrono::hours(1000);

  Path path() const override { return Path::Rollout(kApp).Links(); }

  bool IsReady(const Instance& instance) const {
    return now() >= instance.started + warm_up_.at(instance.revision - 1);
  }
  int64_t CountReady(std::optional<int> revision = std::nullopt) const {
    return std::ranges::count_if(
        stack_.instances.Running(kApp), [&](const Instance* each) {
          return IsReady(*each) &&
                 each->revision == revision.value_or(each->revision);
        });
  }

  void Release(io::Random& random) {
    const io::Instant began = now();
    const bool was_ready = working_ && CountReady(working_) == kInstances;
    const bool is_broken = was_ready && random.Below(3) == 0;
    warm_up_.push_back(is_broken ? kNever : random.Between(1s, 20s));
    const int revision = static_cast<int>(warm_up_.size());
    stack_.mesos.files["/warming.json"] = absl::Substitute(
        R"({"id": "$0", "cmd": "sleep 1000000", "cpus": 0.01, "mem": 8, )"
        R"("instances": $1, "env": {"REVISION": "$2", "LISTENS": "true"}, )"
        R"("labels": {"QUORATE_DEPLOY_DEADLINE_SECONDS": "45"}, )"
        R"("portDefinitions": [{"port": 10900, "name": "http"}], )"
        R"("readinessChecks": [{"portName": "http", "intervalSeconds": 2, )"
        R"("timeoutSeconds": 1}]})",
        kApp, kInstances, revision);
    if (was_ready) upgrade_began_ = began;
    const std::optional<int> former = std::exchange(working_, std::nullopt);
    const Exit exit = Mesos("deploy --force /warming.json");
    if (!is_broken) {
      // Instances on a silent host may still run, so they count toward the
      // capacity, and their stop is not confirmed.
      const bool is_held =
          absl::StrContains(exit.message, "on a silent host") &&
          !stack_.outages.IsClear(Path().Agents(), began);
      ExpectSuccess(exit,
                    path().Unless(is_held, "a silent host has an instance"));
      if (exit.status.ok()) working_ = revision;
    } else if (exit.status.ok()) {
      Fail("a release that is never ready has succeeded");
    } else {
      working_ = former;
    }
    const bool works =
        working_ &&
        Await("a deployment leaves ready instances", began, 0s, [&] {
          return CountReady(working_) == kInstances
                     ? ""
                     : absl::StrCat("r", *working_, " lacks some");
        });
    if (!works || !IsClear(began)) working_.reset();
    upgrade_began_.reset();
  }

  std::vector<io::Duration> warm_up_;  // Of the revisions from 1 on.
  std::optional<int> working_;         // The revision that surely is deployed.
  std::optional<io::Instant> upgrade_began_;
};

}  // namespace

std::unique_ptr<Feature> NewReadiness(Stack& stack) {
  return std::make_unique<Readiness>(stack);
}

}  // namespace quorate::sim::stack
