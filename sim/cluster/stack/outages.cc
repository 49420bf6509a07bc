#include "sim/cluster/stack/outages.h"

#include <algorithm>
#include <set>
#include <utility>

namespace quorate::sim::stack {
namespace {

// Without suspicion, a new master waits for --agent_reregister_timeout.
constexpr io::Duration kReregisterTimeout = 11min;
// The time in which a request that is under way notices the end of its server.
constexpr io::Duration kInstant = 1s;

struct ServiceReasons {
  const char* failover;
  const char* minority;
  const char* leader;
};
constexpr ServiceReasons kServiceReasons[] = {
    {"the masters fail over", "the masters have no sound majority",
     "the leading master is slow, or its disk has a fault"},
    {"Marathon fails over", "Marathon has no sound majority",
     "the leading Marathon is slow, or its disk has a fault"},
    {"Chronos fails over", "Chronos has no sound majority",
     "the leading Chronos is slow, or its disk has a fault"}};
constexpr char kLinkReason[] = "a link on the path has a fault";
constexpr char kRelayReason[] = "a server that may have had it has a fault";
constexpr char kHandOverReason[] = "a leader that is cut off has to hand over";

}  // namespace

io::Duration Outages::Outage::Recovery(io::Instant now) const {
  const io::Duration back_off =
      std::min(std::min(now, ends) - began, kLongestBackOff);
  return kRecovery + (effect == Effect::kCut ? back_off : back_off / 4);
}

// The cluster can tell that a part is silent, but not that it is merely unwell.
bool Outages::Outage::IsSilence() const {
  return effect == Effect::kStopped || effect == Effect::kCut;
}

bool Outages::Outage::Joins(const Host& a, const Host& b) const {
  return peer != nullptr && a.ip() != b.ip() && Touches(a) && Touches(b);
}

bool Outages::Outage::Touches(const Host& node) const {
  if (peer == nullptr) return host == &node && effect != Effect::kBadClock;
  return host->ip() == node.ip() || peer->ip() == node.ip();
}

Outages::Outages(World& world, const Plan& plan, Product& product,
                 const Instances& instances)
    : world_(world),
      product_(product),
      instances_(instances),
      suspects_(plan.at("init-settings") != 0) {
  const auto service = [](const auto& members, auto& group) {
    return Service{{members.begin(), members.end()},
                   [&group]() -> const Node* { return group.Leader(); },
                   group.Leader()};
  };
  services_ = {service(product.cluster.masters(), product.cluster),
               service(product.marathon.instances(), product.marathon),
               service(product.chronos.instances(), product.chronos)};
}

void Outages::Add(const FaultInjector::Report& fault) {
  const io::Instant now = world_.now();
  const Outage outage = {fault.effect, fault.host, fault.peer, now,
                         now + fault.time};
  if (fault.effect == Effect::kNextLink) return doomed_links_.push_back(outage);
  Record(outage);
}

void Outages::AddExit(Node& node) {
  Record({Effect::kStopped, &node, nullptr, world_.now(), io::Instant::max(),
          &node});
}

void Outages::Record(const Outage& outage) {
  outages_.push_back(outage);
  outages_.back().noticed = outage.began + detection();
  AssessOnset(outage);
  Assess();
}

void Outages::AddGeneral(const char* reason, io::Duration time) {
  Impair(general_, reason, time + kLongestBackOff + kRecovery, kDelays);
  // A deployment of a Compose file needs some agent to look its images up.
  Impair(parts_[Path::kLaunches], reason, time + kRecovery);
}

void Outages::AddSlowNetwork() {
  Impair(general_, "all links are slow", 24 * 60min);
}

void Outages::SetRoleCut(bool lasts, const Node* without_master) {
  without_master_ = without_master;
  has_role_cut_ = lasts;
  AddGeneral(kHandOverReason, lasts ? kHandOver : 0s);
}

void Outages::Heal() {
  for (Outage& outage : outages_) {
    if (outage.exited == nullptr)
      outage.ends = std::min(outage.ends, world_.now());
  }
  const io::Instant end = world_.now() + kLongestBackOff + kRecovery;
  general_.until = std::min(general_.until, end);
  general_.breaks_until = std::min(general_.breaks_until, end);
}

void Outages::NoteMarathonFailover() { FailOver(Path::kMarathon); }

void Outages::NoteLoss(const Host& agent) {
  Impair(nodes_[agent.name()].loss, "an instance has just failed", 1s);
}

void Outages::Tick() {
  FollowLeaders();
  Assess();
}

// Returns whether anything has changed.
bool Outages::FollowLeaders() {
  bool changed = false;
  for (int i = Path::kMasters; i <= Path::kChronos; ++i) {
    Service& service = services_[i];
    const Node* const leader = service.find_leader();
    if (leader == service.leader) continue;
    changed = true;
    const auto deposes = [&](const Outage& outage) {
      return service.leader != nullptr && outage.Touches(*service.leader);
    };
    // A leader that goes without a cause exempts nothing.
    if (std::ranges::any_of(outages_, deposes) ||
        world_.now() <= general_.until)
      FailOver(i);
    if (has_role_cut_) AddGeneral(kHandOverReason, 0s);
    service.leader = leader;
  }
  const uint64_t broken = world_.faults().of(Fault::kFirstBytesLost);
  if (std::exchange(broken_links_, broken) == broken) return changed;
  for (const Outage& link : doomed_links_) {
    Record(
        {Effect::kBadLink, link.host, link.peer, world_.now(), world_.now()});
  }
  return true;
}

void Outages::AssessOnset(const Outage& outage) {
  for (int i = Path::kMasters; i <= Path::kChronos; ++i) {
    const Service& service = services_[i];
    for (const Node* member : service.members) {
      if (!outage.Touches(*member)) continue;
      Impair(parts_[Path::kMasterRelays + i], kRelayReason, kInstant);
      // During a failover, any member may just have been elected.
      if (outage.effect == Effect::kStopped &&
          (member == service.leader || IsImpaired(Path::Part(i))))
        FailOver(i);
    }
  }
}

void Outages::Assess() {
  const io::Instant now = world_.now();
  for (Outage& outage : outages_) {
    if (outage.exited == nullptr || !outage.exited->running()) continue;
    outage.exited = nullptr;
    outage.ends = now;
  }
  std::erase_if(outages_, [this, now](const Outage& outage) {
    return !Lasts(outage) && now > outage.replaced;
  });
  if (has_role_cut_) Impair(parts_[Path::kLinks], kLinkReason, kInstant);
  if (without_master_ != nullptr)
    Impair(nodes_[without_master_->name()].program, kLinkReason, kInstant);
  if (outages_.empty()) return;
  for (int i = Path::kMasters; i <= Path::kChronos; ++i) AssessService(i);
  for (const Outage& outage : outages_) AssessPrograms(outage);
  size_t impaired = 0;
  for (const AgentNode* agent : product_.cluster.agents()) {
    bool is_impaired = false;
    for (Outage& outage : outages_) is_impaired |= AssessAgent(outage, *agent);
    impaired += is_impaired ? 1 : 0;
  }
  if (impaired == product_.cluster.agents().size())
    Impair(parts_[Path::kLaunches], "no agent is sound", kInstant);
}

void Outages::AssessService(int i) {
  const Service& service = services_[i];
  const Node* const leader = service.leader;
  const Node* const master = services_[Path::kMasters].leader;
  std::set<std::string> unsound;
  for (const Outage& outage : outages_) {
    if (!Lasts(outage)) continue;
    for (const Node* member : service.members) {
      if (!outage.Touches(*member)) continue;
      if (outage.peer == nullptr || leader == nullptr ||
          outage.Joins(*member, *leader))
        unsound.insert(member->name());
      if (outage.IsSilence()) continue;
      Impair(parts_[Path::kMasterRelays + i], kRelayReason, kInstant);
      if (outage.peer == nullptr && member == leader)
        ImpairService(i, kServiceReasons[i].leader, kInstant);
    }
    if (leader != nullptr && master != nullptr &&
        outage.Joins(*leader, *master))
      ImpairService(i, "the link between two leaders has a fault", kInstant);
  }
  if (2 * unsound.size() >= service.members.size())
    ImpairService(i, kServiceReasons[i].minority, kInstant);
}

void Outages::AssessPrograms(const Outage& outage) {
  if (!Lasts(outage)) return;
  if (outage.effect == Effect::kBadClock)
    return Impair(parts_[Path::kClocks], "a clock is wrong", kInstant);
  const bool is_link = outage.peer != nullptr;
  if (is_link) Impair(parts_[Path::kLinks], kLinkReason, kInstant);
  for (const Node* node : product_.nodes) {
    if (!outage.Touches(*node)) continue;
    NodeExemptions& exemptions = nodes_[node->name()];

    if (dynamic_cast<const AgentNode*>(node) != nullptr) continue;
    const char* const reason =
        is_link ? kLinkReason : "a server on the path has a fault";
    Impair(exemptions.program, reason, kInstant);
    Impair(parts_[Path::kServers], reason, kInstant);
  }
}

bool Outages::AssessAgent(Outage& outage, const AgentNode& agent) {
  const io::Instant now = world_.now();
  const auto parts_from = [&](int service) {
    const Node* const leader = services_[service].leader;
    return leader == nullptr || outage.Joins(agent, *leader);
  };
  if (!outage.Touches(agent) ||
      (outage.peer != nullptr && !parts_from(Path::kMasters) &&
       !parts_from(Path::kMarathon)))
    return false;
  NodeExemptions& exemptions = nodes_[agent.name()];
  const Harm harm = outage.IsSilence() ? kDelays : kBreaks;
  // Only working leaders can notice a silence, or replace an instance.
  if (now <= outage.noticed && IsImpaired(Path::kMarathon)) {
    const bool waits = !suspects_ && IsImpaired(Path::kMasters);
    outage.noticed = std::max(outage.noticed,
                              now + (waits ? kReregisterTimeout : detection()));
  }
  // Marathon's own probes lead to a replacement later than the master's pings.
  const bool is_pinged = outage.peer == nullptr || parts_from(Path::kMasters);
  const bool is_unnoticed =
      Lasts(outage) &&
      (now <= outage.noticed || !outage.IsSilence() || !is_pinged);
  if (is_unnoticed) {
    Impair(parts_[Path::kLaunches],
           "an agent that may get a launch has a fault", kInstant, harm);
  }
  if (is_unnoticed || (now <= outage.replaced && (IsImpaired(Path::kMarathon) ||
                                                  IsImpaired(Path::kLaunches))))
    outage.replaced = now + kReplacement;
  if (now <= outage.replaced)
    Impair(exemptions.loss, "an instance's host has just failed", kInstant,
           kDelays);
  if (!Lasts(outage)) return false;
  const char* const reason = outage.peer != nullptr
                                 ? "an agent on the path is cut from a leader"
                                 : "an agent on the path has a fault";
  Impair(exemptions.program, reason, kInstant, harm);
  Impair(parts_[Path::kAgents], reason, kInstant, harm);
  return true;
}

bool Outages::Lasts(const Outage& outage) const {
  const io::Instant now = world_.now();
  return now <= outage.ends || now <= outage.ends + outage.Recovery(now);
}

void Outages::FailOver(int service) {
  ImpairService(
      service, kServiceReasons[service].failover,
      service == Path::kMasters ? kMasterFailover : kFrameworkFailover,
      kDelays);
}

void Outages::ImpairService(int service, const char* reason, io::Duration time,
                            Harm inherited) {
  Impair(parts_[service], reason, time);
  if (service != Path::kMasters) return;
  for (const int framework : {Path::kMarathon, Path::kChronos})
    Impair(parts_[framework], reason, time, inherited);
}

void Outages::Impair(Exemption& exemption, const char* reason,
                     io::Duration time, Harm harm) const {
  const io::Instant now = world_.now();
  if (now > exemption.until) exemption.from = now;
  if (now + time > exemption.until) {
    exemption.until = now + time;
    exemption.reason = reason;
  }
  if (harm == kBreaks && now + time > exemption.breaks_until) {
    exemption.breaks_until = now + time;
    exemption.break_reason = reason;
  }
}

bool Outages::IsImpaired(Path::Part part) const {
  return world_.now() <= std::max(parts_[part].until, general_.until);
}

// Calls `visit` with each exemption on the path that has applied since `since`.
void Outages::Visit(const Path& path, io::Instant since, const Visitor& visit) {
  if (FollowLeaders()) Assess();
  const Visitor offer = [&](const Exemption& exemption) {
    if ((path.with_delays_ ? exemption.until : exemption.breaks_until) >= since)
      visit(exemption);
  };

  if (path.parts_.any() || !path.apps_.empty() || !path.programs_.empty())
    offer(general_);
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (path.parts_[i]) offer(parts_[i]);
  }
  for (const Host* node : path.programs_) {
    // A command that names a host may be refused while that host is silent.
    Exemption exemption = nodes_[node->name()].program;
    exemption.breaks_until = exemption.until;
    exemption.break_reason = exemption.reason;
    offer(exemption);
  }

