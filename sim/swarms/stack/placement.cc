// The administrator puts the hosts into two zones, and adds two GPUs to one of
// them. Then a project has two replicas of a web app, and three of a service
// that needs a GPU.
//
// * The web app runs in both zones.
// * Each GPU has at most one process under any fault, and none stays unused.

#include <glog/logging.h>

#include <algorithm>
#include <set>

#include "absl/strings/substitute.h"
#include "core/agent/oci/gpu_step.h"
#include "sim/swarms/stack/admin_feature.h"
#include "sim/swarms/stack/features.h"
#include "sim/world/process_disk.h"

namespace quorate::sim::stack {
namespace {

class Placement final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  void SetUp() override {
    if (!enabled_) return;
    for (MasterNode* master : stack_.product.cluster.masters()) {
      master->ChangeFlags([](auto& flags) { flags.region = flags.zone = "a"; });
      Restart(*master);
    }
    AddGpus(*agents().back());
    for (AgentNode* agent : agents()) {
      agent->ChangeFlags([&](agent::AgentOptions& flags) {
        flags.domain =
            absl::Substitute(R"({"fault_domain": {"region": {"name": "a"}, )"
                             R"("zone": {"name": "$0"}}})",
                             ZoneOf(*agent));
      });
      Restart(*agent);
    }
    stack_.world.RunFor(Outages::kMasterFailover + Outages::kReplacement);
  }

  std::vector<Operation> Operations() override {
    if (!enabled_) return {};
    return {{"placement", [this](io::Random&) { Deploy(); }}};
  }

  void OnStarted(const Instance& instance) override {
    if (instance.app != kTrainer) return;
    const std::string gpu = instance.Variable("QUORATE_GPUS");
    if (gpu.empty() || instance.host != agents().back())
      return Fail(instance.ToString(), " has no GPU");
    for (const Instance* other : stack_.instances.Running(kTrainer)) {
      if (other != &instance && other->Variable("QUORATE_GPUS") == gpu)
        Fail("two processes have the GPU ", gpu);
    }
  }

  void Repair() override {
    if (revision_ > 0) Mesos("down placed --force");
  }

 private:
  static constexpr char kTrainer[] = "/placed/trainer";
  static constexpr char kSpread[] = "/placed/web";

  Path path() const override { return Path::Rollout("/placed").Agents(); }

  // Only the first host is in the zone "a", so chance rarely finds it.
  const char* ZoneOf(const Host& agent) const {
    return &agent == agents().front() ? "a" : "b";
  }

  static void Restart(Node& node) {
    node.process()->Terminate();
    node.Restart();
  }

  static void AddGpus(AgentNode& node) {
    ProcessDisk disk(
        node.files(), [](io::Duration) { return absl::OkStatus(); },
        [] { return io::WallTime(); });
    CHECK(disk.MakeDirectories("/cdi").ok());
    CHECK(disk.WriteFileDurably(
                  "/cdi/gpus.json",
                  R"({"cdiVersion": "0.5.0", "kind": "example.com/gpu", )"
                  R"("devices": [)"
                  R"({"name": "0", "containerEdits": )"
                  R"({"deviceNodes": [{"path": "/dev/gpu0"}]}}, )"
                  R"({"name": "1", "containerEdits": )"
                  R"({"deviceNodes": [{"path": "/dev/gpu1"}]}}]})")
              .ok());
    CHECK(disk.SyncDirectory("/").ok());
    node.ChangeFlags([](agent::AgentOptions& flags) {
      flags.resources += ";gpus:2";
      const agent::GpuStep::Options options{
          .files = {{"/cdi"}, json::Parse},
          .offered = 2,
          .state_dir = flags.runtime_dir + "/gpus"};
      flags.launch_steps.emplace_back([options](io::Environment& environment) {
        return std::make_unique<agent::GpuStep>(environment, options);
      });
    });
  }

  void Deploy() {
    const io::Instant began = now();
    if (revision_++ > 0) Mesos("down placed --force");
    WriteProject(
        "placed",
        absl::Substitute("services:\n"
                         "  web: {image: '$0', scale: 2, environment: $1}\n"
                         "  trainer: {image: '$0', scale: 3, environment: $1, "
                         "gpus: [{count: 1}]}",
                         kImage, absl::StrCat("{REVISION: ", revision_, "}")));
    if (!Succeeds("deploy /placed --force --detach --no-verify")) return;
    Await("replicas get all GPUs and both zones", began, 30s, [this] {
      std::set<std::string> zones;
      for (const Instance* each : stack_.instances.Running(kSpread))
        zones.insert(ZoneOf(*each->host));
      if (zones.size() < std::min<size_t>(agents().size(), 2))
        return "a zone has no replica";
      return stack_.instances.Running(kTrainer).size() < 2 ? "a GPU is unused"
                                                           : "";
    });
  }

  // Without the settings, an agent refuses to gain resources. The preemptible
  // jobs must start on all agents at once, but wait before they take a GPU's.
  const bool enabled_ = stack_.plan.at("placement") != 0 &&
                        stack_.plan.at("init-settings") != 0 &&
                        stack_.plan.at("preempt") == 0;
  int revision_ = 0;
};

}  // namespace

std::unique_ptr<Feature> NewPlacement(Stack& stack) {
  return std::make_unique<Placement>(stack);
}

}  // namespace quorate::sim::stack
