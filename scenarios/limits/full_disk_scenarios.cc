// The disks of some master hosts fill while an administrator stores secrets.

#include <bit>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scenarios/limits/calm_site.h"
#include "scenarios/scenario.h"
#include "sim/cluster/frameworks/api_client.h"

namespace quorate::scenarios {
namespace {

using sim::stack::Exit;

constexpr char kFullDiskWords[] = ": disk full";
constexpr char kUnknownOutcomeWords[] = "may still take effect";

sim::Plan DrawFullDiskPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("full disk plan");
  sim::Plan plan;
  plan.Add({"three-masters", Kind::kOption, random->Below(2), 0, 1});
  plan.Add({"full-hosts", Kind::kSet, 1 + random->Below(7), 1, 7});
  plan.Add({"secret-bytes", Kind::kSize, 1 + random->Below(7000), 1, 7000});
  plan.Add({"full-ms", Kind::kTime, random->Below(200000), 0, 1000000});
  // Large secrets arrive before any master knows that its disk is full.
  plan.Add({"burst", Kind::kOption, random->Below(3) == 0, 0, 1});
  return plan;
}

class FullDiskSwarm {
 public:
  FullDiskSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        plan_(plan),
        site_(world, plan.at("three-masters") != 0 ? 3 : 1),
        cluster_(site_.stack.product.cluster),
        mesos_(site_.stack.mesos),
        client_(world, cluster_.network(), /*number=*/1),
        random_(world.NewRandom(kScenarioStream)),
        full_hosts_(plan.at("three-masters") != 0 ? plan.at("full-hosts") : 1),
        lacks_quorum_(2 * std::popcount(full_hosts_) >
                      std::ssize(cluster_.masters())) {}

  void Run() {
    site_.ExpectSuccess(
        site_.kiosk.Deploy(site_.kiosk.Service("web", site_.kiosk.kForever)));
    site_.ExpectSuccess(StoreSecret());
    leader_ = &cluster_.AwaitLeader(30s);
    const uint64_t epoch = leader_->epoch();
    SetFull(true);
    if (plan_.at("burst") != 0) {
      SendBurst();
    } else {
      world_.RunFor(30s);
      CheckReads();  // The reserve is still there.
    }
    UseUpReserve();
    ChangeFrameworks(/*must_succeed=*/!lacks_quorum_);
    world_.RunFor(30s + std::chrono::milliseconds(plan_.at("full-ms")));
    CheckNothingEnded(epoch);
    CheckReads();
    SetFull(false);
    world_.RunFor(30s);
    site_.ExpectSuccess(StoreSecret());
    ChangeFrameworks(/*must_succeed=*/true);
    CheckSecrets();
    CheckNothingEnded(epoch);
  }

 private:
  void SetFull(bool full) {
    for (size_t i = 0; i < cluster_.masters().size(); ++i) {
      if ((full_hosts_ >> i & 1) == 0) continue;
      for (sim::Node* node :
           site_.stack.product.hosts.Beside(*cluster_.masters()[i]))
        node->files().SetFull(full);
    }
  }

  Exit StoreSecret() {
    const std::string name = absl::StrCat("shop/s", stored_.size(), "x");
    const size_t bytes = 1 + random_->Below(plan_.at("secret-bytes"));
    Exit exit =
        mesos_.Run("secret set " + name, {.input = std::string(bytes, 'x')});
    stored_[name] = exit.status.ok();
    return exit;
  }

  void SendBurst() {
    client_.set_authorization(mesos_.login);
    for (const char* name : {"/secrets/shop/large1", "/secrets/shop/large2"})
      SendLargeSecret(name, 6);
    world_.RunUntil([this] { return client_.in_flight() == 0; }, 2min);
  }

  void SendLargeSecret(const std::string& target, int times) {
    client_.Send(
        leader_->address(), "PUT", target, std::string(60 << 10, 'x'),
        [=, this](const http::Response& response) {
          if (response.status == 200 || response.status == 201) {
            if (times > 1) SendLargeSecret(target, times - 1);
          } else if (!lacks_quorum_ || response.status != 503 ||
                     !absl::StrContains(response.body, kFullDiskWords)) {
            world_.Fail(absl::StrCat(
                "a large secret gets ", response.status,
                " instead of a refusal for full disks: ", response.body));
          }
        });
  }

