#include "sim/swarms/cluster_swarm.h"

#include <algorithm>
#include <csignal>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/log.pb.h"
#include "sim/cluster.h"
#include "sim/cluster/agent_disks.h"
#include "sim/cluster/service_framework.h"
#include "sim/log_cluster.h"
#include "sim/swarms/fault_injector.h"
#include "sim/swarms/leader_checks.h"
#include "sim/swarms/member_faults.h"
#include "sim/swarms/protocol_probes.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""min;

// The roles that frameworks get in turn when there are weights and quotas.
constexpr const char* kRoles[] = {"eng", "ops", "eng/ci"};

// Allows for the agents' longest back-off.
constexpr io::Duration kFirstRegistration = 120s;

int MastersOf(const Plan& plan) {
  return 2 * static_cast<int>(plan.at("quorum")) - 1;
}

ClusterOptions OptionsOf(const Plan& plan) {
  ClusterOptions options;
  options.masters = MastersOf(plan);
  options.spares = static_cast<int>(plan.at("spares"));
  options.quorum = static_cast<int>(plan.at("quorum"));
  options.agents = static_cast<int>(plan.at("agents"));
  options.zookeepers = static_cast<int>(plan.at("zookeepers"));
  options.frameworks = static_cast<int>(plan.at("frameworks"));
  options.builtin_election = plan.at("builtin-election") != 0;
  options.standby = plan.at("standby") != 0;
  options.framework = FrameworkOptionsOf(plan);
  // The default role has no quota.
  if (plan.at("role-settings") != 0) {
    options.roles.assign(std::begin(kRoles), std::end(kRoles));
  }
  return options;
}

// Its disk may be changed then; also that of a machine which was asleep.
void CutPower(Host& host) {
  if (host.up() || host.asleep()) host.LosePower();
}

class ClusterSwarm {
 public:
  ClusterSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        cluster_(world, OptionsOf(plan)),
        injector_(world, cluster_.network(), plan),
        members_(injector_, MastersLog()) {}
  ~ClusterSwarm() { *working_ = false; }

  void Run() {
    SetFlags();
    cluster_.AwaitRegistered(kFirstRegistration);
    AddSpares();
    AddVictims();
    members_.AddDiskKinds(
        {"master-wipe", "master-rollback", "master-clone", "master-damage"});
    AddSecondProcess();
    AddZooKeeperKinds();
    AddZooKeeperDataKinds();
    AddContainerKinds();
    AddAgentDiskKinds();
    AddFrameworkKinds();
    AddWork();
    AddEnds();
    AddMemberWork();
    AddRoleSettings();
    AddServices();
    probes_.emplace(world_, cluster_, plan_);
    Misbehave();
    cluster_.network().SetOptions(FaultInjector::NetworkOf(plan_));
    injector_.Begin();
    world_.RunFor(std::chrono::milliseconds(plan_.at("fault-phase-ms")));
    const io::Duration absence = members_.BeginAbsence(plan_, MastersForget());
    if (members_.AnyWasAbsent()) cluster_.MissMasterFor(absence);
    injector_.AwaitAbsence();
    cluster_.network().SetOptions({});
    in_fault_phase_ = false;
    EndMisbehaviour();
    probes_->Stop();
    if (plan_.at("heal-core") != 0 &&
        (MembersChange() || !members_.DroppedFounder(MastersForget()))) {
      return HealCore();
    }
    HealAll();
  }

