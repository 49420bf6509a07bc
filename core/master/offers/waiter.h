// A task for which a framework has requested room, and the rules that decide
// between the holds of several such tasks.

#ifndef QUORATE_CORE_MASTER_OFFERS_WAITER_H_
#define QUORATE_CORE_MASTER_OFFERS_WAITER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/master/offers/room_planner.h"
#include "io/clock.h"

namespace quorate::master {

struct Waiter {
  // Room is collected for a request of this age.
  static constexpr std::chrono::seconds kWaitLimit{15};
  static constexpr std::chrono::minutes kFirstTurn{2};

  struct Hold {
    std::string agent_id;
    // It is for a service that is short of instances, and waits for no task to
    // end by itself. Such holds are served in the order of `number`.
    bool is_urgent = false;
    uint64_t number = 0;
    bool pauses_role = false;
    io::Instant since;
    bool awaits_quota = false;  // As in RoomPlan.
    std::optional<io::Instant> complete_since;
  };

  bool IsUrgent(const RoomPlan& plan) const {
    return need.may_preempt && !plan.collects;
  }
  // Gives up the hold, whose current plan is `plan`, if it has lasted a whole
  // turn or if the room is there and is not used. A hold keeps jobs waiting,
  // and nobody knows whether a task will ever end. The next turn is longer, so
  // tasks of any length are waited for in the end.
  bool EndTurnIfOver(const RoomPlan& plan, io::Instant now);

  std::string framework_id;
  std::string id;
  RoomNeed need;
  int64_t launches = 0;
  uint64_t place = 0;  // In the line; a lower one has waited longer.
  io::Instant collects_from;
  io::Instant holds_from;
  io::Duration turn = kFirstTurn;
  std::optional<Hold> hold;

  io::Instant next_survey;
  size_t refused = 0;  // The framework has refused this many of the best plans.
  std::map<std::string, size_t> proposed;  // The number of victims, by agent.
};

// What the holds of the others leave to one waiter. An urgent hold precedes all
// others, and otherwise the longer wait does. At most a quarter of the agents
// collect room, and at most half of those for one role; one always may.
class Precedence {
 public:
  Precedence(const Waiter& waiter, const std::vector<Waiter*>& all,
             size_t agents, io::Instant now);

  // The room on the agent that urgent holds get first.
  RoomSize Promised(const std::string& agent_id) const;
  bool Allows(const RoomPlan& plan) const;

 private:
  const Waiter& waiter_;
  std::map<std::string, RoomSize> held_;  // By agent.
  bool may_hold_ = false;
  bool may_pause_role_ = false;
  bool may_collect_ = false;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_WAITER_H_
