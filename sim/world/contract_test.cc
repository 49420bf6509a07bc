#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/marathon/volumes/testing/volume_task_contract.h"
#include "gtest/gtest.h"
#include "io/contract/suites.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/world/coordination.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

constexpr char kDirectory[] = "/work";

// Two hosts with a process each, and three with a server of the coordination
// service, which lag a little, as real ones do.
class SimContractWorld final : public io::contract::ContractWorld {
 public:
  SimContractWorld() {
    for (int i = 0; i < kProcesses; ++i) {
      hosts_.push_back(std::make_unique<Host>(world_, network_,
                                              absl::StrCat("host", i), ip(i)));
      hosts_[i]->ensemble = &ensemble_;
      processes_.push_back(nullptr);
      Restart(i);
      auto made = environment(i).disk().MakeDirectories(kDirectory);
      EXPECT_TRUE(made.ok()) << made;
    }
    AddVolumeTasks({hosts_[0].get()});
    ensemble_.faults.max_lag = std::chrono::milliseconds(50);
  }

  io::Environment& environment(int process) override {
    return *processes_[process];
  }
  std::string ip(int process) override {
    return absl::StrCat("10.0.0.", process + 1);
  }
  std::string directory(int) override { return kDirectory; }
  void Restart(int process) override {
    if (processes_[process] != nullptr) processes_[process]->Kill();
    processes_[process] = &hosts_[process]->Start(
        "test", [](io::Environment&) { return std::make_unique<Program>(); });
  }

  bool RunUntil(const std::function<bool()>& done,
                io::Duration timeout) override {
    const bool result = world_.RunUntil(done, timeout);
    EXPECT_FALSE(world_.failure()) << *world_.failure();
    return result;
  }

  std::vector<std::string> coordination_servers(int) override {
    std::vector<std::string> servers;
    for (const Host* server : ensemble_.servers()) {
      servers.push_back(absl::StrCat(server->ip(), ":2181"));
    }
    return servers;
  }
  void CutCoordination(int process) override {
    for (const Host* server : ensemble_.servers()) {
      network_.Cut(ip(process), server->ip());
    }
  }
  void HealCoordination(int process) override {
    for (const Host* server : ensemble_.servers()) {
      network_.ClearFaults(ip(process), server->ip());
    }
  }
  void StopCoordinationServer(int server) override {
    ensemble_.servers()[server]->LosePower();
  }
  void StartCoordinationServer(int server) override {
    ensemble_.servers()[server]->Boot();
    ensemble_.Rejoin(*ensemble_.servers()[server]);
  }
  int CoordinationFollower() override {
    const Host* follower = ensemble_.AnyFollower(*world_.NewRandom("follower"));
    return static_cast<int>(std::ranges::find(ensemble_.servers(), follower) -
                            ensemble_.servers().begin());
  }
  void PauseCoordinationServer(int server) override {
    ensemble_.Pause(*ensemble_.servers()[server]);
  }
  void ReinstallCoordinationServer(int server) override {
    ensemble_.Reinstall(*ensemble_.servers()[server]);
  }

 private:
  World world_{1};
  Network network_{world_, {}};
  Host z1_{world_, network_, "z1", "10.0.1.1"};
  Host z2_{world_, network_, "z2", "10.0.1.2"};
  Host z3_{world_, network_, "z3", "10.0.1.3"};
  Ensemble ensemble_{world_, {&z1_, &z2_, &z3_}};
  std::vector<std::unique_ptr<Host>> hosts_;
  std::vector<Process*> processes_;
};

std::unique_ptr<io::contract::ContractWorld> NewContractWorld() {
  return std::make_unique<SimContractWorld>();
}

}  // namespace
}  // namespace quorate::sim

namespace quorate::io::contract {

using testing::Values;

INSTANTIATE_TEST_SUITE_P(Sim, ClockContract, Values(&sim::NewContractWorld));
INSTANTIATE_TEST_SUITE_P(Sim, ContainersContract,
                         Values(&sim::NewContractWorld));
INSTANTIATE_TEST_SUITE_P(Sim, CoordinationContract,
                         Values(&sim::NewContractWorld));
INSTANTIATE_TEST_SUITE_P(Sim, DiskContract, Values(&sim::NewContractWorld));
INSTANTIATE_TEST_SUITE_P(Sim, EnsembleContract, Values(&sim::NewContractWorld));
INSTANTIATE_TEST_SUITE_P(Sim, WorkQueueContract,
                         Values(&sim::NewContractWorld));
INSTANTIATE_TEST_SUITE_P(Sim, NetworkContract, Values(&sim::NewContractWorld));
INSTANTIATE_TEST_SUITE_P(Sim, RandomContract, Values(&sim::NewContractWorld));

}  // namespace quorate::io::contract

namespace quorate::marathon {

INSTANTIATE_TEST_SUITE_P(Sim, VolumeTaskContract,
                         testing::Values(&sim::NewContractWorld));

}  // namespace quorate::marathon