 private:
  MemberFaults::Log MastersLog();
  bool MastersForget() const {
    return plan_.at("master-wipe") + plan_.at("master-rollback") +
               plan_.at("master-clone") + plan_.at("master-damage") !=
           0;
  }
  // As in the log swarm, a run either changes members or loses disk data.
  bool MembersChange() const {
    return (plan_.at("change-members") != 0 || members_.may_be_replaced()) &&
           !MastersForget();
  }
  void SetFlags();
  void SetFlags(MasterNode& master, io::Random& random);
  void AddSpares();
  void AddVictims();
  template <typename NodeType>
  void AddServer(NodeType& node, const io::Endpoint& address);
  void AddVictim(Node& node);
  void AddSecondProcess();
  void AddZooKeeperKinds();
  void AddZooKeeperDataKinds();
  void AddContainerKinds();
  void AddAgentDiskKinds();
  void AddAgentDiskKind(
      const char* knob,
      std::function<void(AgentNode& agent, io::Random& random)> inject);
  void AddFrameworkKinds();
  void Misbehave();
  void EndMisbehaviour();
  void AddWork();
  void AddEnds();
  void AddMemberWork();
  std::vector<int> Quarantined(const log::LogStatusProto& seen);
  void BeginAnew(const log::LogStatusProto& seen);
  void CheckVotes();
  void AddRoleSettings();
  void AddServices();
  void Recurring(const char* knob, std::function<void(io::Random&)> event) {
    Recur(world_, plan_.at(knob), world_.NewRandom(absl::StrCat("work ", knob)),
          working_, [this, event = std::move(event)](io::Random& random) {
            if (!injector_.lull()) event(random);
          });
  }
  void HealAll();
  void KeepLeader();
  void HealCore();
  std::vector<size_t> CoreOfMasters(io::Random& random);
  void FailMinorityPermanently(io::Random& random);
  void AwaitAnyTask(absl::string_view prefix);

  World& world_;
  const Plan& plan_;
  Cluster cluster_;
  int tasks_ = 0;
  std::optional<Ensemble::Backup> backup_;
  // Backups of the agents' disks, by host name.
  std::map<std::string, FileSystem::NodePtr> disk_backups_;
  bool in_fault_phase_ = true;
  std::shared_ptr<bool> working_ = std::make_shared<bool>(true);
  std::optional<ServiceFramework> services_;
  std::optional<ProtocolProbes> probes_;
  FaultInjector injector_;
  MemberFaults members_;
};

namespace {

// Draws timeouts that are as hostile as the liveness bounds allow.
void DrawTimeouts(io::Random& random, master::MasterOptions& flags) {
  flags.agent_ping_timeout = random.Between(1s, 15s);
  flags.max_agent_ping_timeouts = 1 + static_cast<int>(random.Below(5));
  flags.allocation_interval = random.Between(10ms, 5s);
  flags.offer_timeout = random.Between(1s, 30s);
}

void DrawTimeouts(io::Random& random, agent::AgentOptions& flags) {
  flags.registration_backoff_factor = random.Between(1ms, 30s);
  flags.executor_registration_timeout = random.Between(2s, 60s);
  flags.executor_shutdown_grace_period = random.Between(100ms, 30s);
}

// Like DrawChange, but based on the status that an operator sees.
void ChangeAnyMembers(const log::LogStatusProto& seen, io::Random& random,
                      log::ChangeMembers* change) {
  std::vector<std::string> members;
  std::vector<std::string> others;
  for (const log::Member& member : seen.config().members()) {
    members.push_back(member.id());
  }
  for (const log::PeerStatus& peer : seen.peers()) {
    if (!peer.member()) others.push_back(peer.id());
  }
  const log::MemberChange drawn = DrawChange(members, others, random);
  for (const std::string& id : drawn.add) change->add_add(id);
  for (const std::string& id : drawn.remove) change->add_remove(id);
}

// Repairs a lost disk as an operator should: the replica that now answers at a
// member's address replaces that member.
void ReplaceLost(const log::LogStatusProto& seen, log::ChangeMembers* change) {
  for (const log::PeerStatus& lost : seen.peers()) {
    if (!lost.member() || lost.state() != "silent") continue;
    for (const log::PeerStatus& fresh : seen.peers()) {
      if (fresh.state() != "learner" || fresh.address() != lost.address()) {
        continue;
      }
      change->add_add(fresh.id());
      change->add_remove(lost.id());
      return;
    }
  }
}

// Nothing has happened yet: it begins once more.
template <typename NodeType, typename Change>
void BeginWith(NodeType& node, const Change& change) {
  node.process()->Terminate();
  node.ChangeFlags(change);
  node.Restart();
}

}  // namespace

