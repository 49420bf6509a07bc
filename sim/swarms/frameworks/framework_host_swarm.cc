#include "sim/swarms/frameworks/framework_host_swarm.h"

#include <csignal>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

using std::chrono::milliseconds;
using Kind = Plan::Kind;

// Allows for the agents' longest back-off.
constexpr io::Duration kFirstRegistration = std::chrono::seconds(120);

}  // namespace

ClusterOptions HostsOf(const Plan& plan) {
  ClusterOptions options;
  options.quorum = static_cast<int>(plan.at("quorum"));
  options.masters = 2 * options.quorum - 1;
  options.agents = static_cast<int>(plan.at("agents"));
  options.zookeepers = static_cast<int>(plan.at("zookeepers"));
  options.builtin_election = plan.at("builtin-election") != 0;
  options.frameworks = 0;
  return options;
}

FrameworkHostGroupOptions GroupOf(const Plan& plan, const std::string& name) {
  return {.name = name,
          .store = plan.at("zookeeper-store") != 0 ? StoreKind::kZooKeeper
                                                   : StoreKind::kLog,
          .instances = 2 * static_cast<int>(plan.at("instance-quorum")) - 1,
          .max_record_bytes = size_t{16384} >> plan.at("small-records"),
          .snapshot_slack_bytes = size_t{131072} >> plan.at("many-snapshots")};
}

Plan DrawFrameworkHostPlan(io::Random& random, uint64_t max_agents) {
  Plan plan;
  const auto sometimes = [&](const char* name, Kind kind, uint64_t most) {
    const uint64_t value = 1 + random.Below(most);
    plan.Add({name, kind, random.Below(3) == 0 ? value : 0, 0, 100 * most});
  };
  const auto one_of = [&](const char* name, Kind kind,
                          const std::vector<uint64_t>& values) {
    plan.Add({name, kind, values[random.Below(values.size())], values.front(),
              values.back()});
  };
  const uint64_t fewest_agents = max_agents == 0 ? 0 : 1;
  const uint64_t agents = max_agents == 0 ? 0 : 1 + random.Below(max_agents);
  plan.Add({"agents", Kind::kSize, agents, fewest_agents, 1000});
  one_of("quorum", Kind::kSize, {1, max_agents == 0 ? 1u : 2u});
  one_of("zookeepers", Kind::kSize, {1, 3, 3});
  one_of("builtin-election", Kind::kOption, {0, 1});
  one_of("zookeeper-store", Kind::kOption, {0, 1});
  one_of("instance-quorum", Kind::kSize, {1, 2, 2, 2, 3});
  one_of("small-records", Kind::kOption, {0, 2, 4, 6});
  one_of("many-snapshots", Kind::kOption, {0, 3, 6});
  plan.Add({"fault-phase-ms", Kind::kTime, 10000 + random.Below(110000), 0,
            3600000});
  FaultInjector::Draw(random, plan);
  FaultInjector::DrawRestarts(random, plan);
  sometimes("leader-kill", Kind::kFault, 100);
  sometimes("abdicate", Kind::kFault, 100);
  sometimes("session-expiry", Kind::kFault, 100);
  sometimes("session-move", Kind::kFault, 200);
  sometimes("container-kill", Kind::kFault, 200);
  sometimes("zookeeper-lag-ms", Kind::kStrength, 1500);
  sometimes("zookeeper-reply-lost", Kind::kStrength, 100);
  sometimes("fork-fails", Kind::kStrength, 100);
  sometimes("exit-status-lost", Kind::kStrength, 100);
  return plan;
}

struct FrameworkHostSwarm::OwnHosts {
  OwnHosts(World& world, const Plan& plan, const std::string& name,
           const framework_host::FrameworkFactory& factory)
      : cluster(world, HostsOf(plan)),
        group(world, cluster, GroupOf(plan, name), factory),
        client(world, cluster.network()) {}

  Cluster cluster;
  FrameworkHostGroup group;
  ApiClient client;
};

FrameworkHostSwarm::FrameworkHostSwarm(
    World& world, const Plan& plan, const std::string& name,
    const framework_host::FrameworkFactory& factory)
    : world_(world),
      plan_(plan),
      own_(std::make_unique<OwnHosts>(world, plan, name, factory)),
      cluster_(own_->cluster),
      group_(own_->group),
      client_(own_->client),
      faults_(world, cluster_.network(), plan) {
  Start();
}

