// Injects the faults of a run, and tells the checkers what they excuse.
//
// The cluster is *calm* once it has had kRecoveryTime to get over the last
// fault. A cut of one leader disturbs it only when it begins and ends, because
// a standby can take over.

#ifndef QUORATE_SIM_STACK_OUTAGES_H_
#define QUORATE_SIM_STACK_OUTAGES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/stack/product.h"
#include "sim/stack/transcript.h"
#include "sim/swarm/fault_injector.h"

namespace quorate::sim::stack {

class Outages {
 public:
  // Five missed pings (75 s), and an agent's longest back-off (60 s).
  static constexpr io::Duration kRecoveryTime = 140s;

  // All arguments outlive this object.
  Outages(World& world, const Plan& plan, Product& product,
          Transcript& transcript);

  void Begin();
  void End();
  // Looks at the hosts and links, and restarts programs that have exited.
  void Tick();

  // Turns the host off for that long.
  void PowerOff(Node& node, io::Duration time);
  // The operator has done something that the cluster needs time to get over.
  void Disturb() { calm_since_ = world_.now() + kRecoveryTime; }

  // The start of the calm period. It is in the future during a recovery.
  io::Instant calm_since() const { return calm_since_; }
  bool CalmSince(io::Instant time) const { return calm_since_ <= time; }
  bool calm() const { return CalmSince(world_.now()); }
  // Whether the only disturbances since `time` were PowerOff and Disturb.
  bool NoRandomFaultSince(io::Instant time) const {
    return last_random_fault_ < time;
  }
  bool has_role_cut() const { return !role_cut_.empty(); }
  // Whether the host was suspended, or cut off by a random partition, within
  // the last kRecoveryTime. To a prober its instances then looked dead.
  bool WasIsolated(const Host& host) const;
  // For how long the node's program has not run.
  io::Duration Downtime(const Node& node) const;

 private:
  using Nodes = std::vector<const Node*>;
  struct Record {
    std::string fault;  // The fault at the last tick, or empty.
    io::Instant last_running;
    io::Instant isolated_until;
  };

  void AddRoleCuts();
  void CutRoles(const Nodes& side, const Nodes& other, io::Random& random);
  std::string FaultOf(Node& node) const;
  bool IsPartitioned(const Node& node) const;
  uint64_t CountBriefFaults() const;
  void NoteRandomFault();

  World& world_;
  Product& product_;
  Transcript& transcript_;
  FaultInjector injector_;
  std::map<std::string, Record> records_;  // By host name.
  std::set<std::string> powered_off_;
  // The addresses of the links of the current cut by role, in both directions.
  std::set<std::pair<std::string, std::string>> role_cut_;
  bool role_cut_has_standbys_ = false;
  uint64_t brief_faults_ = 0;
  io::Instant last_random_fault_;
  io::Instant calm_since_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_OUTAGES_H_
