// A host of a simulated cluster and its main program: a master, an agent or a
// framework.
//
//   MasterNode& master = cluster.AwaitLeader(30s);
//   master.Kill();
//   master.Restart();
//
// The host's disk persists across restarts of the program.

#ifndef QUORATE_SIM_CLUSTER_NODES_NODE_H_
#define QUORATE_SIM_CLUSTER_NODES_NODE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/agent/agent.h"
#include "core/coordination/election/master_url.h"
#include "core/master/master.h"
#include "core/protocol/link/link.h"
#include "sim/cluster/nodes/executor_program.h"
#include "sim/world/machine.h"

namespace quorate::sim {

inline constexpr uint16_t kMasterPort = 5050;

class Ensemble;

class Node : public Host {
 public:
  // `ensemble` outlives the node. Nothing runs before Restart.
  Node(World& world, Network& network, Ensemble& ensemble, std::string name,
       std::string ip);
  ~Node() override;

  // Starts the program, again if it has ended, as a supervisor would; boots a
  // machine that has no power. Nothing happens while the program runs.
  void Restart();
  // From now on, restarts the program this long after each of its ends. That
  // also boots the host after LosePower, as after a short outage.
  void Supervise(io::Duration after) { restart_after_ = after; }
  // Like LosePower, but the host stays off until Restart, even if it is
  // supervised.
  void PowerOff();

  // These have no effect while the program is not running.
  void Kill();
  void Pause();
  void PauseFor(io::Duration time);
  void Resume();
  // The program dies at its n-th disk call from now. With `power`, its host
  // loses power too.
  void DieAtDiskCall(uint64_t n, bool power);
  // See Process::SetSlowLoop. Affects only the current process.
  void SetSlowLoop(io::Duration at_most);

  // The program's latest process, or null before the first start.
  Process* process() { return process_; }
  bool running() const { return process_ != nullptr && process_->alive(); }
  bool paused() const { return running() && process_->paused(); }
  // Returns how the program last ended, or nullopt while it runs.
  std::optional<Process::Ended> ended() const;
  // Whether the program has exited by itself with `code`.
  bool Exited(int code) const;

  // Whether the program is alive and has run since the previous call.
  bool HasMoved();

  // Sets the protocol versions that the program speaks from its next start.
  void SetProtocol(const wire::Versions& protocol) { protocol_ = protocol; }
  const wire::Versions& protocol() const { return protocol_; }

  // True while a second process runs beside the program. It holds the work
  // directory if the program died just then. A restart stops it.
  bool second_runs() const { return second_ != nullptr && second_->alive(); }

  // The cluster's hooks for kinds of nodes that it does not know.
  //
  // Whether the program may end in this way by itself. The cluster already
  // accepts a kill, exit code 0, and an exit after an injected disk error; any
  // other exit fails the run.
  virtual bool MayExit(const Process::Ended&) { return false; }
  // Runs this node's checkers. Called after each event in which its program
  // ran; a violation is reported with World::Fail.
  virtual void Check() {}
  // What Cluster::AwaitSettled still has to wait for; empty if nothing.
  virtual std::string Unsettled() { return ""; }
  // One line about the running program, for the report of a stuck run.
  virtual std::string Describe() { return "runs"; }

  // Called each time the program ends.
  std::function<void(Node& node, const Process::Ended& ended)> on_ended;

 protected:
  virtual ProgramFactory MakeFactory() = 0;
  Process& StartBeside(ProgramFactory factory);
  // Records that the next start uses different flags.
  void NoteOtherFlags() { other_flags_ = true; }
  // Returns null while the program is not running.
  Program* program();
  // Returns a unique id of the host's current boot.
  std::string BootId() const;

 private:
  void CountRestart();

  Process* process_ = nullptr;
  Process* second_ = nullptr;  // the latest
  int boots_ = 1;
  bool stays_off_ = false;
  bool other_flags_ = false;
  wire::Versions protocol_;
  wire::Versions last_protocol_;  // of the latest start
  uint64_t seen_turns_ = 0;
  std::optional<io::Duration> restart_after_;
};

class MasterNode final : public Node {
 public:
  MasterNode(World& world, Network& network, Ensemble& ensemble,
             std::string name, std::string ip, master::MasterOptions options);

  // The master's advertised address.
  const io::Endpoint& address() const { return options_.advertise; }
  // The value of --quorum.
  int quorum() const { return options_.quorum; }
  // Whether the flags of the latest start select ZooKeeper election.
  bool zookeeper_elects() const { return zookeeper_elects_; }
  // If set, called at each start for the observer of the log on the master's
  // current disk.
  std::function<log::LogObserver*()> observe_log;
  // Takes effect at the next start.
  void ChangeFlags(const std::function<void(master::MasterOptions&)>& change);
  // Starts a second master on the same work_dir at another port, as an operator
  // might by mistake.
  Process& StartSecond();

  // Returns null while the master is not running.
  master::Master* role();
  // Whether the master believes that it may act as leader.
  bool leads();
  uint64_t epoch();

 private:
  ProgramFactory MakeFactory() override;
  master::MasterOptions NextOptions() const;

  master::MasterOptions options_;
  bool zookeeper_elects_ = false;
  std::optional<int> last_quorum_;  // That of the latest start.
};

class AgentNode final : public Node {
 public:
  AgentNode(World& world, Network& network, Ensemble& ensemble,
            std::string name, std::string ip, agent::AgentOptions options);

  // The agent's advertised address.
  const io::Endpoint& address() const { return options_.advertise; }
  // Takes effect at the next start.
  void ChangeFlags(const std::function<void(agent::AgentOptions&)>& change);
  // See MasterNode::StartSecond.
  Process& StartSecond();

  // Returns null while the agent is not running.
  agent::Agent* role();
  // Applies to executors that start from now on.
  ExecutorFaults executor_faults;

  // Returns the id of the latest registration of any incarnation, or "".
  const std::string& id();

 private:
  ProgramFactory MakeFactory() override;

  agent::AgentOptions options_;
  std::string id_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NODES_NODE_H_