  for (const std::string& prefix : path.apps_) VisitApp(prefix, since, offer);
}

void Outages::VisitApp(const std::string& prefix, io::Instant since,
                       const Visitor& visit) {
  std::set<std::string> seen;
  const std::deque<Instance>& history = instances_.history();
  for (auto each = history.rbegin(); each != history.rend(); ++each) {
    if (!each->app.starts_with(prefix)) continue;
    const NodeExemptions& exemptions = nodes_[each->host->name()];
    // An instance that has no successor may be waiting for its host.
    const bool is_awaited =
        seen.insert(each->app).second && each->wait_status != 0;
    if (!each->ended || *each->ended >= since || is_awaited) {
      visit(exemptions.program);
    }
    if (!each->ended || *each->ended + kInstant >= exemptions.loss.from)
      visit(exemptions.loss);
  }
}

const char* Outages::ExemptionFor(const Path& path, io::Instant since) {
  const char* reason = nullptr;
  Visit(path, since, [&](const Exemption& exemption) {
    if (reason == nullptr)
      reason = path.with_delays_ ? exemption.reason : exemption.break_reason;
  });
  return reason != nullptr ? reason : path.reason_;
}

io::Instant Outages::HeldUpSince(const Path& path, io::Instant time) {
  io::Instant earliest = time;
  Visit(path, time, [&earliest](const Exemption& exemption) {
    earliest = std::min(earliest, exemption.from);
  });
  return earliest;
}

}  // namespace quorate::sim::stack
