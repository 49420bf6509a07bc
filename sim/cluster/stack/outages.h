// The record of a run's faults, and of what each of them exempts in the
// scripts.
//
// A fault impairs some parts of the cluster (path.h), while it lasts and for
// the time in which the manual lets them recover. Which parts depends on who
// leads: the death of a standby impairs nothing but the requests that it had,
// and that of a leader impairs its service only for one failover.

#ifndef QUORATE_SIM_CLUSTER_STACK_OUTAGES_H_
#define QUORATE_SIM_CLUSTER_STACK_OUTAGES_H_

#include <array>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/cluster/stack/instances.h"
#include "sim/cluster/stack/path.h"
#include "sim/cluster/stack/product.h"
#include "sim/swarms/fault_injector.h"

namespace quorate::sim::stack {

class Outages {
 public:
  using Effect = FaultInjector::Report::Effect;

  // A program reconnects, catches up and reports within this time.
  static constexpr io::Duration kRecovery = 10s;
  // After a cut, retransmissions and back-offs add as long as it lasted, up to
  // this. After other faults they add a quarter of that.
  static constexpr io::Duration kLongestBackOff = 60s;
  // Some agents and frameworks take 15 s to notice that a master is silent.
  static constexpr io::Duration kMasterFailover = 20s;
  static constexpr io::Duration kFrameworkFailover = 5s;
  // A leader that is cut off notices that after at most 75 s.
  static constexpr io::Duration kHandOver = 75s;
  // An agent is suspected 8 s after an unanswered ping, and a failing instance
  // is noticed as soon. Without suspicion, it is unreachable after 75 to 90 s.
  static constexpr io::Duration kSuspicion = 12s;
  static constexpr io::Duration kUnreachable = 95s;
  // A replacement starts and passes its health check.
  static constexpr io::Duration kReplacement = 20s;

  // All arguments outlive this object.
  Outages(World& world, const Plan& plan, Product& product,
          const Instances& instances);

  // Records a fault that has just begun.
  void Add(const FaultInjector::Report& fault);
  // The program of `node` has ended. It is down until it runs again.
  void AddExit(Node& node);
  // Delays all parts for `time`, and then for the longest back-off.
  void AddGeneral(const char* reason, io::Duration time);

  // All links are slow until Heal.
  void AddSlowNetwork();
  // A cut between roles impairs all parts only while a leader has to hand over:
  // when it begins and ends, and after each failover. A server that it parts
  // from the leading master is impaired throughout.
  void SetRoleCut(bool lasts, const Node* without_master = nullptr);
  // All faults have been healed.
  void Heal();

  // The operator has made Marathon hand over.

  void NoteMarathonFailover();
  // An instance on `agent` has been made to fail.
  void NoteLoss(const Host& agent);

  // Follows the leaders and the faults that last. Call it several times a
  // second.
  void Tick();

  // Why something on `path` may have failed between `since` and now, or null.
  const char* ExemptionFor(const Path& path, io::Instant since);
  // A check that depends on this goes uncounted; it should use Stack::Breaks.
  bool IsClear(const Path& path, io::Instant since) {
    return ExemptionFor(path, since) == nullptr;
  }
  // When work on `path` may have been decided that took effect after `time`.
  io::Instant HeldUpSince(const Path& path, io::Instant time);

  // The time in which the cluster notices that an agent is silent.
  io::Duration detection() const {
    return suspects_ ? kSuspicion : kUnreachable;
  }

 private:
  struct Outage {
    Effect effect;
    const Host* host;
    const Host* peer;  // Null unless it is a fault of a link.
    io::Instant began;
    io::Instant ends;
    const Node* exited = nullptr;  // Set while that program has not restarted.
    // From these times on, a silent agent gets no launches, and its instances
    // have been replaced.
    io::Instant noticed = {};
    io::Instant replaced = {};

    io::Duration Recovery(io::Instant now) const;
    bool IsSilence() const;
    bool Joins(const Host& a, const Host& b) const;
    bool Touches(const Host& node) const;
  };
  // The latest unbroken interval in which a part was impaired.
  struct Exemption {
    io::Instant from;
    io::Instant until = io::Instant::min();
    const char* reason = nullptr;
    // The same for the faults that do more than delay work.
    io::Instant breaks_until = io::Instant::min();
    const char* break_reason = nullptr;
  };
  enum Harm { kDelays, kBreaks };
  struct NodeExemptions {
    Exemption program;

    Exemption loss;  // Instances that have ended there may not be replaced yet.
  };
  struct Service {
    std::vector<const Node*> members;
    std::function<const Node*()> find_leader;
    const Node* leader = nullptr;  // The latest.
  };
  using Visitor = std::function<void(const Exemption&)>;

  void Record(const Outage& outage);
  void Assess();
  bool FollowLeaders();
  void AssessOnset(const Outage& outage);
  void AssessService(int service);
  void AssessPrograms(const Outage& outage);
  // Returns whether the outage impairs that agent.
  bool AssessAgent(Outage& outage, const AgentNode& agent);
  // Whether the outage, or the recovery from it, goes on.
  bool Lasts(const Outage& outage) const;
  void FailOver(int service);
  // The frameworks suffer `inherited` from a fault of the masters.
  void ImpairService(int service, const char* reason, io::Duration time,
                     Harm inherited = kBreaks);
  void Impair(Exemption& exemption, const char* reason, io::Duration time,
              Harm harm = kBreaks) const;
  bool IsImpaired(Path::Part part) const;
  void Visit(const Path& path, io::Instant since, const Visitor& visit);
  void VisitApp(const std::string& prefix, io::Instant since,
                const Visitor& visit);

  World& world_;
  Product& product_;
  const Instances& instances_;
  const bool suspects_;              // Marathon has --replace_on_suspicion.
  std::array<Service, 3> services_;  // By Path::Part.
  std::vector<Outage> outages_;      // Those that still have an effect.
  // Links whose next connection will break, and how many have broken so far.
  std::vector<Outage> doomed_links_;
  uint64_t broken_links_ = 0;
  bool has_role_cut_ = false;
  const Node* without_master_ = nullptr;

  Exemption general_;

  std::array<Exemption, Path::kParts> parts_;
  std::map<std::string, NodeExemptions> nodes_;  // By name.
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_OUTAGES_H_