FrameworkHostSwarm::FrameworkHostSwarm(World& world, const Plan& plan,
                                       Cluster& cluster,
                                       FrameworkHostGroup& group,
                                       ApiClient& client)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      group_(group),
      client_(client),
      faults_(world, cluster_.network(), plan) {
  Start();
}

void FrameworkHostSwarm::Start() {
  cluster_.AwaitRegistered(kFirstRegistration);
  group_.AwaitLeader();
  AddVictims();
  AddFaults();
}

FrameworkHostSwarm::~FrameworkHostSwarm() { *working_ = false; }

void FrameworkHostSwarm::AddVictims() {
  const auto add = [this](Node& node, const io::Endpoint& address) {
    faults_.Add({.host = &node,
                 .process = [&node] { return node.process(); },
                 .start = [&node] { node.Restart(); },
                 .address = address});
  };
  for (FrameworkHostNode* instance : group_.instances()) {
    add(*instance, instance->address());
  }
  const bool with_mesos = !cluster_.agents().empty();
  if (with_mesos || plan_.at("zookeeper-store") != 0) {
    for (Host* server : cluster_.zookeepers()) {
      faults_.Add({.host = server, .start = [server] { server->Boot(); }});
    }
  }
  for (MasterNode* master : cluster_.masters()) {
    if (with_mesos) {
      add(*master, master->address());
    } else {
      master->Supervise(std::chrono::seconds(1));
    }
  }
  for (AgentNode* agent : cluster_.agents()) add(*agent, agent->address());
}

void FrameworkHostSwarm::AddFaults() {
  faults_.AddKind("leader-kill", [this](io::Random&) {
    if (FrameworkHostNode* leader = group_.Leader()) leader->Kill();
  });
  faults_.AddKind("abdicate", [this](io::Random&) {
    if (FrameworkHostNode* leader = group_.Leader()) {
      leader->shell()->Abdicate("an operator asked for it");
    }
  });
  faults_.AddKind("session-expiry", [this](io::Random& random) {
    cluster_.zookeeper().ExpireSessionsOf(group_.Any(random));
  });
  faults_.AddKind("session-move", [this](io::Random& random) {
    cluster_.zookeeper().BreakConnectionsOf(group_.Any(random));
  });
  faults_.AddKind("container-kill", [this](io::Random& random) {
    const std::vector<AgentNode*>& agents = cluster_.agents();
    if (agents.empty()) return;
    agents[random.Below(agents.size())]->containers().KillAny(SIGKILL);
  });
}

void FrameworkHostSwarm::SetChronicFaults(bool on) {
  const auto strength = [&](const char* knob) {
    return on ? plan_.at(knob) : 0;
  };
  const auto chance = [&](const char* knob) {
    return static_cast<double>(strength(knob)) / 1000;
  };
  cluster_.network().SetOptions(on ? FaultInjector::NetworkOf(plan_)
                                   : NetworkOptions());
  cluster_.zookeeper().faults = {
      .max_lag = milliseconds(strength("zookeeper-lag-ms")),
      .reply_lost = chance("zookeeper-reply-lost")};
  for (AgentNode* agent : cluster_.agents()) {
    agent->containers().faults = {.fork_fails = chance("fork-fails"),
                                  .status_lost = chance("exit-status-lost")};
  }
}

void FrameworkHostSwarm::Recur(const char* knob,
                               std::function<void(io::Random&)> work) {
  sim::Recur(world_, plan_.at(knob),
             world_.NewRandom(absl::StrCat("work ", knob)), working_,
             [this, work = std::move(work)](io::Random& random) {
               if (!faults_.lull()) work(random);
             });
}

void FrameworkHostSwarm::InjectFaults() {
  SetChronicFaults(true);
  faults_.Begin();
  world_.RunFor(milliseconds(plan_.at("fault-phase-ms")));
  const io::Duration absence = std::chrono::seconds(plan_.at("absence-s"));
  faults_.BeginAbsence(absence);
  if (absence > io::Duration::zero()) cluster_.MissMasterFor(absence);
  faults_.AwaitAbsence();
}

void FrameworkHostSwarm::EndFaults() {
  if (!std::exchange(*working_, false)) return;
  SetChronicFaults(false);
  faults_.End();
  faults_.AwaitDisks();
  world_.RunUntil([this] { return client_.in_flight() == 0; },
                  2 * ApiClient::kTimeout);
}

void FrameworkHostSwarm::Heal() {
  EndFaults();
  cluster_.AwaitRegistered(Cluster::kLeaderBound + Cluster::kAgentsBound);
  group_.AwaitLeader();
}

}  // namespace quorate::sim
