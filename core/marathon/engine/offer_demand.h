// Tells the master in which roles Marathon needs offers. A role is suppressed
// while no instance waits for one.

#ifndef QUORATE_CORE_MARATHON_ENGINE_OFFER_DEMAND_H_
#define QUORATE_CORE_MARATHON_ENGINE_OFFER_DEMAND_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/api/mesos.pb.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/context.h"
#include "core/marathon/engine/roles.h"
#include "io/clock.h"

namespace quorate::marathon {

// Has --mesos_role and the roles of all definitions in `state`.
mesos::v1::FrameworkInfo FrameworkInfoOf(const EngineOptions& options,
                                         const State& state);

class OfferDemand {
 public:
  // The driver subscribes with `framework`, but with --mesos_role as the only
  // role. This class adds the others; see Roles.
  OfferDemand(Context& context, CallQueue& calls,
              mesos::v1::FrameworkInfo framework);

  // Counts the workloads that wait for offers in `role`. Add also revives.
  void Add(const std::string& role);
  void Remove(const std::string& role);
  // Clears the filters of `role`, because a declined offer may match now.
  void Revive(const std::string& role);

  void OnSubscribed();
  [[deprecated("the master's answers show which roles it has granted")]]
  void OnOffer(const std::string&) {}

  // Sends the calls that the changes of this turn need.
  void Flush();

 private:
  struct Role {
    int waiting = 0;
    bool suppressed = false;
    bool needs_revive = false;
  };

  void UpdateFramework(const Roles::Set& wanted);
  void OnUpdateAnswered(const absl::Status& answer);
  void RetryRefusedLater();
  void SendRevive();
  void MarkChanged();

  Context& context_;
  CallQueue& calls_;
  mesos::v1::FrameworkInfo framework_;
  std::map<std::string, Role> roles_;
  Roles grants_;
  uint64_t subscriptions_ = 0;
  bool changed_ = false;
  bool update_paused_ = false;
  bool revive_paused_ = false;
  io::Timer revive_pause_;
  io::Timer update_pause_;
  io::Timer refused_retry_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_OFFER_DEMAND_H_
