// OfferDemand for a framework whose roles change: it also asks the master for
// each role that it needs, and asks again for those that were refused.

#ifndef QUORATE_CORE_SCHEDULER_ROLE_DEMAND_H_
#define QUORATE_CORE_SCHEDULER_ROLE_DEMAND_H_

#include <functional>
#include <map>
#include <set>
#include <string>

#include "core/scheduler/offer_demand.h"
#include "core/scheduler/roles.h"

namespace quorate::scheduler {

class RoleDemand {
 public:
  struct Options {
    std::string base_role;  // The only role that the driver subscribes with.
    io::Duration min_revive_interval{};
    // Returns the FrameworkInfo with its id. Its roles are ignored.
    std::function<mesos::v1::FrameworkInfo()> describe;
    // Must have Flush called soon. refused() may have changed.
    std::function<void()> on_changed;
  };

  // `clock` and `calls` outlive this object.
  RoleDemand(io::Clock& clock, CallQueue& calls, Options options);

  // Adds a role in which nothing waits, before the first subscription.
  void Declare(const std::string& role);
  // States whether anything waits for offers in `role`.
  void Set(const std::string& role, bool wanted);
  void Revive(const std::string& role) { offers_.Revive(role); }
  void OnSubscribed();
  void OnOffers(int count) { offers_.OnOffers(count); }
  // Asks for the roles that the changes so far need.
  void Flush();

  const std::set<std::string>& wanted() const { return wanted_; }
  // With the master's reasons.
  const std::map<std::string, std::string>& refused() const {
    return grants_.refused();
  }

 private:
  void OnUpdateAnswered(const absl::Status& answer);
  void MarkChanged();

  io::Clock& clock_;
  CallQueue& calls_;
  const Options options_;
  std::set<std::string> wanted_;
  Roles grants_;
  OfferDemand offers_;
  bool changed_ = false;
  bool update_paused_ = false;
  io::Timer update_pause_;
  io::Timer refused_retry_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_ROLE_DEMAND_H_
