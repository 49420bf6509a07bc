// Tells the master in which roles Marathon needs offers. A role is suppressed
// while no instance waits for one.

#ifndef QUORATE_CORE_MARATHON_ENGINE_OFFER_DEMAND_H_
#define QUORATE_CORE_MARATHON_ENGINE_OFFER_DEMAND_H_

#include <map>
#include <string>

#include "core/api/mesos.pb.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/context.h"
#include "io/clock.h"

namespace quorate::marathon {

// Subscribes to --mesos_role and to the roles of all definitions in `state`.
mesos::v1::FrameworkInfo FrameworkInfoOf(const EngineOptions& options,
                                         const State& state);

class OfferDemand {
 public:
  // `framework` is what the driver subscribes with.
  OfferDemand(Context& context, CallQueue& calls,
              mesos::v1::FrameworkInfo framework);

  // Counts the workloads that wait for offers in `role`. Add also revives.
  void Add(const std::string& role);
  void Remove(const std::string& role);
  // Clears the filters of `role`, because a declined offer may match now.
  void Revive(const std::string& role);

  void OnSubscribed();
  void OnOffer(const std::string& role);

  // Sends the calls that the changes of this turn need.
  void Flush();

 private:
  struct Role {
    int waiting = 0;
    bool suppressed = false;
    bool needs_revive = false;
    // The driver's subscription lacks the role, so UPDATE_FRAMEWORK must add
    // it.
    bool added = false;
    // The master is known to have the role.
    bool confirmed = true;
  };

  void UpdateFramework();
  void SendRevive();
  void MarkChanged();

  Context& context_;
  CallQueue& calls_;
  mesos::v1::FrameworkInfo framework_;
  std::map<std::string, Role> roles_;
  bool changed_ = false;
  bool needs_update_ = false;
  bool revive_paused_ = false;
  io::Timer revive_pause_;
  io::Timer update_retry_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_OFFER_DEMAND_H_
