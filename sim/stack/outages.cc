#include "sim/stack/outages.h"

#include <algorithm>

namespace quorate::sim::stack {

Outages::Outages(World& world, const Plan& plan, Product& product,
                 Transcript& transcript)
    : world_(world),
      product_(product),
      transcript_(transcript),
      injector_(world, product.cluster.network(), plan),
      brief_faults_(CountBriefFaults()) {
  for (Node* node : product.nodes) {
    records_[node->name()].last_running = world.now();
    injector_.Add({.host = node,
                   .process = [node] { return node->process(); },
                   .start =
                       [this, node] {
                         if (!powered_off_.contains(node->name()))
                           node->Restart();
                       }});
  }
  AddRoleCuts();
  const std::vector<AgentNode*>& agents = product.cluster.agents();
  injector_.AddKind("agent-reboot", [this, &agents](io::Random& random) {
    AgentNode& agent = *agents[random.Below(agents.size())];
    PowerOff(agent, random.Between(5s, 3min));
    NoteRandomFault();
  });
  injector_.AddKind("agent-stall", [this, &agents](io::Random& random) {
    AgentNode& agent = *agents[random.Below(agents.size())];
    agent.Pause();
    injector_.For(random.Between(1s, 2min), {}, [&agent] { agent.Resume(); });
  });
}

void Outages::Begin() { injector_.Begin(); }

void Outages::End() {
  injector_.End();
  injector_.AwaitDisks();
}

void Outages::AddRoleCuts() {
  Cluster& cluster = product_.cluster;
  const Nodes agents(cluster.agents().begin(), cluster.agents().end());
  Nodes control(cluster.masters().begin(), cluster.masters().end());
  for (Node* node : product_.marathon.instances()) control.push_back(node);
  injector_.AddKind("cut-master-agents", [=, this](io::Random& random) {
    CutRoles({product_.cluster.Leader()}, agents, random);
  });
  injector_.AddKind("cut-marathon-agents", [=, this](io::Random& random) {
    CutRoles({product_.marathon.Leader()}, agents, random);
  });
  injector_.AddKind("cut-marathon-master", [this](io::Random& random) {
    CutRoles({product_.marathon.Leader()}, {product_.cluster.Leader()}, random);
  });
  injector_.AddKind("cut-chronos-master", [this](io::Random& random) {
    CutRoles({product_.chronos.Leader()}, {product_.cluster.Leader()}, random);
  });
  injector_.AddKind("cut-control-agents", [=, this](io::Random& random) {
    CutRoles(control, agents, random);
  });
}

void Outages::CutRoles(const Nodes& side, const Nodes& other,
                       io::Random& random) {
  role_cut_has_standbys_ |= !has_role_cut() && side.size() > 1;
  const io::Duration time = random.Between(20s, side.size() > 1 ? 4min : 8min);
  if (has_role_cut() || side[0] == nullptr || other[0] == nullptr) return;
  transcript_.Add(
      "fault: ",
      side.size() > 1 ? "every master and Marathon" : side[0]->name(),
      " is cut from ", other.size() > 1 ? "the agents" : other[0]->name());
  for (const Node* a : side) {
    for (const Node* b : other) {
      role_cut_.insert({{a->ip(), b->ip()}, {b->ip(), a->ip()}});
    }
  }
  Network& network = product_.cluster.network();
  for (const auto& [from, to] : role_cut_) network.Cut(from, to);
  NoteRandomFault();
  injector_.For(time, {}, [this, &network] {
    for (const auto& [from, to] : role_cut_) network.ClearFaults(from, to);
    role_cut_.clear();
    role_cut_has_standbys_ = false;
    transcript_.Add("the cut ends");
    NoteRandomFault();
  });
}

void Outages::PowerOff(Node& node, io::Duration time) {
  if (!node.has_power() || !powered_off_.insert(node.name()).second) return;
  Disturb();
  node.LosePower();
  injector_.For(time, {}, [this, &node] {
    powered_off_.erase(node.name());
    node.Restart();
  });
}

void Outages::Tick() {
  const uint64_t before = std::exchange(brief_faults_, CountBriefFaults());
  if (before != brief_faults_ || role_cut_has_standbys_) NoteRandomFault();
  for (Node* node : product_.nodes) {
    Record& record = records_.at(node->name());
    const std::string fault = FaultOf(*node);
    if (std::exchange(record.fault, fault) != fault) {
      transcript_.Add(fault.empty() ? "" : "fault: ", node->name(), " ",
                      fault.empty() ? "is back" : fault);
    }
    if (node->running() && !node->paused()) record.last_running = world_.now();
    if (node->up() && !node->running() && !node->ended()->killed) {
      transcript_.Add(node->name(), " exits: ", node->ended()->message);
      node->Restart();
    }
    if (fault.empty()) continue;
    powered_off_.contains(node->name()) ? Disturb() : NoteRandomFault();
    if (node->asleep() || IsPartitioned(*node)) {
      record.isolated_until = world_.now() + kRecoveryTime;
    }
  }
}

std::string Outages::FaultOf(Node& node) const {
  if (!node.has_power()) return "has no power";
  if (node.asleep()) return "is suspended";
  if (!node.running() && node.ended()->killed) return "was killed";
  if (node.paused()) return "is paused";
  if (node.files().full()) return "has a full disk";
  if (node.disk_stall() > 0s) return "has a slow disk";
  return IsPartitioned(node) ? "is partitioned" : "";
}

bool Outages::IsPartitioned(const Node& node) const {
  const Network& network = product_.cluster.network();
  return std::ranges::any_of(product_.nodes, [&](const Node* other) {
    return !(network.Reaches(node.ip(), other->ip()) &&
             network.Reaches(other->ip(), node.ip())) &&
           !role_cut_.contains({node.ip(), other->ip()});
  });
}

// These may begin and end between two ticks.
uint64_t Outages::CountBriefFaults() const {
  const FaultCounts& faults = world_.faults();
  return faults.of(Fault::kKill) + faults.of(Fault::kHostRebooted) +
         faults.of(Fault::kDiesAtDiskCall) + faults.of(Fault::kSlowLoop) +
         faults.of(Fault::kConnectionReset);
}

void Outages::NoteRandomFault() {
  last_random_fault_ = world_.now();
  Disturb();
}

bool Outages::WasIsolated(const Host& host) const {
  return world_.now() < records_.at(host.name()).isolated_until;
}

io::Duration Outages::Downtime(const Node& node) const {
  return world_.now() - records_.at(node.name()).last_running;
}

}  // namespace quorate::sim::stack