MemberFaults::Log ClusterSwarm::MastersLog() {
  return {.founders = MastersOf(plan_),
          .disks = &cluster_.master_disks(),
          .stop = [this](int i) { CutPower(*cluster_.masters()[i]); },
          .may_restore = [this](int i) { return cluster_.MayForget(i); },
          .declare =
              [this](int i, int quorum) {
                MasterNode& master = *cluster_.masters()[i];
                master.ChangeFlags([quorum](master::MasterOptions& flags) {
                  flags.quorum = quorum;
                });
                master.Kill();
              }};
}

void ClusterSwarm::SetFlags() {
  const bool hostile = plan_.at("other-timeouts") != 0;
  const bool alike = plan_.at("agent-clone") != 0;
  auto random = world_.NewRandom("timeouts");
  for (MasterNode* master : cluster_.masters()) SetFlags(*master, *random);
  const bool processes = NeedsExecutorProcesses(plan_);
  for (AgentNode* agent : cluster_.agents()) {
    BeginWith(*agent, [&](auto& flags) {
      flags.long_journal_bytes = plan_.at("journal-kb") << 10;
      flags.executor_processes = processes && agent == cluster_.agents()[0];
      if (hostile) DrawTimeouts(*random, flags);
      if (alike) flags.hostname = "machine";  // As on cloned machines.
    });
  }
}

void ClusterSwarm::SetFlags(MasterNode& master, io::Random& random) {
  const bool hostile = plan_.at("other-timeouts") != 0;
  const bool forgetful = plan_.at("agent-clone") + plan_.at("agent-wipe") +
                             plan_.at("agent-rollback") !=
                         0;
  if (!hostile && !forgetful) return;
  BeginWith(master, [&](auto& flags) {
    if (hostile) DrawTimeouts(random, flags);
    // Most registered agent ids may belong to disks that no longer exist.
    if (forgetful) flags.recovery_agent_removal_limit = 100;
  });
}

// Masters without a vote, as long as no operator gives them one.
void ClusterSwarm::AddSpares() {
  auto random = world_.NewRandom("spares");
  for (uint64_t i = 0; i < plan_.at("spares"); ++i) {
    // A fresh master with --quorum=1 would form a log of its own.
    SetFlags(cluster_.AddMaster(std::max(2, members_.right_quorum())), *random);
    world_.RunFor(1s);
  }
}

// In the order that HealCore counts on.
void ClusterSwarm::AddVictims() {
  for (MasterNode* master : cluster_.masters()) {
    AddServer(*master, master->address());
  }
  for (Host* server : cluster_.zookeepers()) {
    injector_.Add({.host = server, .process = nullptr, .start = [server] {
                     server->Boot();
                   }});
  }
  for (AgentNode* agent : cluster_.agents()) {
    AddServer(*agent, agent->address());
  }
  for (FrameworkNode* framework : cluster_.frameworks()) AddVictim(*framework);
}

namespace {

// Draws the flags that an operator may change between two starts.
void DrawFlags(io::Random& random, master::MasterOptions& flags) {
  flags.allocation_interval = random.Between(100ms, 2s);
  flags.log_segment_bytes = (64 + random.Below(448)) << 10;
  flags.log_reserve_bytes = (8 + random.Below(24)) << 10;
}

void DrawFlags(io::Random& random, agent::AgentOptions& flags) {
  flags.registration_backoff_factor = random.Between(100ms, 3s);
  flags.executor_shutdown_grace_period = random.Between(1s, 10s);
  flags.executor_registration_timeout = random.Between(30s, 90s);
  flags.executor_processes = random.Below(4) == 0;
}

}  // namespace