  // A simulated journal takes about 100 changes.
  void UseUpReserve() {
    int refusals = 0;
    for (int i = 0; i < (lacks_quorum_ ? 600 : 150) && refusals < 3; ++i) {
      const Exit exit = StoreSecret();
      if (world_.failure()) return;
      if (exit.status.ok()) continue;
      ++refusals;
      site_.Expect(lacks_quorum_, "a quorum with space suffices", exit);
      site_.Expect(absl::StrContains(exit.output, kFullDiskWords) &&
                       !absl::StrContains(exit.output, kUnknownOutcomeWords) &&
                       world_.now() - exit.began < 1s,
                   "a change is refused at once, for the full disks", exit);
    }
    if (lacks_quorum_ && refusals == 0)
      world_.Fail("the reserve of the full disks never ends");
  }

  // Marathon and Chronos have reserves of their own.
  void ChangeFrameworks(bool must_succeed) {
    for (int i = 0; i < (must_succeed ? 1 : 300) && !world_.failure(); ++i) {
      const std::string command = absl::StrCat("true ", ++changes_);
      const io::Instant began = world_.now();
      const absl::Status outcomes[] = {
          mesos_
              .Marathon({.method = "PUT",
                         .target = "/v2/apps/idle?force=true",
                         .body = absl::StrCat(R"({"instances": 0, "cmd": ")",
                                              command, "\"}")})
              .status(),
          mesos_
              .Chronos(
                  {.method = "POST",
                   .target = "/v1/scheduler/iso8601",
                   .body = absl::StrCat(
                       R"({"name": "never", "schedule": "R/2100-01-01T00:00:00Z/P1D", )",
                       R"("command": ")", command, "\"}")})
              .status()};
      for (const absl::Status& outcome : outcomes) {
        if (outcome.ok() || (!must_succeed && world_.now() - began < 2s &&
                             absl::StrContains(outcome.message(), "disk full")))
          continue;
        world_.Fail(
            absl::StrCat("a framework neither takes a change nor "
                         "refuses it at once: ",
                         outcome.message()));
      }
      if (!outcomes[0].ok() && !outcomes[1].ok()) return;
    }
    if (!must_succeed) world_.Fail("the reserve of a framework never ends");
  }

  void CheckNothingEnded(uint64_t epoch) {
    for (sim::Node* node : site_.stack.product.nodes) {
      if (!node->running())
        world_.Fail(absl::StrCat("a full disk has ended ", node->name(), ": ",
                                 node->ended()->message));
    }
    if (leader_->epoch() != epoch) world_.Fail("a full disk has ended a term");
    if (site_.kiosk.Only("web") == nullptr)
      world_.Fail("a full disk has ended a service");
  }

  void CheckReads() {
    const std::string leads = leader_->address().ToString() + " leads";
    for (const char* command : {"quorum", "status"}) {
      site_.ExpectOutput(command, leads);
      site_.ExpectOutput(command, "has no space left on its disk");
    }
    const Exit status = mesos_.Run("status");
    site_.Expect(!absl::StrContains(status.output, "only the leading master"),
                 "the problems are listed", status);
    for (const char* command : {"agents", "apps", "jobs"})
      site_.ExpectSuccess(mesos_.Run(command));
    CheckSecrets();
  }

  void CheckSecrets() {
    const Exit list = mesos_.Run("secret list");
    site_.ExpectSuccess(list);
    for (const auto& [name, was_stored] : stored_) {
      site_.Expect(absl::StrContains(list.output, name) == was_stored,
                   "exactly the accepted secrets are stored", list);
    }
  }

  sim::World& world_;
  const sim::Plan& plan_;
  CalmSite site_;
  sim::Cluster& cluster_;
  sim::stack::Terminal& mesos_;
  sim::ApiClient client_;
  const std::unique_ptr<io::Random> random_;
  const uint64_t full_hosts_;  // One bit for each master.
  const bool lacks_quorum_;
  sim::MasterNode* leader_ = nullptr;
  int changes_ = 0;
  std::map<std::string, bool> stored_;  // Whether each secret was accepted.
};

// A full disk refuses changes at once, and ends no process, term or service.
const Registration full_disk_swarm({"Swarm.FullDisk", nullptr, DrawFullDiskPlan,
                                    [](sim::World& world,
                                       const sim::Plan& plan) {
                                      FullDiskSwarm(world, plan).Run();
                                    }});

}  // namespace
}  // namespace quorate::scenarios
