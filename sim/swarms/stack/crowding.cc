// Another team's apps take all free memory. More instances and a job wait.
// The operator then restarts an app of the shop, or the database crashes.
// capacity.cc checks that no app goes below its minimum.
//
// * An app that stops before it starts gets its room back.
// * A restart that needs more room says so, and ends once there is some.

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "sim/swarms/stack/admin_feature.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

// In MiB. Each size fills the gaps that the one before it leaves.
constexpr int kCrowdSizes[] = {1024, 256, 64, 32};
constexpr char kGetsRoomBack[] = "an app gets its own room back";

std::string CrowdApp(int size) { return absl::StrCat("/pay/crowd/m", size); }

class Crowding final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  std::vector<Operation> Operations() override {
    return {{"crowd", [this](io::Random& random) { Run(random); }}};
  }

  void EndFaults() override { Disperse(); }

 private:
  Path path() const override { return Path::Command(); }

  void Run(io::Random& random) {
    constexpr const char* kIds[] = {kWeb, kApi, kDb, kDb};
    const std::string id = kIds[random.Below(std::size(kIds))];
    if (!stack_.IsSound()) return;
    const io::Instant began = now();
    const char* const earlier =
        stack_.outages.ExemptionFor(Path::Everything(), began);
    const auto breaks = [&](const char* check, bool has_failed) {
      return Breaks(
          check,
          Path()
              .Unless(earlier != nullptr, earlier)
              .Unless(stack_.faults.latest() > began, "a fault has followed"),
          now(), has_failed);
    };
    Gather();
    if (id == kDb && random.Below(2) == 0) {
      const bool is_back = SurvivesCrash();
      if (breaks(kGetsRoomBack, !is_back))
        Fail("a crash on full hosts takes the database down for good");
      return Disperse();
    }

    const Exit exit = stack_.mesos.Run("restart " + id + " --wait=45secs");
    if (id == kDb &&
        breaks(kGetsRoomBack, stack_.instances.Healthy(id).empty()))
      Fail("a restart on full hosts takes the database down: ", exit.message);
    if (!exit.status.ok() &&
        breaks("a lack of room is explained",
               !absl::StrContains(Mesos("why " + id).output, "mem")))
      Fail("nothing says that ", id, " lacks memory: ", exit.output);
    Disperse();
    // A canary would now wait for its promotion.
    if (exit.status.ok() || (id == kWeb && stack_.plan.at("canaries") != 0))
      return;
    for (int i = 0; i < 18 && !stack_.IsSound(); ++i) stack_.world.RunFor(5s);
    if (breaks("a deployment goes on when there is room", !stack_.IsSound()))
      Fail("the restart of ", id, " does not end although there is room");
  }

  bool SurvivesCrash() {
    for (const Instance* db : stack_.instances.Healthy(kDb)) {
      if (!db->host->up()) continue;
      stack_.outages.NoteLoss(*db->host);
      stack_.instances.Crash(*db);
    }
    stack_.world.RunFor(Outages::kReplacement);
    return !stack_.instances.Healthy(kDb).empty();
  }

  void Gather() {
    is_crowded_ = true;
    Tick();
    for (const int size : kCrowdSizes) {
      Call("PUT /v2/apps" + CrowdApp(size) + "?force=true",
           absl::Substitute(R"({"user":"pay","cpus":0.01,"mem":$0,)"
                            R"("instances":$1,"cmd":"sleep 1000000"})",
                            size, 5 * agents().size()))
          .IgnoreError();  // Under faults, the hosts may then keep some room.
      stack_.world.RunFor(3s);
    }
    Call("POST /v1/scheduler/iso8601",
         R"({"name":"pay-crowd","runAsUser":"pay","retries":0,"cpus":0.01,)"
         R"("mem":32,"command":"sleep 1000000"})")
        .IgnoreError();
    stack_.world.RunFor(8s);
  }

  void Disperse() {
    const auto deletes = [this](const std::string& target) {
      const absl::Status status = Call("DELETE " + target).status();
      // Chronos answers with 400 for a job that it does not have.
      return status.ok() || absl::IsNotFound(status) ||
             absl::StrContains(status.message(), "not found");
    };
    for (int i = 0; i < 100 && is_crowded_ && !stack_.world.failure(); ++i) {
      const bool are_gone = deletes("/v1/scheduler/job/pay-crowd") &&
                            deletes("/v2/groups/pay/crowd?force=true");
      stack_.world.RunFor(5s);
      is_crowded_ = !are_gone;
    }
  }

  bool is_crowded_ = false;
};

}  // namespace

std::unique_ptr<Feature> NewCrowding(Stack& stack) {
  return std::make_unique<Crowding>(stack);
}

}  // namespace quorate::sim::stack
