// An instance that is about to be succeeded on its own agent leaves its CPUs
// and memory to the successor. Otherwise a waiting app could take them in
// between, and the service would be down for as long as that one runs.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_KEPT_ROOM_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_KEPT_ROOM_H_

#include <functional>
#include <map>
#include <string>

#include "core/marathon/planning/open_offer.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// True if its next instance is tied to the agent of a named volume or a changed
// upload, or if an upgrade has stopped its last one. Such a launch precedes
// those of other apps.
bool NeedsFormerRoom(const State& state, const Workload& workload);

// The room of the successors that cannot be launched yet, because they wait for
// the end of a task or of a transfer, or for their back-off.
class KeptRoom {
 public:
  // `gets_offers` tells whether the launches of a workload have begun.
  KeptRoom(const State& state,
           const std::function<bool(const std::string& id)>& gets_offers);

  void TakeFrom(OpenOffer& offer) const;

 private:
  std::multimap<std::string, RunSpecPtr> successors_;  // By agent id.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_KEPT_ROOM_H_
