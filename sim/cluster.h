// A whole cluster in one simulated world: ZooKeeper, masters, agents and
// frameworks, each on a machine of its own, and the checkers that watch them.
//
//   Cluster c(world, {.masters = 3, .quorum = 2, .agents = 2});
//   MasterNode& old = c.AwaitLeader(60s);
//   c.Cut({old}, c.Others(old));
//   MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
//   c.Heal();
//   c.AwaitRegistered(next, 60s);
//
// An Await method fails the run if its condition is not met in time. After a
// failure virtual time stops and later calls do nothing, so a scenario need not
// check each result.

#ifndef QUORATE_SIM_CLUSTER_H_
#define QUORATE_SIM_CLUSTER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/checkers/cluster/registry_linearizability.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/cluster/cluster_checks.h"
#include "sim/cluster/log/log_disks.h"
#include "sim/cluster/nodes/node.h"
#include "sim/cluster/workloads/console.h"
#include "sim/cluster/workloads/framework.h"
#include "sim/world/coordination.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

struct ClusterOptions {
  int masters = 3;
  // The number of masters that AddMaster may add later. Agents and frameworks
  // that use a list of masters know their addresses from the start.
  int spares = 0;
  int quorum = 2;
  int agents = 2;
  int zookeepers = 3;
  // Whether the masters elect a leader without ZooKeeper.
  bool builtin_election = false;
  // Whether a master that loses leadership becomes a standby instead of
  // exiting.
  bool standby = false;
  int frameworks = 1;
  FrameworkOptions framework;  // For every framework.
  // Roles that are assigned to the frameworks in turn, overriding
  // `framework.role`.
  std::vector<std::string> roles;
  NetworkOptions network;
  // Whether agent i has the address of master i, and Add gives out the masters'
  // addresses in turn. Nodes with one address share their links. Whoever sets
  // this must also turn them off and suspend them together.
  bool shared_addresses = false;
  // Whether all addresses begin with 127 instead of 10.
  bool loopback = false;
  // If false, each program waits for Node::Restart, also on an added node, so
  // that its flags can be changed before its first start.
  bool starts_programs = true;
};

class Cluster {
 public:
  // Hosts on one side of a cut.
  using Side = std::vector<std::reference_wrapper<const Host>>;

  // Starts all nodes. `world` outlives the cluster.
  Cluster(World& world, ClusterOptions options);
  ~Cluster();

  const std::vector<MasterNode*>& masters() const { return master_list_; }
  const std::vector<AgentNode*>& agents() const { return agent_list_; }
  const std::vector<Host*>& zookeepers() const { return ensemble_.servers(); }
  // Addresses for scenarios that switch between ZooKeeper and built-in
  // election.
  election::ZooKeeperUrl zookeeper_url() const;
  std::vector<io::Endpoint> master_endpoints() const;
  // The first framework.
  FrameworkNode& framework() { return *framework_list_.front(); }
  const std::vector<FrameworkNode*>& frameworks() const {
    return framework_list_;
  }
  FrameworkNode& AnyFramework(io::Random& random) {
    return *framework_list_[random.Below(framework_list_.size())];
  }
  Network& network() { return network_; }
  Ensemble& zookeeper() { return ensemble_; }
  // The znode under which the masters campaign.
  std::string zookeeper_path() const { return zookeeper_url().path; }
  Console& console() { return console_; }
  ClusterChecks& checks() { return checks_; }
  // The masters' log disks, in the order of masters().
  LogDisks& master_disks() { return master_disks_; }

  // Starts a spare master with that --quorum on an empty disk. It follows the
  // log without a vote. The other masters learn its address from it, and list
  // it in --masters after their next restart.
  MasterNode& AddMaster(int quorum);
  // Adds a node of any kind on a new host and starts its program. From then on
  // it takes part in Others, Supervise, EndDisturbances, AwaitSettled and extra
  // faults like every other node; see the hooks of Node. `Kind` derives from
  // Node, and its constructor takes Node's parameters followed by `arguments`:
  //
  //   auto& node = cluster.Add<MyNode>("mine0", cluster.master_location());
  template <typename Kind, typename... Arguments>
  Kind& Add(std::string name, Arguments&&... arguments) {
    auto node = std::make_unique<Kind>(world_, network_, ensemble_,
                                       std::move(name), UpcomingIp(0),
                                       std::forward<Arguments>(arguments)...);
    Kind& added = *node;
    Adopt(std::move(node));
    return added;
  }
  // The address that Add will give to the next node (0), the one after it (1),
  // and so on, for nodes that are configured with each other's addresses.
  std::string UpcomingIp(int index) const;
  // The nodes that Add has made, in order.
  const std::vector<Node*>& added_nodes() const { return added_list_; }
  // The --master of an agent or a framework.
  election::MasterLocation master_location() const {
    return LocationOf(options_.masters + options_.spares);
  }

  // Whether the log must keep its promises even if that master's disk forgets
  // everything.
  bool MayForget(int master) const;