template <typename NodeType>
void ClusterSwarm::AddServer(NodeType& node, const io::Endpoint& address) {
  injector_.Add({.host = &node,
                 .process = [&node] { return node.process(); },
                 .start = [&node] { node.Restart(); },
                 .other_flags =
                     [&node](io::Random& random) {
                       node.ChangeFlags([&random](auto& flags) {
                         DrawFlags(random, flags);
                       });
                     },
                 .set_protocol =
                     [&node](const wire::Versions& versions) {
                       node.SetProtocol(versions);
                     },
                 .address = address});
}

void ClusterSwarm::AddVictim(Node& node) {
  injector_.Add({.host = &node,
                 .process = [&node] { return node.process(); },
                 .start = [&node] { node.Restart(); }});
}

// An operator starts a program where one runs already.
void ClusterSwarm::AddSecondProcess() {
  const auto start = [this](auto& node, size_t victim) {
    const bool once = node.up() && node.running() && !node.second_runs();
    if (once && !injector_.Spared(victim)) node.StartSecond();
  };
  injector_.AddKind("second-process", [this, start](io::Random& random) {
    const size_t masters = cluster_.masters().size();
    const size_t i = random.Below(masters + cluster_.agents().size());
    if (i < masters) return start(*cluster_.masters()[i], i);
    start(*cluster_.agents()[i - masters], i + cluster_.zookeepers().size());
  });
}

void ClusterSwarm::AddZooKeeperKinds() {
  injector_.AddKind("session-move", [this](io::Random& random) {
    const size_t i = random.Below(cluster_.masters().size());
    if (injector_.Spared(i)) return;
    cluster_.zookeeper().BreakConnectionsOf(*cluster_.masters()[i]);
  });
  injector_.AddKind("session-expiry", [this](io::Random& random) {
    const size_t i = random.Below(cluster_.masters().size());
    if (injector_.Spared(i)) return;
    cluster_.zookeeper().ExpireSessionsOf(*cluster_.masters()[i]);
  });
}

// Faults of ZooKeeper's data affect every node, so they end as soon as any node
// is spared.
void ClusterSwarm::AddZooKeeperDataKinds() {
  Ensemble& zookeeper = cluster_.zookeeper();
  const std::string path = cluster_.zookeeper_path();
  injector_.AddKind("access-denied", [this, &zookeeper, path](auto& random) {
    const io::Duration time = DrawFaultDuration(random);
    if (injector_.SparesAny()) return;
    zookeeper.Restrict(path, "somebody:else");
    injector_.For(time, {},
                  [&zookeeper, path] { zookeeper.Restrict(path, ""); });
  });
  injector_.AddKind(
      "sequence-overflow", [this, &zookeeper, path](auto& random) {
        const auto left = static_cast<int32_t>(random.Below(3));
        if (injector_.SparesAny()) return;
        zookeeper.SetSequence(path, std::numeric_limits<int32_t>::max() - left);
      });
  // Alternately takes a backup and restores it. If writes were denied when the
  // backup was taken, the restore allows them again.
  injector_.AddKind("zookeeper-rollback", [this, &zookeeper, path](auto&) {
    if (injector_.SparesAny()) return;
    if (backup_) {
      zookeeper.RollBack(*backup_);
      zookeeper.Restrict(path, "");
      backup_.reset();
    } else {
      backup_ = zookeeper.BackUp();
    }
  });
}

void ClusterSwarm::AddContainerKinds() {
  injector_.AddKind("container-kill", [this](io::Random& random) {
    const std::vector<AgentNode*>& agents = cluster_.agents();
    const size_t i = random.Below(agents.size());
    const size_t first =
        cluster_.masters().size() + cluster_.zookeepers().size();
    if (!injector_.Spared(first + i)) agents[i]->containers().KillAny(SIGKILL);
  });
  // The executors of an agent hang for good, just as that restarts.
  AddAgentDiskKind("executors-hang", [](AgentNode& agent, io::Random&) {
    if (!agent.up() || !agent.running() || agent.second_runs()) return;
    agent.Kill();
    for (const auto& each : agent.processes()) {
      if (!each->alive()) continue;
      each->Pause();
      agent.world().Took(Fault::kExecutorSlow, each->name());
    }
  });
}

