// Asks the master for the roles of the apps and pods, and for offers in the
// roles in which instances wait.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENTS_OFFER_DEMAND_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENTS_OFFER_DEMAND_H_

#include <map>
#include <string>

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/scheduler/role_demand.h"
#include "io/clock.h"

namespace quorate::marathon {

// Has --mesos_role and the roles of all definitions in `state`.
mesos::v1::FrameworkInfo FrameworkInfoOf(const EngineOptions& options,
                                         const State& state);

class OfferDemand {
 public:
  // The driver subscribes with `framework`, but with --mesos_role as the only
  // role. This class adds the others; see scheduler::Roles.
  OfferDemand(Context& context, CallQueue& calls,
              mesos::v1::FrameworkInfo framework);

  // Counts the workloads that wait for offers in `role`. Add also revives.
  void Add(const std::string& role);
  void Remove(const std::string& role);
  // Clears the filters of `role`, because a declined offer may match now.
  void Revive(const std::string& role);

  void OnSubscribed();
  void OnOffers(int count) { offers_.OnOffers(count); }

  // Asks for the roles that the changes of this turn need.
  void Flush();

 private:
  std::map<std::string, int> waiting_;  // Workloads, by role.
  scheduler::RoleDemand offers_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENTS_OFFER_DEMAND_H_
