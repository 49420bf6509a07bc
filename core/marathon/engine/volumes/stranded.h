// Ends two waits of resident instances that no status update would end:
//
// * The instance is unreachable, and its host returns as another agent.
// * Its volumes are held by a task that Marathon does not know, because the
//   store was restored from a backup.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_STRANDED_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_STRANDED_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/protocol/api/scheduler.pb.h"
#include "io/clock.h"

namespace quorate::marathon {

class StrandedResidents {
 public:
  StrandedResidents(Context& context, CallQueue& calls, OfferDemand& demand,
                    Tracker& tracker);

  // Call after the tracker has seen `status`.
  void OnStatus(const mesos::v1::TaskStatus& status);
  void OnOffers(const mesos::v1::scheduler::Event::Offers& offers);

 private:
  // Null unless the reservation `id` has an instance.
  Instance* InstanceOf(const std::string& id);
  void OnOffer(const mesos::v1::Offer& offer);
  void AskForAllTasksSoon();

  Context& context_;
  CallQueue& calls_;
  OfferDemand& demand_;
  Tracker& tracker_;
  std::map<std::string, std::string> unreachable_;  // The role, by instance id.
  // The stored reservations whose tasks this leader has not yet heard of.
  std::set<std::string> unheard_;
  bool question_pending_ = false;
  io::Timer question_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_STRANDED_H_
