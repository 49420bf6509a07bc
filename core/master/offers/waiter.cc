#include "core/master/offers/waiter.h"

#include <algorithm>

#include "core/base/mutation.h"
#include "core/master/allocator/quota_book.h"

namespace quorate::master {

bool Waiter::EndTurnIfOver(const RoomPlan& plan, io::Instant now) {
  constexpr io::Duration kTimeToLaunch = std::chrono::seconds(15);
  constexpr io::Duration kLongestTurn = std::chrono::hours(24);
  if (!plan.ending.empty()) {
    hold->complete_since.reset();
  } else if (!hold->complete_since) {
    hold->complete_since = now;
  }
  if (hold->complete_since) {
    if (now < *hold->complete_since + kTimeToLaunch) return false;
    holds_from = now + turn;
  } else if (now < hold->since + turn) {
    return false;
  }
  turn = std::min(4 * turn, kLongestTurn);
  collects_from = now + kWaitLimit;
  hold.reset();
  return true;
}

Precedence::Precedence(const Waiter& waiter, const std::vector<Waiter*>& all,
                       size_t agents, io::Instant now)
    : waiter_(waiter), may_hold_(now >= waiter.holds_from) {
  const bool is_urgent = waiter.hold && waiter.hold->is_urgent;
  size_t collecting = 0, in_role = 0;
  bool is_paused = false;
  for (const Waiter* other : all) {
    if (other == &waiter || !other->hold) continue;
    const Waiter::Hold& hold = *other->hold;
    const bool same_role = allocator::TopLevel(other->need.role) ==
                           allocator::TopLevel(waiter.need.role);
    if (hold.is_urgent) {
      if (is_urgent && waiter.hold->number < hold.number) continue;
      held_[hold.agent_id] += other->need.size;
    } else {
      if (waiter.place < other->place) continue;
      if (!hold.awaits_quota) {
        held_.try_emplace(hold.agent_id);
        ++collecting;
        in_role += same_role;
      }
    }
    is_paused |= same_role && hold.pauses_role;
  }
  may_pause_role_ = now >= waiter.collects_from && !is_paused;
  may_collect_ = may_pause_role_ &&
                 collecting < std::max<size_t>(1, agents / 4) &&
                 in_role < std::max<size_t>(1, agents / 8) &&
                 !Mutated(NamedBug("room.never_collected"));
}

RoomSize Precedence::Promised(const std::string& agent_id) const {
  const auto held = held_.find(agent_id);
  return held == held_.end() ? RoomSize{} : held->second;
}

bool Precedence::Allows(const RoomPlan& plan) const {
  if (plan.awaits_quota) return may_hold_ && may_pause_role_;
  return may_hold_ && (waiter_.IsUrgent(plan) ||
                       (may_collect_ && !held_.contains(plan.agent->id)));
}

}  // namespace quorate::master
