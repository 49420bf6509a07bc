// The processes of a snapshot in one simulated world: the real masters,
// Marathon and Chronos, and a stand-in for each agent.

#ifndef QUORATE_SIM_SIMULATE_CLUSTER_SIMULATED_CLUSTER_H_
#define QUORATE_SIM_SIMULATE_CLUSTER_SIMULATED_CLUSTER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/leader_client.h"
#include "core/protocol/client/framework_client.h"
#include "sim/simulate/cluster/seeded_framework.h"
#include "sim/simulate/cluster/stand_in_agent.h"
#include "sim/simulate/snapshot/snapshot.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"

namespace quorate::chronos {
class Leader;
}
namespace quorate::master {
class Master;
}

namespace quorate::whatif {

class SimulatedCluster {
 public:
  struct Agent {
    const AgentSeed& seed;
    sim::Host& host;
    StandInAgent* program = nullptr;  // Null once the agent is lost.
    bool drained = false;             // Its drain has begun.
    Resources total_at_loss = {};
  };

  // `masters` is 1 or Snapshot::masters. `snapshot` and `observer` outlive the
  // cluster.
  SimulatedCluster(const Snapshot& snapshot, int masters, uint64_t seed,
                   StandInAgent::Observer& observer);
  ~SimulatedCluster();

  // The flags with which Start runs Marathon.
  marathon::MarathonOptions& marathon_options() { return marathon_options_; }

  // Starts all processes, and returns when the frameworks have subscribed. It
  // precedes every other call.
  absl::Status Start();

  // Not OK once a process has ended by itself, which stops the world.
  absl::Status status() const;
  sim::World& world() { return world_; }
  io::WallTime WallNow() const;

  std::deque<Agent>& agents() { return agents_; }
  void AddAgent(AgentSeed seed);
  // The host loses power, so its peers notice only by timeouts.
  void Lose(Agent& agent);
  // Loses the leader, or any master if none leads.
  void LoseMaster();
  // As Servers::Lose.
  bool LoseServers(const std::string& field, const std::string& value);
  const Servers& servers() const { return servers_; }
  int live_masters() const;
  bool HasQuorum() const;

  // Null if no master leads.
  const master::Master* Leader() const;
  marathon::Engine& marathon();
  chronos::Leader& chronos();

  // The process of an operator, and clients in it.
  io::Environment& console() { return *console_; }
  std::unique_ptr<cli::LeaderClient> NewMasterClient();
  std::unique_ptr<client::FrameworkClient> NewMarathonClient();
  // These run the world until the answer has arrived.
  absl::StatusOr<std::string> CallMaster(const http::Request& request);
  absl::Status CallOperatorApi(const std::string& body);
  absl::Status CallMarathon(const http::Request& request);
  absl::StatusOr<json::Value> AskMarathon(const http::Request& request);
  absl::Status CallChronos(const http::Request& request);

 private:
  sim::Host& NewHost(const std::string& name, const std::string& ip);
  sim::Process& Run(sim::Host& host, sim::ProgramFactory factory);
  void StartMaster(size_t index);
  void StartAgentsInOrder();
  void StopLostServers();
  void StartAgent(const AgentSeed& seed);
  SeededFramework& StartFramework(const std::string& name,
                                  const io::Endpoint& address,
                                  const SeededFramework::NewFactory& factory,
                                  const store::State& state);
  absl::Status RestoreRegistry();
  absl::Status Await(const std::function<bool()>& condition, const char* what);
  absl::StatusOr<json::Value> Write(client::FrameworkClient& client,
                                    http::Request request);
  ProbeNetwork::Answer AnswerProbe(const io::Endpoint& target) const;

  const Snapshot& snapshot_;
  StandInAgent::Observer& observer_;
  marathon::MarathonOptions marathon_options_;
  Servers servers_;
  // The index in `masters_` of the first member in `servers_`.
  size_t first_leader_ = 0;
  std::map<std::string, sim::Process*> frameworks_;  // By address.
  election::MasterLocation location_;
  std::deque<AgentSeed> added_;
  sim::World world_;
  sim::Network network_;
  const io::Duration wall_offset_;
  std::deque<sim::Host> hosts_;
  std::vector<sim::Process*> masters_;
  std::deque<Agent> agents_;
  std::map<std::string, const Agent*, std::less<>> agents_by_ip_;
  SeededFramework* marathon_ = nullptr;
  SeededFramework* chronos_ = nullptr;
  io::Environment* console_ = nullptr;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_CLUSTER_SIMULATED_CLUSTER_H_
