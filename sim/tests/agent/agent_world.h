// A simulated agent with real executors and a scripted master, for tests of
// the agent and the command executor.

#ifndef QUORATE_SIM_TESTS_AGENT_AGENT_WORLD_H_
#define QUORATE_SIM_TESTS_AGENT_AGENT_WORLD_H_

#include <memory>
#include <string>
#include <vector>

#include "core/agent/agent.h"
#include "core/base/http/client.h"
#include "core/coordination/election/announcer.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/link/port.h"
#include "core/protocol/wire/agent.pb.h"
#include "sim/cluster/nodes/executor_program.h"
#include "sim/world/containers.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

// The master's settings and the messages that it has received. The script
// outlives the master's processes.
struct MasterScript {
  std::string id = "master";
  uint64_t epoch = 1;
  uint32_t generation = 0;
  std::string cluster_id = std::string(16, 'c');
  std::string agent_id = "master-S0";
  bool answers = true;       // Whether it answers registrations.
  bool acknowledges = true;  // Whether it acknowledges updates.
  bool pings = true;

  std::vector<wire::AgentMessage> received;
  // The statuses of the received updates, in order and without repetitions.
  std::vector<mesos::v1::TaskStatus> updates;
  int repetitions = 0;
};

class ScriptedMaster final : public Program, private wire::Link::Listener {
 public:
  ScriptedMaster(io::Environment& environment, MasterScript* script);

  // Fills in the term.
  void Send(wire::AgentMessage message);
  // Announces this master as the leader to the agents' detectors.
  void Announce();
  bool connected() const { return link_ != nullptr; }
  wire::LeaderTerm Term() const;
  io::Environment& environment() { return environment_; }

 private:
  void OnMessage(absl::string_view payload) override;
  void OnClosed(const absl::Status& reason) override;
  void OnUpdate(const wire::StatusUpdate& update);
  void Ping();

  io::Environment& environment_;
  MasterScript& script_;
  std::unique_ptr<wire::Port> port_;
  std::unique_ptr<wire::Link> link_;
  election::Announcer announcer_;
  io::Timer ping_;
  io::Timer farewell_;
};

class AgentWorld {
  // Null if the world is a scenario's. It outlives the other members.
  const std::unique_ptr<World> own_world_;

 public:
  explicit AgentWorld(uint64_t seed);
  // `outer` outlives the object, and does not run afterwards.
  explicit AgentWorld(World& outer);

  void StartMaster();
  void StartAgent();
  // Starts the master and the agent, and waits for the registration.
  void Begin();
  ScriptedMaster& master();
  agent::Agent* agent();

  // Launches a task that runs `script` in the simulated shell.
  void Launch(const std::string& task_id, const std::string& script);
  void Kill(const std::string& task_id);
  mesos::v1::FrameworkInfo Framework() const;

  bool RunUntil(const std::function<bool()>& condition,
                io::Duration at_most = std::chrono::seconds(30)) {
    return world.RunUntil(condition, at_most);
  }
  bool AwaitRegistered();
  // Whether the master has received this state, now or within the time limit.
  bool AwaitState(const std::string& task_id, mesos::v1::TaskState state,
                  io::Duration at_most = std::chrono::seconds(30));
  std::vector<std::string> States(const std::string& task_id) const;
  mesos::v1::TaskStatus Last(const std::string& task_id) const;

  // An HTTP exchange with the agent, from the master's host.
  http::Response Exchange(http::Request request);

  World& world;
  Network network;
  Host master_host;
  Host agent_host;
  MasterScript script;
  agent::AgentOptions options;
  bool checkpoint = true;             // The framework's setting.
  ExecutorFaults executor_faults;     // For executors that start later.
  std::vector<std::string> commands;  // In the order of their start.
  Process* master_process = nullptr;
  Process* agent_process = nullptr;

 private:
  AgentWorld(std::unique_ptr<World> own, World* outer);

  uint64_t launches_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_TESTS_AGENT_AGENT_WORLD_H_