  // The leading master, or null. If deposed masters still believe that they
  // lead, the one with the newest epoch.
  MasterNode* Leader();
  // The masters that vote, by the newest membership that the log has chosen.
  std::vector<MasterNode*> Members() const;
  // Whether every agent is registered with `master` and knows it.
  bool Registered(MasterNode& master);
  // The agent whose latest registration had that id, or null.
  AgentNode* AgentWithId(const std::string& id);
  std::vector<std::string> AgentIds();

  // These return an arbitrary master if the run has failed.
  MasterNode& AwaitLeader(io::Duration at_most);
  MasterNode& AwaitLeaderOtherThan(const MasterNode& old, io::Duration at_most);
  void AwaitRegistered(MasterNode& master, io::Duration at_most);
  // Waits until all agents are registered with the current leader.
  void AwaitRegistered(io::Duration at_most);
  void AwaitExit(const Node& node, int code, io::Duration at_most);
  // Waits until any framework has received that state for the task.
  void AwaitTask(const std::string& task_id, const std::string& state,
                 io::Duration at_most);

  // The bounds for recovery after the last fault has healed.
  //
  // Until a master leads: a ZooKeeper session expires (10 s) and a new one
  // starts, the process restarts, and the log (10 s) and the registry (20 s)
  // recover.
  static constexpr io::Duration kLeaderBound = std::chrono::seconds(60);
  // Until all agents are registered: five missed pings (75 s), or 30 s for a
  // broken link, plus a registration back-off of at most a minute.
  static constexpr io::Duration kAgentsBound = std::chrono::seconds(180);
  // Until each framework has run a task: five missed heartbeats (75 s) and the
  // back-off, twice, because a link may break only after healing.
  static constexpr io::Duration kLaunchBound = std::chrono::seconds(240);
  // Until the cluster has settled: the longest interval at which a status
  // update is retried is 10 minutes.
  static constexpr io::Duration kSettleBound = std::chrono::minutes(11);

  // Waits for a leader and its agents, then runs a task for each framework.
  void AwaitService();
  // Waits until frameworks know the true state of their tasks, masters and
  // agents agree, and no status update is pending. Tasks may run, but none may
  // be launched meanwhile.
  void AwaitSettled();

  // Blocks all traffic between the two sides, in both directions.
  void Cut(const Side& side, const Side& other);
  // Blocks the traffic from `from` to `to`.
  void CutOneWay(const Side& from, const Side& to);
  void Heal() { network_.ClearAllFaults(); }
  // All hosts but these.
  Side Others(const Side& side) const;
  Side Others(const Host& host) const { return Others(Side{host}); }

  // From now on, restarts every program a second after it ends, and boots its
  // host if that has lost power. See Node::PowerOff.
  void Supervise();
  // Heals all links, and powers on, wakes and restarts every node.
  void EndDisturbances();
  // Declares that a master is absent for that long, so other masters may exit
  // with a registry timeout.
  void MissMasterFor(io::Duration time);

 private:
  std::vector<Host*> MakeZooKeepers(int count);
  // Returns the --master of a program that knows the first `masters` masters.
  election::MasterLocation LocationOf(int masters) const;
  void MakeMaster(int quorum);
  void AddAgents();
  void AddFrameworks();
  void Adopt(std::unique_ptr<Node> node);
  void Begin(Node& node);
  // Counts operator mistakes, which take effect if the log advances meanwhile.
  void CountMistakes();
  // Calls `what` for the failure message only if the time runs out.
  void Await(const std::function<bool()>& condition, io::Duration at_most,
             const std::function<std::string()>& what);
  void Await(const std::function<bool()>& condition, io::Duration at_most,
             const std::string& what) {
    Await(condition, at_most, [&what] { return what; });
  }
  void AwaitLaunch(FrameworkNode& framework);
  void OnEnded(Node& node, const Process::Ended& ended);
  bool TermExplains(const Node& node, const Process::Ended& ended) const;
  bool DiskExplains(const Node& node, const Process::Ended& ended) const;
  bool SecondExplains(const Node& node, const Process::Ended& ended) const;
  bool SquatterExplains(const Node& node, const Process::Ended& ended) const;
  bool MasterWasDown(const Node& but) const;
  // See World::demand_recovery.
  void Recover();
  std::string StatusReport();
  std::vector<Host*> AllHosts() const;
  std::vector<Node*> AllNodes() const;

  World& world_;
  ClusterOptions options_;
  Network network_;
  LogAgreement log_agreement_;
  LogDisks master_disks_;
  RegistryLinearizability registry_linearizability_;
  ClusterChecks checks_;
  std::vector<std::unique_ptr<Host>> zookeepers_;
  Ensemble ensemble_;
  Console console_;
  std::vector<std::unique_ptr<Node>> nodes_;  // Includes the frameworks.
  std::vector<MasterNode*> master_list_;
  // For each master, the process that CountMistakes last examined.
  std::vector<const Process*> looked_at_;
  std::vector<AgentNode*> agent_list_;
  std::vector<FrameworkNode*> framework_list_;
  std::vector<Node*> added_list_;
  // The agent that Registered last found missing, or null.
  AgentNode* missing_ = nullptr;
  int probes_ = 0;
  std::optional<io::Instant> master_missed_until_;
  World::DiagnosticsHandle diagnostics_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_H_