// On an agent whose program, or machine, is down by then.
void ClusterSwarm::AddAgentDiskKind(
    const char* knob,
    std::function<void(AgentNode& agent, io::Random& random)> inject) {
  injector_.AddKind(knob, [this, inject](io::Random& random) {
    const std::vector<AgentNode*>& agents = cluster_.agents();
    const size_t i = random.Below(agents.size());
    const size_t first =
        cluster_.masters().size() + cluster_.zookeepers().size();
    if (!injector_.Spared(first + i)) inject(*agents[i], random);
  });
}

void ClusterSwarm::AddAgentDiskKinds() {
  // An executor of a framework does not say which tasks it still has: an agent
  // that finds an older list of them must not meet it.
  const bool may_stay = plan_.at("own-executor") == 0;
  const auto stop = [may_stay](AgentNode& agent, io::Random& random) {
    if (random.Below(2) == 0 && may_stay) return agent.Kill();
    CutPower(agent);
  };
  AddAgentDiskKind("agent-wipe", [=, this](auto& agent, auto& random) {
    stop(agent, random);
    WipeDisk(cluster_, agent);
  });
  AddAgentDiskKind("agent-rollback", [=, this](auto& agent, auto& random) {
    FileSystem::NodePtr& backup = disk_backups_[agent.name()];
    if (backup == nullptr) {
      backup = FileSystem::Copy(*agent.files().root());
      return;
    }
    stop(agent, random);
    RestoreDisk(cluster_, agent, std::exchange(backup, nullptr));
  });
  // Clones the disk of another host, which keeps running.
  AddAgentDiskKind("agent-clone", [this](auto& agent, auto& random) {
    AgentNode& from =
        *cluster_.agents()[random.Below(cluster_.agents().size())];
    if (&from == &agent) return;
    CutPower(agent);
    CloneDisk(cluster_, from, agent);
  });
}

void ClusterSwarm::AddFrameworkKinds() {
  injector_.AddKind("call-flood", [this](io::Random& random) {
    const int calls = 1 + static_cast<int>(random.Below(3000));
    FrameworkNode& framework = cluster_.AnyFramework(random);
    if (!injector_.SparesAny()) framework.Flood(calls);
  });
  // All at once, again and again.
  injector_.AddKind("reconnect-storm", [this](io::Random& random) {
    const int times = 2 + static_cast<int>(random.Below(50));
    if (injector_.SparesAny()) return;
    for (FrameworkNode* framework : cluster_.frameworks()) {
      framework->Reconnect(times);
    }
  });
}

// Enables the faults that apply continuously during the fault phase.
void ClusterSwarm::Misbehave() {
  const auto chance = [this](const char* knob) {
    return static_cast<double>(plan_.at(knob)) / 1000;
  };
  cluster_.zookeeper().faults = {
      .max_lag = std::chrono::milliseconds(plan_.at("zookeeper-lag-ms")),
      .reply_lost = chance("zookeeper-reply-lost")};
  for (AgentNode* agent : cluster_.agents()) {
    agent->containers().faults = {.fork_fails = chance("fork-fails"),
                                  .status_lost = chance("exit-status-lost"),
                                  .stuck = chance("container-stuck"),
                                  .remove_busy = chance("container-busy"),
                                  .pid_reused = chance("pid-reused")};
    agent->executor_faults = {.slow = chance("executor-slow"),
                              .repeats = chance("executor-repeats"),
                              .garbage = chance("executor-garbage")};
  }
  for (FrameworkNode* framework : cluster_.frameworks()) {
    framework->Misbehave({.reconnect = chance("framework-reconnects"),
                          .subscribe_twice = chance("subscribed-twice"),
                          .stale_accept = chance("stale-accept"),
                          .unknown_acknowledge = chance("unknown-acknowledge"),
                          .slow = chance("slow-consumer"),
                          .reuse_id = chance("task-id-reused")});
  }
}

