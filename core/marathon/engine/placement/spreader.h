// Distributes new instances of one app or pod over the offers of one event.
// Each goes to the agent that AgentRanking prefers, and among equals to the
// fullest, which keeps large agents free for large tasks.
//
// An event may lack the best agent, because Marathon has just declined its
// offer or another framework holds it. An instance is held back if the latest
// offer of such an agent would have been the better choice.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_SPREADER_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_SPREADER_H_

#include <functional>
#include <vector>

#include "core/marathon/engine/agents/offer_pool.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/placement/agent_ranking.h"

namespace quorate::marathon {

class Spreader {
 public:
  struct Request {
    const Workload& workload;
    const RunSpec& spec;
    int wanted = 0;
    const LatestOffers* latest = nullptr;  // If null, nothing is held back.
    std::function<bool(const OfferSlot&)> fits;
    std::function<void(OfferSlot&)> launch;
  };
  struct Result {
    int launched = 0;
    int held_back = 0;
  };

  // An offer that does not fit is not tried again in the same call.
  static Result Place(const Context& context, const Request& request,
                      OfferPool& pool);

 private:
  using Choice = AgentRanking::Choice;

  Spreader(const Context& context, const Request& request);

  bool done() const {
    return result_.launched + result_.held_back == request_.wanted;
  }
  void ConsiderPresent(const OfferPool& pool);
  void ConsiderAbsent();
  // Uses an ideal agent at once, so that a small app needs no look at all
  // offers. Ranks any other.
  void Consider(OfferSlot& slot, bool absent);
  void UseRanked();
  void Use(Choice choice);

  const Request& request_;
  const int max_per_offer_;
  AgentRanking ranking_;
  size_t considered_ = 0;
  std::vector<OfferSlot*> used_;
  Result result_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_SPREADER_H_
