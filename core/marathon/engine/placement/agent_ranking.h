// Orders the offers for the next instance of one app or pod.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_AGENT_RANKING_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_AGENT_RANKING_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <queue>
#include <string>
#include <vector>

#include "core/marathon/engine/agents/offer_pool.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/planning/crowding.h"

namespace quorate::marathon {

class AgentRanking {
 public:
  // Lower is better, and an earlier field outweighs all later ones.
  struct Cost {
    // Launches keep failing here while an instance stays up. Without such an
    // instance the app is at fault, and must still spread when it recovers.
    bool failing = false;
    Crowding::Level crowding;
    int on_agent = 0;  // A host may have several agents.
    int64_t failures = 0;
    // For a Compose service with one instance, the others of that kind in its
    // project that would fail with it.
    int neighbours = 0;
    auto operator<=>(const Cost&) const = default;
  };

  struct Choice {
    OfferSlot* slot = nullptr;
    bool absent = false;  // The offer is only remembered.
    size_t order = 0;     // Decides among equals; lower is better.
  };

  // `spec` is the definition to launch. The references outlive the object.
  AgentRanking(const Context& context, const Workload& workload,
               const RunSpec& spec);

  Cost CostOf(const Agent& agent) const;
  // True if no other agent can be a better choice.
  bool IsIdeal(const Agent& agent) const;
  void AddInstances(const Agent& agent, int count);

  void Push(const Choice& choice);
  // Removes the best choice. No value if only absent ones are left.
  std::optional<Choice> Pop();

 private:
  struct Entry {
    Cost cost;
    int other_versions = 0;  // Such instances on the agent.
    Choice choice;
    bool operator>(const Entry& other) const;
  };
  // The choices of one Crowding domain. Their costs leave out what they share,
  // so that a launch does not outdate all of them.
  using Domain = std::priority_queue<Entry, std::vector<Entry>, std::greater<>>;

  void CountNeighbours(const State& state);
  int OtherVersionsOn(const Agent& agent) const;
  // Brings the best choice to the top, and returns it with its whole cost.
  Entry BestOf(Domain& domain) const;

  const scheduler::LaunchFailures& failures_;
  const Workload& workload_;
  const RunSpec& spec_;
  const bool is_active_;
  const io::WallTime now_;
  // The launch time of the oldest available instance of this version.
  io::WallTime working_since_ = io::WallTime::max();
  Crowding crowding_;
  std::map<std::string, int> on_agent_;
  std::map<std::string, int> neighbours_;  // By host name.
  std::map<std::string, Domain> domains_;
  size_t present_ = 0;  // The choices that are not absent.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_AGENT_RANKING_H_
