// Asks the master to make room for the instances that no offer fits.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_ROOM_REQUESTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_ROOM_REQUESTS_H_

#include <string>
#include <vector>

#include "core/marathon/engine/placement/launcher.h"
#include "core/scheduler/room_client.h"

namespace quorate::marathon {

class RoomRequests final : private scheduler::RoomClient::Framework {
 public:
  RoomRequests(Context& context, CallQueue& calls, const Launcher& launcher)
      : context_(context),
        launcher_(launcher),
        client_(context.clock, calls, *this) {}

  // Call this at the end of each turn.
  void Watch() {
    if (launcher_.HasWaiting()) client_.Watch();
  }
  void OnAnswer(const wire::RoomAdvice& advice) { client_.OnAdvice(advice); }

 private:
  std::vector<wire::RoomRequest> Waiting() override;
  bool CouldUse(const std::string& id, const mesos::v1::Offer& offer) override;
  void OnExplained(const std::string& id,
                   const std::string& explanation) override;

  Context& context_;
  const Launcher& launcher_;
  scheduler::RoomClient client_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_ROOM_REQUESTS_H_