void ClusterSwarm::EndMisbehaviour() {
  cluster_.zookeeper().faults = {};
  for (AgentNode* agent : cluster_.agents()) {
    agent->containers().faults = {};
    agent->executor_faults = {};
  }
  for (FrameworkNode* framework : cluster_.frameworks()) {
    framework->Misbehave({});
  }
}

void ClusterSwarm::AddWork() {
  Recurring("launch", [this](io::Random& random) {
    const uint64_t seconds = random.Below(60);
    const uint64_t way = random.Below(8);
    std::string command = absl::StrCat("sleep ", seconds);
    if (way == 0) command = "exit 3";
    if (way == 1) absl::StrAppend(&command, "; exit 1");
    if (way == 2) command = absl::StrCat("trap '' TERM; ", command);
    const std::vector<FrameworkNode*>& all = cluster_.frameworks();
    all[random.Below(all.size())]->Launch(absl::StrCat("task", tasks_++),
                                          command);
  });
  Recurring("kill-task", [this](io::Random& random) {
    const uint64_t drawn = random.Below(1000);
    if (tasks_ == 0) return;
    const int recent = std::min(tasks_, 20);
    const std::string task =
        absl::StrCat("task", tasks_ - 1 - static_cast<int>(drawn) % recent);
    for (FrameworkNode* framework : cluster_.frameworks()) {
      if (framework->Knows(task)) framework->KillTask(task);
    }
  });
}

// Frameworks that are torn down and agents that an operator gives up, for good.
void ClusterSwarm::AddEnds() {
  Recurring("teardown", [this](io::Random& random) {
    FrameworkNode& framework = cluster_.AnyFramework(random);
    const bool by_operator = random.Below(2) == 0;
    if (!in_fault_phase_ || framework.id().empty()) return;
    if (by_operator) {
      cluster_.console().TearDown(framework.id());
    } else {
      framework.TearDown();
    }
  });
  Recurring("mark-gone", [this](io::Random& random) {
    const std::vector<AgentNode*>& agents = cluster_.agents();
    AgentNode& agent = *agents[random.Below(agents.size())];
    if (!in_fault_phase_ || agent.id().empty()) return;
    cluster_.console().MarkGone(agent.id());
  });
}

// An operator changes the members of the masters' log, and sets a wrong
// --quorum.
void ClusterSwarm::AddMemberWork() {
  Recurring("change-members", [this](io::Random& random) {
    std::vector<io::Endpoint> masters = cluster_.master_endpoints();
    // A master that has lost its disk cannot answer.
    const auto first =
        static_cast<std::ptrdiff_t>(random.Below(masters.size()));
    std::rotate(masters.begin(), masters.begin() + first, masters.end());
    io::SeededRandom own(random.Next());
    if (!in_fault_phase_) return;
    cluster_.console().ChangeMembers(
        masters, [this, own](const auto& seen, auto* change) mutable {
          if (MembersChange()) return ChangeAnyMembers(seen, own, change);
          BeginAnew(seen);
          ReplaceLost(seen, change);
        });
  });
  Recurring("wrong-quorum", [this](io::Random& random) {
    const auto i = static_cast<int>(random.Below(cluster_.masters().size()));
    members_.MistakeQuorum(i, 2 + static_cast<int>(random.Below(3)));
  });
}

std::vector<int> ClusterSwarm::Quarantined(const log::LogStatusProto& seen) {
  std::vector<int> quarantined;
  for (const log::PeerStatus& peer : seen.peers()) {
    if (peer.state() != "quarantined") continue;
    for (int i = 0; i < static_cast<int>(cluster_.masters().size()); ++i) {
      const io::Endpoint& address = cluster_.masters()[i]->address();
      if (peer.address() == address.ToString()) quarantined.push_back(i);
    }
  }
  return quarantined;
}

