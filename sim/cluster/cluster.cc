#include "sim/cluster.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/state/model.h"
#include "core/master/agents/agents.h"
#include "core/master/state/cluster.h"
#include "sim/cluster/workloads/squatter.h"
#include "sim/log_cluster.h"

namespace quorate::sim {
namespace {

constexpr io::Duration kSupervisorDelay = std::chrono::seconds(1);
// The default --registry_fetch_timeout, and what passes before it begins.
constexpr io::Duration kLongestRegistryWait = std::chrono::seconds(90);
// An agent that is paused while it recovers must not take that for the end of
// its executors.
constexpr io::Duration kExecutorTimeout = std::chrono::minutes(1);
// Short enough for a run to reach it.
constexpr io::Duration kRecoveryTimeout = std::chrono::minutes(15);
// With half of the disk free, sandboxes are removed within half a minute.
constexpr io::Duration kSandboxDelay = std::chrono::minutes(1);
constexpr io::Duration kDiskWatchInterval = std::chrono::seconds(10);
constexpr int kAddedNodesNet = 20;
constexpr char kAgentResources[] =
    "cpus:4;mem:4096;disk:4096;ports:[31000-32000]";

std::string Ip(const ClusterOptions& options, int net, int i) {
  return absl::StrCat(options.loopback ? "127." : "10.", i / 256, ".", net, ".",
                      i % 256);
}

std::vector<io::Endpoint> EndpointsOfMasters(const ClusterOptions& options,
                                             int count) {
  std::vector<io::Endpoint> endpoints;
  for (int i = 0; i < count; ++i) {
    endpoints.push_back({Ip(options, 2, i + 1), kMasterPort});
  }
  return endpoints;
}

// So slow or full, and so lately, that a write of the registry may have waited
// for it since.
bool AnyDiskHeldUp(World& world, const std::vector<MasterNode*>& masters) {
  const std::optional<io::Duration> since =
      world.elapsed() - kLongestRegistryWait;
  return std::any_of(masters.begin(), masters.end(), [&](MasterNode* master) {
    return since < master->files().last_full() ||
           since < master->LastSlowCall();
  });
}

}  // namespace

Cluster::Cluster(World& world, ClusterOptions options)
    : world_(world),
      options_(std::move(options)),
      network_(world, options_.network),
      log_agreement_(world),
      master_disks_(world, log_agreement_),
      registry_linearizability_(world),
      checks_(world, log_agreement_, master_disks_.steady_leader()),
      ensemble_(world, MakeZooKeepers(options_.zookeepers)),
      console_(world, network_, [this] { return Leader(); }) {
  log_agreement_.appends_differ = false;
  log_agreement_.on_entry = [this](uint64_t position,
                                   const log::EntryProto& entry) {
    registry_linearizability_.Entry(position, entry);
    CountMistakes();
  };
  registry_linearizability_.on_framework_ended = [this](const auto& id) {
    checks_.FrameworkEnded(id);
  };
  console_.on_gone = [this](const auto& id) { checks_.MarkedGone(id); };
  console_.on_torn_down = [this](const auto& id) { checks_.TornDown(id); };
  // Network::Find returns the first node with an address, which is the agent.
  if (options_.shared_addresses) AddAgents();
  for (int i = 0; i < options_.masters; ++i) MakeMaster(options_.quorum);
  if (!options_.shared_addresses) AddAgents();
  AddFrameworks();
  for (const auto& node : nodes_) Begin(*node);
  world_.AfterEachEvent([this] { checks_.AfterEvent(); });
  diagnostics_ = world_.AddDiagnostics([this] { return StatusReport(); });
  world_.demand_recovery = [this] { Recover(); };
}

election::ZooKeeperUrl Cluster::zookeeper_url() const {
  election::ZooKeeperUrl url;
  url.path = "/mesos";
  for (const Host* server : ensemble_.servers()) {
    url.servers.push_back(absl::StrCat(server->ip(), ":2181"));
  }
  return url;
}

std::vector<io::Endpoint> Cluster::master_endpoints() const {
  return EndpointsOfMasters(options_, static_cast<int>(master_list_.size()));
}

void Cluster::Begin(Node& node) {
  node.on_ended = [this](Node& ending, const Process::Ended& ended) {
    OnEnded(ending, ended);
  };
  if (options_.starts_programs) node.Restart();
}

std::string Cluster::UpcomingIp(int index) const {
  const int number = static_cast<int>(added_list_.size()) + index;
  return options_.shared_addresses
             ? Ip(options_, 2, number % options_.masters + 1)
             : Ip(options_, kAddedNodesNet, number + 1);
}

void Cluster::Adopt(std::unique_ptr<Node> node) {
  added_list_.push_back(node.get());
  nodes_.push_back(std::move(node));
  checks_.WatchAdded(*added_list_.back());
  Begin(*added_list_.back());
}

election::MasterLocation Cluster::LocationOf(int masters) const {
  election::MasterLocation location;
  if (options_.builtin_election) {
    location.masters = EndpointsOfMasters(options_, masters);
  } else {
    location.zookeeper = zookeeper_url();
  }
  return location;
}

void Cluster::MakeMaster(int quorum) {
  const int i = static_cast<int>(master_list_.size());
  const std::string name = absl::StrCat("master", i);
  const election::MasterLocation location = LocationOf(options_.masters);
  master::MasterOptions flags;
  flags.zk = location.zookeeper;
  flags.masters = location.masters;
  if (options_.standby) {
    flags.on_lost_leadership = master::LostLeadership::kStandby;
  }
  flags.quorum = quorum;
  flags.v0.enabled = options_.framework.v0.scheduler;
  flags.registry_observer = registry_linearizability_.Observe(name);
  const log::LogOptions log = LogClusterOptions::SmallLog();
  flags.log_segment_bytes = log.segment_bytes;
  flags.log_reserve_bytes = log.reserve_bytes;
  auto* master = new MasterNode(world_, network_, ensemble_, name,
                                Ip(options_, 2, i + 1), std::move(flags));
  nodes_.emplace_back(master);
  master_list_.push_back(master);
  looked_at_.push_back(nullptr);
  master_disks_.Add(*master);
  master->observe_log = [this, i] { return master_disks_.Observe(i); };
  checks_.Watch(*master);
}

MasterNode& Cluster::AddMaster(int quorum) {
  CHECK_GT(options_.spares, 0);
  --options_.spares;
  ++options_.masters;
  if (options_.builtin_election) {
    for (MasterNode* master : master_list_) {
      master->ChangeFlags([this](master::MasterOptions& flags) {
        flags.masters = LocationOf(options_.masters).masters;
      });
    }
  }
  MakeMaster(quorum);
  Begin(*master_list_.back());
  return *master_list_.back();
}

bool Cluster::MayForget(int master) const {
  std::vector<KnownReplica> replicas;
  for (int i = 0; i < options_.masters; ++i) {
    replicas.push_back(master_disks_.Known(i));
  }
  return sim::MayForget(log_agreement_, replicas, static_cast<size_t>(master),
                        0);
}

void Cluster::CountMistakes() {
  for (int i = 0; i < options_.masters; ++i) {
    MasterNode& master = *master_list_[i];
    const bool follows =
        log_agreement_.LeaderLearned(master_disks_.NameOf(i)) !=
        LogAgreement::BallotKey();
    if (!master.running() || !follows) continue;
    if (std::exchange(looked_at_[i], master.process()) != master.process()) {
      master_disks_.CountMistakes(i, master.quorum());
    }
  }
}

void Cluster::AddAgents() {
  for (int i = 0; i < options_.agents; ++i) {
    const std::string name = absl::StrCat("agent", i);
    agent::AgentOptions flags;
    flags.master = master_location();
    flags.resources = kAgentResources;
    flags.v0.enabled = options_.framework.v0.executor;
    flags.executor_reregistration_timeout = kExecutorTimeout;
    flags.recovery_timeout = kRecoveryTimeout;
    flags.gc_delay = kSandboxDelay;
    flags.disk_watch_interval = kDiskWatchInterval;
    flags.update_observer = checks_.update_delivery().Observe(name);
    const int net = options_.shared_addresses && i < options_.masters ? 2 : 3;
    agent_list_.push_back(new AgentNode(world_, network_, ensemble_, name,
                                        Ip(options_, net, i + 1),
                                        std::move(flags)));
    nodes_.emplace_back(agent_list_.back());
    checks_.Watch(*agent_list_.back());
  }
}

void Cluster::AddFrameworks() {
  for (int i = 0; i < options_.frameworks; ++i) {
    const std::string name =
        i == 0 ? std::string("framework") : absl::StrCat("framework", i);
    FrameworkOptions own = options_.framework;
    if (!options_.roles.empty()) {
      own.role = options_.roles[i % options_.roles.size()];
    }
    framework_list_.push_back(new FrameworkNode(
        world_, network_, ensemble_, name, Ip(options_, 4, i + 1),
        master_location(), std::move(own), checks_.task_truth()));
    nodes_.emplace_back(framework_list_.back());
    checks_.Watch(*framework_list_.back());
  }
}

Cluster::~Cluster() {
  world_.demand_recovery = nullptr;
  world_.EndScenario();
}

std::vector<Host*> Cluster::MakeZooKeepers(int count) {
  std::vector<Host*> servers;
  for (int i = 0; i < count; ++i) {
    zookeepers_.push_back(std::make_unique<Host>(world_, network_,
                                                 absl::StrCat("zookeeper", i),
                                                 Ip(options_, 1, i + 1)));
    servers.push_back(zookeepers_.back().get());
  }
  return servers;
}

void Cluster::MissMasterFor(io::Duration time) {
  master_missed_until_ = std::max(master_missed_until_, {world_.now() + time});
}

// Another than this one, so lately that it may have been waited for since.
bool Cluster::MasterWasDown(const Node& but) const {
  if (master_missed_until_ &&
      world_.now() - *master_missed_until_ < kLongestRegistryWait) {
    return true;
  }
  return std::any_of(
      master_list_.begin(), master_list_.end(),
      [&](MasterNode* master) { return master != &but && !master->running(); });
}

void Cluster::OnEnded(Node& node, const Process::Ended& ended) {
  const bool is_master = dynamic_cast<MasterNode*>(&node) != nullptr;
  // Only a scenario makes a program exit with code 0.
  const bool intended = ended.killed || ended.code == io::kExitOk;
  const char* reason = nullptr;
  if (DiskExplains(node, ended)) {
    reason = "its disk failed or was full";
  } else if (SquatterExplains(node, ended)) {
    reason = "its port was taken";
  } else if (SecondExplains(node, ended)) {
    reason = "a second process had its directory";
  } else if (is_master && TermExplains(node, ended)) {
    reason = ended.code == io::kExitLostLeadership
                 ? "it lost leadership after a fault"
                 : "the registry was out of reach";
  } else if (node.MayExit(ended)) {
    reason = "its node allows that exit";
  }
  if (is_master) {
    MissMasterFor(io::Duration::zero());
    checks_.Ended(node, ended);
  }
  if (intended) return;
  // The operator asked for this exit.
  auto* agent = dynamic_cast<AgentNode*>(&node);
  if (agent != nullptr && checks_.IsGone(*agent) &&
      absl::StrContains(ended.message, master::kMarkedGone)) {
    reason = "an operator had marked it gone";
  }
  if (reason != nullptr) {
    return world_.Tolerate(absl::StrCat("a program exited: ", reason));
  }
  world_.Fail(absl::StrCat(node.name(), " exits with ", ended.code, ": ",
                           ended.message));
}

// A program may exit by itself only for these reasons. A master exits when it
// loses leadership, which needs a fault (SteadyLeader checks which and when).
// It also exits after --registry_fetch_timeout or --registry_store_timeout if
// the other masters were unreachable, down or waiting for a disk. A master that
// was paused for long resumes after these timeouts have expired.
bool Cluster::TermExplains(const Node& node,
                           const Process::Ended& ended) const {
  if (ended.code == io::kExitLostLeadership) {
    // The operator that removed the master has not received the answer yet.
    return world_.faults().total() > 0 ||
           absl::StrContains(ended.message,
                             "was removed from the log's members");
  }
  const std::optional<io::Instant> stall = network_.LastStall(node.ip());
  const bool was_cut_off =
      stall && world_.now() - *stall < kLongestRegistryWait;
  // AnyDiskHeldUp sees only the calls of processes that still run.
  const FaultCounts& faults = world_.faults_of(node.name());
  const bool was_stopped =
      faults.of(Fault::kZombie) + faults.of(Fault::kDiskStall) > 0 &&
      world_.now() - node.last_trouble() < kLongestRegistryWait;
  return absl::StrContains(ended.message, " the registry:") &&
         (was_cut_off || was_stopped || MasterWasDown(node) ||
          AnyDiskHeldUp(world_, master_list_));
}

// Its own disk failed, or was full: a log waits for space, an agent does not.
bool Cluster::DiskExplains(const Node& node,
                           const Process::Ended& ended) const {
  if (ended.code != io::kExitDiskFailure) return false;
  const FaultCounts& faults = world_.faults_of(node.name());
  const bool failed = faults.of(Fault::kReadFailed) > 0 ||
                      faults.of(Fault::kWriteFailed) > 0 ||
                      faults.of(Fault::kSyncFailed) > 0;
  const bool is_agent = dynamic_cast<const AgentNode*>(&node) != nullptr;
  return (failed && absl::StrContains(ended.message, "input/output error")) ||
         (is_agent && faults.of(Fault::kDiskFull) > 0 &&
          absl::StrContains(ended.message, "no space left"));
}

// It waited for its disk when the other one was started.
bool Cluster::SecondExplains(const Node& node,
                             const Process::Ended& ended) const {
  return node.second_runs() &&
         absl::StrContains(ended.message, "another process uses");
}

bool Cluster::SquatterExplains(const Node& node,
                               const Process::Ended& ended) const {
  return IsSquatted(node) && absl::StrContains(ended.message, " is in use");
}

// -----------------------------------------------------------------------------

MasterNode* Cluster::Leader() {
  MasterNode* leader = nullptr;
  for (MasterNode* master : master_list_) {
    if (!master->leads()) continue;
    if (leader == nullptr || master->epoch() > leader->epoch()) leader = master;
  }
  return leader;
}

std::vector<MasterNode*> Cluster::Members() const {
  std::vector<MasterNode*> members;
  for (int i = 0; i < options_.masters; ++i) {
    if (master_disks_.Votes(i)) members.push_back(master_list_[i]);
  }
  return members;
}

bool Cluster::Registered(MasterNode& master) {
  if (!master.leads()) return false;
  const master::Cluster& cluster = master.role()->cluster();
  const auto missing = [&](AgentNode* agent) {
    if (agent->role() == nullptr) return true;
    const master::Agent* known = cluster.FindAgent(agent->id());
    return known == nullptr || !known->connected() ||
           !agent->role()->registered();
  };
  // This runs after each event, and the missing agent is usually still missing.
  if (missing_ != nullptr && missing(missing_)) return false;
  const auto one =
      std::find_if(agent_list_.begin(), agent_list_.end(), missing);
  missing_ = one == agent_list_.end() ? nullptr : *one;
  return missing_ == nullptr;
}

AgentNode* Cluster::AgentWithId(const std::string& id) {
  for (AgentNode* agent : agent_list_) {
    if (agent->id() == id) return agent;
  }
  return nullptr;
}

std::vector<std::string> Cluster::AgentIds() {
  std::vector<std::string> ids;
  for (AgentNode* agent : agent_list_) ids.push_back(agent->id());
  return ids;
}

void Cluster::Await(const std::function<bool()>& condition,
                    io::Duration at_most,
                    const std::function<std::string()>& what) {
  if (world_.RunUntil(condition, at_most)) return;
  world_.FailStuck(absl::StrCat(
      "not within ",
      std::chrono::duration_cast<std::chrono::seconds>(at_most).count(),
      " s: ", what()));
}

MasterNode& Cluster::AwaitLeader(io::Duration at_most) {
  Await([this] { return Leader() != nullptr; }, at_most, "a master leads");
  MasterNode* leader = Leader();
  return leader == nullptr ? *master_list_.front() : *leader;
}

MasterNode& Cluster::AwaitLeaderOtherThan(const MasterNode& old,
                                          io::Duration at_most) {
  Await([&] { return Leader() != nullptr && Leader() != &old; }, at_most,
        absl::StrCat("another master than ", old.name(), " leads"));
  MasterNode* leader = Leader();
  return leader == nullptr ? *master_list_.front() : *leader;
}

void Cluster::AwaitRegistered(MasterNode& master, io::Duration at_most) {
  Await([&] { return Registered(master); }, at_most,
        absl::StrCat("all agents are registered with ", master.name()));
}

void Cluster::AwaitRegistered(io::Duration at_most) {
  Await([this] { return Leader() != nullptr && Registered(*Leader()); },
        at_most, "all agents are registered with a leading master");
}

void Cluster::AwaitExit(const Node& node, int code, io::Duration at_most) {
  Await([&] { return node.Exited(code); }, at_most,
        absl::StrCat(node.name(), " exits with code ", code));
}

void Cluster::AwaitTask(const std::string& task_id, const std::string& state,
                        io::Duration at_most) {
  const auto reached = [&] {
    return std::any_of(framework_list_.begin(), framework_list_.end(),
                       [&](const FrameworkNode* framework) {
                         return framework->Reached(task_id, state);
                       });
  };
  Await(reached, at_most, absl::StrCat(task_id, " is ", state));
}

void Cluster::AwaitService() {
  AwaitLeader(kLeaderBound);
  AwaitRegistered(kAgentsBound);
  for (FrameworkNode* framework : framework_list_) AwaitLaunch(*framework);
}

// A link that was half open breaks now, perhaps, and a task with it; or the
// agent's disk was restored just before, and it is another one since.
void Cluster::AwaitLaunch(FrameworkNode& framework) {
  std::string probe;
  const auto done = [&] {
    const bool over = probe.empty() || framework.Ended(probe) ||
                      framework.Reached(probe, "TASK_UNREACHABLE");
    if (!over) return false;
    if (framework.Reached(probe, "TASK_FINISHED")) return true;
    if (!probe.empty()) world_.Tolerate("a task was lost just after healing");
    probe = absl::StrCat("probe", probes_++, "-", framework.name());
    framework.Launch(probe, "sleep 1");
    return false;
  };
  Await(done, kLaunchBound,
        [&] { return absl::StrCat(framework.name(), " runs ", probe); });
}

void Cluster::AwaitSettled() {
  std::string unsettled;
  io::Instant next_look;
  // Costs too much after each event.
  const auto settled = [&] {
    if (world_.now() < next_look) return false;
    next_look = world_.now() + std::chrono::seconds(1);
    MasterNode* leader = Leader();
    unsettled =
        leader == nullptr ? "no master leads" : checks_.Unsettled(*leader);
    return unsettled.empty();
  };
  Await(settled, kSettleBound,
        [&] { return absl::StrCat("the cluster settles: ", unsettled); });
}

// -----------------------------------------------------------------------------

std::vector<Host*> Cluster::AllHosts() const {
  std::vector<Host*> hosts = ensemble_.servers();
  for (const auto& node : nodes_) hosts.push_back(node.get());
  return hosts;
}

void Cluster::CutOneWay(const Side& from, const Side& to) {
  for (const Host& source : from) {
    for (const Host& target : to) network_.Cut(source.ip(), target.ip());
  }
}

void Cluster::Cut(const Side& side, const Side& other) {
  CutOneWay(side, other);
  CutOneWay(other, side);
}

Cluster::Side Cluster::Others(const Side& side) const {
  Side others;
  for (const Host* host : AllHosts()) {
    const bool within =
        std::any_of(side.begin(), side.end(),
                    [&](const Host& one) { return &one == host; });
    if (!within) others.push_back(*host);
  }
  return others;
}

void Cluster::Supervise() {
  for (const auto& node : nodes_) node->Supervise(kSupervisorDelay);
}

void Cluster::EndDisturbances() {
  Heal();
  network_.ClearLinks();
  for (FrameworkNode* framework : framework_list_) framework->Misbehave({});
  for (Host* server : ensemble_.servers()) server->Boot();
  for (const auto& node : nodes_) {
    node->Wake();
    node->DieAtDiskCall(0, false);
    node->SetSlowLoop({});
    node->Resume();
    node->Restart();
  }
}

// -----------------------------------------------------------------------------

// Disks, clocks, what ZooKeeper holds, and a release that does not understand
// the others, are what EndDisturbances leaves.
void Cluster::Recover() {
  ensemble_.Restrict(zookeeper_path(), "");
  ensemble_.faults = {};
  for (const auto& node : nodes_) {
    node->files().EndFaults();
    node->SetDiskStall({});
    node->clock().Correct();
    if (node->protocol() == wire::Versions()) continue;
    node->SetProtocol({});
    node->Kill();
  }
  Supervise();
  EndDisturbances();
  AwaitRegistered(kLeaderBound + kAgentsBound);
  if (world_.failure()) return;
  // With quotas nothing may be left for some frameworks.
  if (Leader()->role()->registry().quotas().empty()) return AwaitService();
  world_.Tolerate("launches after recovery were not checked: quotas are set");
}

// Returns each node's status, for the report of a stuck run.
std::string Cluster::StatusReport() {
  std::string said = log_agreement_.DescribeMembers();
  for (MasterNode* node : master_list_) {
    absl::StrAppend(&said, node->name(), ": ");
    if (const master::Master* master = node->role(); master == nullptr) {
      absl::StrAppend(&said, "does not run");
    } else {
      absl::StrAppend(&said, master->leads() ? "leads" : "follows", ", epoch ",
                      master->epoch(), ", ", master->cluster().agents().size(),
                      " agents, ", master->cluster().frameworks().size(),
                      " frameworks, ", master->cluster().offers().size(),
                      " offers", node->paused() ? ", paused" : "");
    }
    absl::StrAppend(&said, "\n");
  }
  for (AgentNode* node : agent_list_) {
    absl::StrAppend(&said, node->name(), ": ");
    if (const agent::Agent* agent = node->role(); agent == nullptr) {
      absl::StrAppend(&said, "does not run");
    } else {
      absl::StrAppend(&said, agent->registered() ? "registered" : "alone",
                      " as ", agent->id(), ", epoch ", agent->epoch(), ", ",
                      agent->workload().frameworks().size(),
                      " frameworks on it", node->paused() ? ", paused" : "");
    }
    absl::StrAppend(&said, "\n");
  }
  for (FrameworkNode* node : framework_list_) {
    absl::StrAppend(&said, node->name(), ": ",
                    !node->running()     ? "does not run"
                    : node->subscribed() ? "subscribed"
                                         : "not subscribed",
                    " as ", node->id(), ", ", node->Waiting(),
                    " tasks wait for an offer\n");
  }
  for (Node* node : added_list_) {
    absl::StrAppend(&said, node->name(), ": ",
                    node->running() ? node->Describe() : "does not run", "\n");
  }
  return said;
}

}  // namespace quorate::sim
