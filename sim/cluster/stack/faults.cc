#include "sim/cluster/stack/faults.h"

#include <algorithm>

#include "absl/strings/match.h"

namespace quorate::sim::stack {
namespace {

// RestartSec of the systemd units.
constexpr io::Duration kRestartDelay = 1s;
// An idle connection notices within this time that its peer has rebooted.
constexpr io::Duration kKeepAlive = 30s;
constexpr io::Duration kLongestBackOff = 60s;

// A kind is listed as often as its weight says.
constexpr const char* kAimedFaults[] = {
    "kill",       "kill",       "kill",       "power-loss", "power-loss",
    "power-loss", "disk-death", "disk-death", "pause",      "pause",
    "suspend",    "partition",  "partition",  "reset",      "half-open",
    "lossy-link", "clog",       "disk-stall", "disk-full",  "write-error",
    "sync-error"};

const char* Describe(const FaultInjector::Report& fault) {
  switch (fault.effect) {
    case Outages::Effect::kStopped:
      return fault.host->asleep() ? " is suspended" : " is paused";
    case Outages::Effect::kSlow:
      return " is slow";
    case Outages::Effect::kBadDisk:
      return fault.host->files().full()      ? " has a full disk"
             : fault.host->disk_stall() > 0s ? " has a slow disk"
                                             : " has a failing disk";
    case Outages::Effect::kBadClock:
      return " has a wrong clock";
    case Outages::Effect::kCut:
      return " is cut from ";
    case Outages::Effect::kBadLink:
      return " has a bad link to ";
    case Outages::Effect::kNextLink:
      return " will lose its next connection to ";
  }
  return "";
}

}  // namespace

Faults::Faults(World& world, const Plan& plan, Product& product,
               Outages& outages, Transcript& transcript)
    : world_(world),
      plan_(plan),
      product_(product),
      outages_(outages),
      transcript_(transcript),
      injector_(world, product.cluster.network(), plan),
      aim_random_(world.NewRandom("stack aimed faults")),
      sound_network_(product.cluster.network().options()) {
  for (Node* node : product.nodes) {
    injector_.Add(VictimOf(*node));
  }
  injector_.KeepCompatible();
  injector_.on_fault = std::bind_front(&Faults::OnFault, this);
  product.hosts.on_ended = std::bind_front(&Faults::OnExit, this);
  AddRoleCuts();
  AddAgentFaults();
}

Faults::~Faults() {
  product_.hosts.on_ended = nullptr;
  product_.cluster.network().loses_segment = nullptr;
}

FaultInjector::Victim Faults::VictimOf(Node& node) {
  FaultInjector::Victim victim = {
      .host = &node,
      .process = [&node] { return node.process(); },
      .start = [this, &node] { Start(node); },
      .set_protocol = std::bind_front(&Node::SetProtocol, &node)};
  if (auto* master = dynamic_cast<MasterNode*>(&node))
    victim.address = master->address();
  if (auto* agent = dynamic_cast<AgentNode*>(&node))
    victim.address = agent->address();
  if (auto* framework = dynamic_cast<FrameworkHostNode*>(&node))
    victim.address = framework->address();
  return victim;
}

// The injector draws a downtime for each program. That of the first one counts
// for a machine without power.
void Faults::Start(Node& node) {
  if (powered_off_.contains(node.ip()) || node.asleep() ||
      killed_until_end_.contains(node.name()))
    return;
  if (IsLost(node) && ((lasting_->way == Lasting::kDead && node.has_power()) ||
                       lasting_->way == Lasting::kPowerOff))
    return;
  if (node.has_power()) return node.Restart();
  if (&node != product_.hosts.Beside(node).front()) return;
  transcript_.Add(node.name(), " boots");
  product_.hosts.Boot(node);
}

void Faults::Begin() {
  is_phase_ = true;
  began_ = latest_ = world_.now();
  product_.cluster.network().SetOptions(FaultInjector::NetworkOf(plan_));
  if (plan_.at("latency-ms") + plan_.at("spike-permille") != 0) {
    latest_ += 1ms;
    outages_.AddSlowNetwork();
    on_fault(nullptr, Outages::Effect::kBadLink);
  }
  injector_.Resume();
  if (++phases_ == 1) injector_.Begin();
}

void Faults::End() {
  killed_until_end_.clear();
  if (is_phase_ && phases_ == 1) {
    injector_.BeginAbsence(std::chrono::seconds(plan_.at("absence-s")));
    injector_.AwaitAbsence();
  }
  Network& network = product_.cluster.network();
  network.SetOptions(sound_network_);
  network.loses_segment = nullptr;
  injector_.End();
  if (lasting_) Enforce(true);
  const io::Duration back_off = std::clamp<io::Duration>(
      world_.now() - silent_since_, kKeepAlive, kLongestBackOff);
  quiet_at_ = std::min(quiet_at_, world_.now() + back_off);
  injector_.AwaitDisks();
  outages_.Heal();
  transcript_.Add("all faults have ended");
  is_phase_ = false;
}

// A back-off adds at most as long as the silence has lasted.
void Faults::NoteSilence(io::Duration time) {
  if (quiet_at_ < world_.now()) silent_since_ = world_.now();
  quiet_at_ = std::max(quiet_at_, world_.now() + 2 * time);
}

void Faults::OnFault(const FaultInjector::Report& fault) {
  if (fault.effect != Outages::Effect::kBadClock) NoteSilence(fault.time);
  on_fault(fault.host, fault.effect);
  if (fault.peer != nullptr) on_fault(fault.peer, fault.effect);
  latest_ = world_.now();
  outages_.Add(fault);
  // One line stands for a whole machine, and a few for a partition.
  if (std::exchange(reported_at_, latest_) != latest_) reports_ = 0;
  if (fault.peer != nullptr && ++reports_ > 6) return;
  const bool is_shared =
      fault.peer == nullptr && fault.effect != Outages::Effect::kSlow &&
      (fault.effect != Outages::Effect::kStopped || fault.host->asleep());
  if (is_shared && fault.host != product_.hosts.Beside(*fault.host).front())
    return;
  transcript_.Add("fault: ", fault.host->name(), Describe(fault),
                  fault.peer == nullptr ? "" : fault.peer->name(), " for ",
                  fault.time / 1ms, " ms");
}

void Faults::OnExit(Node& node) {
  outages_.AddExit(node);
  exited_at_[node.name()] = world_.now();
  const Process::Ended ended = *node.ended();
  if (!node.has_power()) NoteSilence(kKeepAlive / 2);
  if (ended.killed) on_fault(&node, Outages::Effect::kStopped);
  if (!ended.killed)
    return transcript_.Add(node.name(), " exits: ", ended.message);
  latest_ = world_.now();
  if (node.has_power()) {
    transcript_.Add("fault: ", node.name(), " is killed");
  } else if (&node == product_.hosts.Beside(node).front()) {
    transcript_.Add("fault: ", node.name(), " loses power");
  }
}

void Faults::Tick() {
  if (lasting_) Enforce(true);
  for (Node* node : product_.nodes) {
    if (node->up() && !node->running() && !node->ended()->killed &&
        world_.now() >= exited_at_[node->name()] + kRestartDelay)
      Start(*node);
  }
}

void Faults::PowerOff(const Host& node, io::Duration time) {
  if (!node.has_power() || !powered_off_.insert(node.ip()).second) return;
  product_.hosts.PowerOff(node);
  injector_.For(time, {}, [this, &node] {
    powered_off_.erase(node.ip());
    Start(*product_.hosts.Beside(node).front());
  });
}

std::vector<Host*> Faults::Machines() const {
  std::vector<Host*> machines = product_.cluster.zookeepers();
  for (Node* node : product_.nodes) {
    if (node == product_.hosts.Beside(*node)[0]) machines.push_back(node);
  }
  return machines;
}

void Faults::Isolate(Host& node, io::Duration time) {
  Network& network = product_.cluster.network();
  for (Host* other : Machines()) {
    if (other->ip() == node.ip()) continue;
    for (const auto& [from, to] : {std::pair(node.ip(), other->ip()),
                                   std::pair(other->ip(), node.ip())}) {
      network.Cut(from, to);
      injector_.For(time, {},
                    std::bind_front(&Network::ClearFaults, &network, from, to));
    }
    OnFault({Outages::Effect::kCut, &node, time, other});
  }
}

void Faults::Stall(Node& node, io::Duration time) {
  node.Pause();
  injector_.For(time, {}, [&node] { node.Resume(); });
  OnFault({Outages::Effect::kStopped, &node, time});
}

void Faults::KillUntilEnd(Node& node) {
  killed_until_end_.insert(node.name());
  node.Kill();
}

void Faults::ShiftClock(const Host& node, io::Duration by, io::Duration time) {
  for (Node* each : product_.hosts.Beside(node)) {
    each->clock().JumpWall(by);
    injector_.For(time, {}, [each, by] { each->clock().JumpWall(-by); });
    OnFault({Outages::Effect::kBadClock, each, time});
  }
}

void Faults::SilenceRegistry(io::Duration time) {
  const auto set = [this](bool stalls, Remote::Behavior behavior) {
    for (auto& [reference, image] : product_.remote.images) {
      image.stalls = stalls;
      image.behavior = behavior;
    }
  };
  set(true, {time, absl::UnavailableError("i/o timeout")});
  injector_.For(time, {}, [set] { set(false, {}); });
  transcript_.Add("fault: the registry is silent for ", time / 1ms, " ms");

  NoteSilence(time);
}

void Faults::NoteZooKeeperOutage(io::Duration time) {
  NoteSilence(time);
  outages_.AddGeneral("ZooKeeper has a fault", time);
  on_fault(nullptr, Outages::Effect::kCut);
}

void Faults::Slow(Node& node, io::Duration late, io::Duration time) {
  node.SetSlowLoop(late);
  injector_.For(time, {}, [&node] { node.SetSlowLoop({}); });
  OnFault({Outages::Effect::kSlow, &node, time});
}

void Faults::FailReloads(HaproxyNode& balancer, io::Duration time) {
  balancer.failure_chance = 0.7;
  injector_.For(time, {}, [&balancer] { balancer.failure_chance = 0; });
  OnFault({Outages::Effect::kSlow, &balancer, time});
  NoteSilence(time);
}

// Only the answers to requests that change something count.
void Faults::LoseAnswer(const Host* client, int nth) {
  product_.cluster.network().loses_segment =
      [=, this, server = static_cast<Process*>(nullptr)](
          Process& from, Process& to, absl::string_view bytes) mutable {
        const auto is_client = [&](Process& process) {
          return client == nullptr
                     ? std::ranges::count(product_.nodes, &process.host()) == 0
                     : &process.host() == client;
        };
        if (nth == 0) return false;
        if (is_client(from) && !absl::StartsWith(bytes, "GET ") &&
            !absl::StartsWith(bytes, "HTTP/"))
          server = &to;
        if (&from != server || !is_client(to)) return false;
        server = nullptr;
        if (--nth > 0) return false;
        transcript_.Add("fault: an answer of ", from.name(), " to ", to.name(),
                        " is lost");
        on_fault(&to.host(), Outages::Effect::kNextLink);
        return true;
      };
}

void Faults::Hold(const Lasting& fault) {
  constexpr const char* kTexts[] = {"has no power", "is cut off",
                                    "is dead",      "is stalled",
                                    "is slow",      "is cut from the masters"};
  transcript_.Add("fault: ", fault.node->name(), " ", kTexts[fault.way],
                  " from now on");
  lasting_ = fault;
  NoteSilence(kKeepAlive / 2);
  on_fault(fault.node, fault.way == Lasting::kCutOff
                           ? Outages::Effect::kCut
                           : Outages::Effect::kStopped);
  Enforce(true);
}

void Faults::Release() {
  if (!lasting_) return;
  Enforce(false);
  const Lasting fault = *std::exchange(lasting_, std::nullopt);
  if (fault.way != Lasting::kDead && fault.way != Lasting::kSlow)
    NoteSilence(kKeepAlive / 2);
  on_fault(fault.node, Outages::Effect::kStopped);
}

bool Faults::IsLost(const Host& node) const {
  if (!lasting_ || lasting_->way == Lasting::kSlow) return false;
  return lasting_->way <= Lasting::kCutOff ? node.ip() == lasting_->node->ip()
                                           : &node == lasting_->node;
}

void Faults::Enforce(bool lasts) {
  const auto [node, way] = *lasting_;
  if (way == Lasting::kPowerOff && lasts) product_.hosts.PowerOff(*node);
  if (way == Lasting::kDead && lasts) node->Kill();
  if (way == Lasting::kStalled && node->paused() != lasts)
    lasts ? node->Pause() : node->Resume();
  if (way == Lasting::kSlow) node->SetSlowLoop(lasts ? 5ms : 0ms);
  Network& network = product_.cluster.network();
  const std::vector<MasterNode*>& masters = product_.cluster.masters();
  std::vector<Host*> others;
  if (way == Lasting::kCutOff) others = Machines();
  if (way == Lasting::kCutFromMasters)
    others.assign(masters.begin(), masters.end());
  for (const Host* other : others) {
    if (other->ip() == node->ip()) continue;
    for (const auto& [from, to] : {std::pair(node->ip(), other->ip()),
                                   std::pair(other->ip(), node->ip())}) {
      if (network.Reaches(from, to) != lasts) continue;
      lasts ? network.Cut(from, to) : network.ClearFaults(from, to);
    }
  }
}

// Early steps are likelier, since every operation has them.
void Faults::BeginOperation() {
  agents_.clear();
  if (aim_random_->Below(100) >= plan_.at("aimed-percent")) return;
  const uint64_t most = uint64_t{2} << aim_random_->Below(4);
  steps_to_fault_ = 1 + aim_random_->Below(most);
}

void Faults::OnStep(const Host* agent) {
  if (agent != nullptr) agents_.push_back(agent);
  if (steps_to_fault_ == 0 || --steps_to_fault_ > 0) return;
  // The step's consequences are still in flight, being stored, or just over.
  constexpr io::Duration kLatest[] = {1ms, 5ms, 50ms, 3s};
  const io::Duration latest = kLatest[aim_random_->Below(std::size(kLatest))];
  world_.After(aim_random_->Between(0ms, latest), "an aimed fault",
               [this] { Aim(); });
}

void Faults::Aim() {
  io::Random& random = *aim_random_;
  const std::vector<AgentNode*>& all = product_.cluster.agents();
  const Host* const any = all[random.Below(all.size())];
  std::vector<const Host*> involved = {
      product_.marathon.Leader(), product_.marathon.Leader(),
      product_.cluster.Leader(), agents_.empty() ? any : agents_.back(),
      agents_.empty() ? product_.chronos.Leader()
                      : agents_[random.Below(agents_.size())]};
  std::erase(involved, nullptr);
  const auto pick = [&] {
    const Host* const host = involved[random.Below(involved.size())];
    return static_cast<size_t>(std::ranges::find(product_.nodes, host) -
                               product_.nodes.begin());
  };
  const size_t victim = pick();
  const size_t peer = pick();
  const char* const kind = kAimedFaults[random.Below(std::size(kAimedFaults))];
  injector_.InjectAt(kind, victim, peer, random);
  // The recovery from one fault is the likeliest place for a bug.
  if (random.Below(5) == 0) steps_to_fault_ = 1 + random.Below(3);
}

void Faults::AddAgentFaults() {
  const std::vector<AgentNode*>& agents = product_.cluster.agents();
  injector_.AddKind("agent-reboot", [this, &agents](io::Random& random) {
    AgentNode& agent = *agents[random.Below(agents.size())];
    PowerOff(agent, random.Between(5s, 3min));
  });
  injector_.AddKind("agent-stall", [this, &agents](io::Random& random) {
    AgentNode& agent = *agents[random.Below(agents.size())];
    Stall(agent, random.Between(1s, 2min));
  });
}

void Faults::AddRoleCuts() {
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

// Roles that share their hosts cannot be parted.
void Faults::CutRoles(const Nodes& side, const Nodes& other,
                      io::Random& random) {
  const bool has_standby = side.size() == 1;
  const io::Duration time = random.Between(20s, has_standby ? 8min : 4min);
  if (plan_.at("master-hosts") != 0 || !role_cut_.empty() ||
      side[0] == nullptr || other[0] == nullptr)
    return;
  transcript_.Add(
      "fault: ", has_standby ? side[0]->name() : "every master and Marathon",
      " is cut from ", other.size() > 1 ? "the agents" : other[0]->name());
  for (const Node* a : side) {
    for (const Node* b : other) {
      role_cut_.insert({{a->ip(), b->ip()}, {b->ip(), a->ip()}});
    }
  }
  Network& network = product_.cluster.network();
  for (const auto& [from, to] : role_cut_) network.Cut(from, to);
  latest_ = world_.now();
  NoteSilence(time);
  on_fault(side[0], Outages::Effect::kCut);
  if (!has_standby) outages_.AddGeneral("no leader reaches the agents", time);
  outages_.SetRoleCut(
      true, other[0] == product_.cluster.Leader() ? side[0] : nullptr);
  injector_.For(time, {}, [this, &network] {
    for (const auto& [from, to] : role_cut_) network.ClearFaults(from, to);
    role_cut_.clear();
    transcript_.Add("the cut ends");
    outages_.SetRoleCut(false);
  });
}

}  // namespace quorate::sim::stack