// Does what an operator should do after a report that a disk has lost state.
void ClusterSwarm::BeginAnew(const log::LogStatusProto& seen) {
  for (const int i : Quarantined(seen)) {
    if (members_.MayForget(i)) members_.Wipe(i);
  }
}

// No operator is sent to empty a disk that is good.
void ClusterSwarm::CheckVotes() {
  const auto look = [this](const log::LogStatusProto& seen, auto*) {
    for (const int i : Quarantined(seen)) {
      if (cluster_.master_disks().WasQuarantined(i)) continue;
      world_.Fail(absl::StrCat(cluster_.masters()[i]->name(),
                               " is shown as quarantined, and never was"));
    }
  };
  cluster_.console().ChangeMembers(cluster_.master_endpoints(), look);
  world_.RunFor(5s);
}

// Weights and quotas as an operator changes them. One agent has what they leave
// to the frameworks.
void ClusterSwarm::AddRoleSettings() {
  Recurring("role-settings", [this](io::Random& random) {
    const bool first = random.Below(2) == 0;
    const bool weight = random.Below(3) == 0;
    const auto amount = static_cast<double>(random.Below(4));
    const std::string role = kRoles[first ? 0 : 1];
    if (!in_fault_phase_) return;
    if (weight) {
      cluster_.console().SetWeight(role, 1 + amount);
    } else if (amount == 0) {
      cluster_.console().RemoveQuota(role);
    } else {
      cluster_.console().SetQuota(
          role, {.guarantee = amount / 4, .limit = 4 + amount});
    }
  });
}

void ClusterSwarm::AddServices() {
  const uint64_t instances = plan_.at("services");
  if (instances == 0) return;
  services_.emplace(world_, cluster_, ServiceOptions{.instances = instances});
}

// -----------------------------------------------------------------------------

// After the last session timeout, back-off and health check.
constexpr io::Duration kRegistered = 180s;
// The time until the wanted instances all run, although most agents have
// faults.
constexpr io::Duration kServing = 1200s;

void ClusterSwarm::HealAll() {
  injector_.End();
  injector_.AwaitDisks();
  cluster_.EndDisturbances();
  // With quotas a new leader waits that long for an id that an agent had, and
  // lost again when its disk was restored.
  if (plan_.at("role-settings") != 0 && plan_.at("agent-rollback") != 0) {
    world_.RunFor(11min);
  }
  cluster_.AwaitService();
  // A container that is stuck has yet to end of what was sent to it.
  if (services_) world_.RunFor(ContainerFaults().max_stuck);
  cluster_.AwaitSettled();
  CheckVotes();
  if (services_) services_->AwaitOrder();
  KeepLeader();
}

// Checks that no needless election takes place.
void ClusterSwarm::KeepLeader() {
  // Whose disk has lied may have to leave yet, and so may a removed member.
  if (MastersForget() || MembersChange() || world_.failure()) {
    return world_.Tolerate(
        "elections after healing were not checked: data loss or membership "
        "changes");
  }
  CheckLeaders(world_, cluster_, plan_);
}

// Returns a majority of the voters: any majority, or that of the disks that
// lose no data. Returns all masters if the voters are unknown.
std::vector<size_t> ClusterSwarm::CoreOfMasters(io::Random& random) {
  const auto founders = static_cast<size_t>(members_.founders());
  const size_t drawn = random.Below(founders);
  size_t first = MastersForget() ? members_.forgetful() : drawn;
  size_t count = founders / 2 + 1;
  size_t of = founders;
  if (MembersChange()) {
    first = 0;
    count = of = cluster_.masters().size();
  }
  std::vector<size_t> core;
  for (size_t i = 0; i < count; ++i) core.push_back((first + i) % of);
  return core;
}

