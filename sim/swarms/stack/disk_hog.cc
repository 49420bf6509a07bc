// Another team deploys an app that keeps its host's disk full, and deletes it.
//
// * Every agent stays in the cluster, and the deletion ends the app.
// * The status is not "healthy" meanwhile.
//
// On the host of the only master, the operator has to make space by hand.

#include <algorithm>
#include <utility>

#include "sim/swarms/stack/features.h"
#include "sim/world/script.h"

namespace quorate::sim::stack {
namespace {

constexpr char kHog[] = "/pay/hog";
constexpr char kHogFile[] =
    R"({"id":"/pay/hog","user":"pay","cpus":0.1,"mem":32,"disk":10,)"
    R"("cmd":"sleep 1000000"})";

constexpr io::Duration kReportInterval = 10s;

class DiskHog final : public Feature {
 public:
  using Feature::Feature;

  std::vector<Operation> Operations() override {
    return {{"disk-hog", [this](io::Random& random) { Run(random); }}};
  }

  void Tick() override {
    if (has_made_space_) return;
    for (const Instance* hog : stack_.instances.Running(kHog)) {
      FileSystem& files = hog->host->files();
      for (Node* node : stack_.product.hosts.Beside(*hog->host)) {
        if (now() >= next_report_)
          stack_.outages.Add(
              {Outages::Effect::kBadDisk, node, kReportInterval});
      }
      if (now() >= next_report_) next_report_ = now() + kReportInterval;
      if (!hog->host->up() || files.full() || files.used() >= files.capacity)
        continue;
      AppendToFile(files, hog->spec.directory + "/big",
                   std::string(files.capacity - files.used(), 'x'));
    }
  }

  void EndFaults() override {
    for (int attempt = 0; may_exist_ && attempt < 10; ++attempt) {
      MakeSpace();
      Delete();
    }
  }

 private:
  void Run(io::Random& random) {
    const io::Instant began = now();
    // Its own fault is on any path, so only others exempt it.
    const char* const earlier = stack_.outages.ExemptionFor(
        Path::Command().Masters().Relays().Agents(), began);
    may_exist_ = true;
    has_made_space_ = false;
    const std::string login = std::exchange(stack_.mesos.login, LoginOf("bob"));
    stack_.mesos.Deploy("hog", kHogFile, "--detach");
    stack_.mesos.login = login;
    stack_.world.RunFor(random.Between(70s, 2min));
    const bool says_healthy =
        stack_.mesos.Run("status", {.user = "admin"}).status.ok();
    const bool were_connected = AreAgentsConnected();
    if (StopsTheOnlyMaster()) MakeSpace();
    Delete();
    const bool are_connected = were_connected && AreAgentsConnected();
    const bool is_out_of_control =
        !are_connected || may_exist_ || !stack_.instances.Running(kHog).empty();
    if (!Breaks("a full disk costs no agent",
                Path()
                    .Unless(has_made_space_,
                            "the app has filled the disk of the only master")
                    .Unless(earlier != nullptr, earlier)
                    .Unless(stack_.faults.latest() > began,
                            "another fault has followed"),
                now(), is_out_of_control || says_healthy))
      return;
    Fail(is_out_of_control
             ? "an app that fills its disk takes its agent out of control"
             : "the status is healthy, although an agent's disk is full");
  }

  bool StopsTheOnlyMaster() const {
    const std::vector<MasterNode*>& masters = stack_.product.cluster.masters();
    return masters.size() == 1 && masters.front()->files().last_full();
  }

  void MakeSpace() {
    has_made_space_ = true;
    stack_.transcript.Add("the operator deletes the hog's files");
    for (const Instance& each : stack_.instances.history()) {
      if (each.app != kHog) continue;
      FileSystem& files = each.host->files();
      const auto place = files.Locate(each.spec.directory);
      if (place.ok() && place->node != nullptr)
        files.Link(*place->node, "big", nullptr);
    }
    stack_.world.RunFor(20s);
  }

  bool AreAgentsConnected() {
    const absl::StatusOr<cli::State> state = stack_.mesos.State();
    const auto is_connected = [](const auto& agent) {
      return cli::AgentState(agent) != "disconnected";
    };
    return state.ok() &&
           std::ranges::count_if(state->get_agents().agents(), is_connected) ==
               std::ssize(stack_.product.cluster.agents());
  }

  void Delete() {
    Terminal& mesos = stack_.mesos;
    const std::string login = std::exchange(mesos.login, LoginOf("bob"));
    may_exist_ = !absl::IsNotFound(
                     mesos.Marathon({.target = absl::StrCat("/v2/apps", kHog)})
                         .status()) &&
                 !mesos.Run(absl::StrCat("delete --force ", kHog)).status.ok();
    mesos.login = login;
  }

  bool may_exist_ = false;
  bool has_made_space_ = false;
  io::Instant next_report_;
};

}  // namespace

std::unique_ptr<Feature> NewDiskHog(Stack& stack) {
  return std::make_unique<DiskHog>(stack);
}

}  // namespace quorate::sim::stack
