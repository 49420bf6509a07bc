// The administrator gives a team a quota, through any of the APIs for that, and
// the team asks for more. A later operation removes the quota.
//
// * As many instances run as the quota allows, and no more.
// * No run of another team gives way to them.
// * `mesos why` names the quota, and the rest start once it is gone.

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "sim/swarms/stack/admin_feature.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

class Quotas final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  void SetUp() override {
    if (HasComposeWork("quotas")) Succeeds("team add frugal");
  }

  std::vector<Operation> Operations() override {
    if (!HasComposeWork("quotas")) return {};
    return {{"quotas", [this](io::Random& random) {
               // A request that fails may still take effect.
               may_have_quota_ ? Lift(turn_++) : Impose(1 + random.Below(3));
             }}};
  }

  void Repair() override {
    if (may_have_quota_) Lift(0);
  }

 private:
  static constexpr char kApp[] = "/frugal/app";
  static constexpr char kCheck[] = "a quota limits its team";
  static constexpr size_t kInstances = 4;
  static constexpr size_t kMib = 16;

  // A new leader waits for most agents before it serves a role with a quota.
  Path path() const override { return Path::Rollout(kApp).Agents(); }

  bool SetLimit(size_t instances) {
    const std::string old_form = absl::Substitute(
        R"({"role": "frugal", "guarantee": [{"name": "mem", "type": "SCALAR", )"
        R"("scalar": {"value": $0}}]})",
        instances * kMib);
    if (turn_ % 3 == 1) return Accepts("POST /quota", old_form);
    if (turn_ % 3 == 2) {
      return Accepts("POST /api/v1",
                     absl::Substitute(R"({"type": "SET_QUOTA", "set_quota": )"
                                      R"({"quota_request": $0}})",
                                      old_form));
    }
    return Update(absl::Substitute(R"(, "limits": {"mem": {"value": $0}})",
                                   instances * kMib));
  }

  bool Update(const std::string& members) {
    return Accepts(
        "POST /api/v1",
        absl::Substitute(R"({"type": "UPDATE_QUOTA", "update_quota": )"
                         R"({"quota_configs": [{"role": "frugal"$0}]}})",
                         members));
  }

  // Returns a preemptible run of another team, or null.
  const Instance* StartOthersRun() {
    // Other work may have a cause to stop it.
    if (stack_.plan.at("second-operator") != 0) return nullptr;
    const std::string name = absl::StrCat("pay-bystander", ++jobs_);
    if (!Call("POST /v1/scheduler/iso8601",
              absl::Substitute(
                  R"({"name": "$0", "runAsUser": "pay", "disk": 1, )"
                  R"("command": "sleep 12", "preemptible": true})",
                  name))
             .ok())
      return nullptr;
    const auto runs = [&] { return stack_.instances.Running(name); };
    stack_.world.RunUntil([&] { return !runs().empty(); }, 3s);
    return runs().empty() ? nullptr : runs()[0];
  }

  void Impose(size_t allowed) {
    const io::Instant began = now();
    may_have_quota_ = true;
    if (!SetLimit(allowed)) return;
    WriteProject("frugal",
                 absl::Substitute("services: {app: {image: '$0', deploy: "
                                  "{replicas: $1, resources: {reservations: "
                                  "{memory: $2M}}}}}",
                                  kImage, kInstances, kMib));
    const Instance* const run = StartOthersRun();
    if (!Succeeds("deploy /frugal --detach --no-verify --force")) return;
    is_imposed_ = true;
    if (!AwaitCount(kCheck, began, kApp, allowed)) return;
    stack_.world.RunFor(10s);
    if (run != nullptr && Breaks("a quota stops no run of another team",
                                 path().Chronos().Clocks(), began,
                                 run->wait_status.value_or(0) != 0))
      return Fail(run->app, " is stopped for another team's quota");
    Await(kCheck, began, 0s, [&] {
      const std::string why = Mesos(absl::StrCat("why ", kApp)).output;
      return stack_.instances.Running(kApp).size() == allowed &&
                     absl::StrContains(why, "quota")
                 ? ""
                 : why;
    });
  }

  void Lift(int turn) {
    const io::Instant began = now();
    const bool was_imposed = std::exchange(is_imposed_, false);
    const bool is_lifted =
        !was_imposed || turn % 3 == 0 ? Update("")
        : turn % 3 == 1
            ? Accepts("DELETE /quota/frugal")
            : Accepts("POST /api/v1", R"({"type": "REMOVE_QUOTA", )"
                                      R"("remove_quota": {"role": "frugal"}})");
    if (!is_lifted) return;
    if (was_imposed)
      AwaitCount("a removed quota holds nothing back", began, kApp, kInstances);
    const Exit down = Mesos("down frugal --force");
    may_have_quota_ =
        !down.status.ok() && !stack_.instances.Running(kApp).empty();
  }

  int jobs_ = 0;
  int turn_ = 0;  // It selects the API.
  bool may_have_quota_ = false;
  bool is_imposed_ = false;  // The quota and the project are surely stored.
};

}  // namespace

std::unique_ptr<Feature> NewQuotas(Stack& stack) {
  return std::make_unique<Quotas>(stack);
}

}  // namespace quorate::sim::stack