void ClusterSwarm::HealCore() {
  auto random = world_.NewRandom("core");
  const size_t masters = cluster_.masters().size();
  const size_t servers = cluster_.zookeepers().size();
  const size_t agents = cluster_.agents().size();
  std::vector<size_t> core = CoreOfMasters(*random);
  // A majority, from anywhere on around the ring.
  const auto majority = [&](size_t first, size_t count) {
    const size_t start = random->Below(count);
    for (size_t i = 0; i < count / 2 + 1; ++i) {
      core.push_back(first + (start + i) % count);
    }
  };
  majority(masters, servers);
  const size_t agent = random->Below(agents);
  core.push_back(masters + servers + agent);
  for (size_t i = 0; i < cluster_.frameworks().size(); ++i) {
    core.push_back(masters + servers + agents + i);
  }
  injector_.Spare(core);
  injector_.AwaitDisks();
  AgentNode& well = *cluster_.agents()[agent];
  const auto registered = [&] {
    MasterNode* leader = cluster_.Leader();
    return leader != nullptr && well.role() != nullptr &&
           well.role()->registered() && well.role()->epoch() == leader->epoch();
  };
  if (!world_.RunUntil(registered, kRegistered)) {
    return world_.FailStuck(
        absl::StrCat(well.name(), " is not registered with a leader although ",
                     "a majority of each service is healthy"));
  }
  // With quotas, other roles may be entitled to the agent's resources.
  if (plan_.at("role-settings") == 0) {
    cluster_.framework().LaunchOnlyOn(well.ip());
  }
  AwaitAnyTask("probe");
  // Tasks on the other agents may be lost again, so jobs may be late.
  if (services_) services_->AwaitInstances(kServing);
  // The core must keep serving whatever happens to the other nodes.
  if (MembersChange()) FailMinorityPermanently(*random);
  for (size_t i = 0; i < masters + servers + agents; ++i) {
    if (!injector_.Spared(i) && random->Below(4) > 0)
      injector_.FailPermanently(i, *random);
  }
  for (int i = 0; i < 3 && !world_.failure(); ++i) {
    world_.RunFor(random->Between(5s, 40s));
    AwaitAnyTask(absl::StrCat("later", i, "-"));
  }
}

// Picks the minority among the masters that vote in the end.
void ClusterSwarm::FailMinorityPermanently(io::Random& random) {
  world_.RunFor(kLongestChange);
  std::vector<size_t> voters;
  for (size_t i = 0; i < cluster_.masters().size(); ++i) {
    if (cluster_.master_disks().Votes(static_cast<int>(i))) voters.push_back(i);
  }
  for (const size_t quorum = voters.size() / 2 + 1; voters.size() > quorum;) {
    const size_t victim = voters[random.Below(voters.size())];
    std::erase(voters, victim);
    injector_.FailPermanently(victim, random);
  }
}

// One may be lost with a leader that suffers: of many, some task ends.
void ClusterSwarm::AwaitAnyTask(absl::string_view prefix) {
  // With quotas a new leader waits for its agents, for ten minutes at most.
  const int probes = plan_.at("role-settings") != 0 ? 80 : 12;
  FrameworkNode& framework = cluster_.framework();
  for (int probe = 0; probe < probes; ++probe) {
    framework.Launch(absl::StrCat(prefix, probe), "sleep 1");
    const auto any = [&] {
      for (int i = 0; i <= probe; ++i) {
        const std::string name = absl::StrCat(prefix, i);
        if (framework.Reached(name, "TASK_FINISHED")) return true;
      }
      return false;
    };
    if (world_.RunUntil(any, 15s)) return;
    world_.Tolerate("a task was late while a minority had faults");
  }
  world_.FailStuck(
      "no task ends although a majority of each service is healthy");
}

}  // namespace

void RunClusterSwarm(World& world, const Plan& plan) {
  ClusterSwarm(world, plan).Run();
}

}  // namespace quorate::sim
