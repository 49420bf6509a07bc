// Weighs what the master and Marathon's probes say about the host of an
// instance, and decides whether the instance is suspected and may be replaced.
// A suspicion never kills an instance.

#ifndef QUORATE_CORE_MARATHON_ENGINE_SUSPICIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_SUSPICIONS_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/http/timeout.h"
#include "core/marathon/state/instance.h"
#include "io/clock.h"

namespace quorate::marathon {

// True if a replacement may run beside an instance that is only suspected.
bool AllowsSurplus(const RunSpec& spec);

class Suspicions {
 public:
  // The values for the fields of Instance with the same names.
  struct Assessment {
    Suspicion suspicion = Suspicion::kNone;
    bool inactive = false;
    bool address_reused = false;
    bool operator==(const Assessment&) const = default;
  };

  // `asks_master` is EngineOptions::replace_on_suspicion. `reassess` is called
  // from the event loop when the assessment of any instance may have changed.
  Suspicions(io::Clock& clock, bool asks_master,
             std::function<void()> reassess);

  void OnSubscribed();
  void OnDisconnected();
  // Takes the master's list (core/wire/suspected_agents.h). Returns true if an
  // agent has left it.
  bool OnSuspectedAgents(absl::string_view list);
  // Returns true if the agent was on that list, which an offer outdates.
  bool OnOffer(const std::string& agent_id);
  // Notes which agent has the address of an instance that the master reports.
  void OnReported(const Instance& instance);

  Assessment Assess(const Instance& instance) const;
  // True if the instance's agent is on the master's list.
  bool IsListed(const Instance& instance) const;
  // For an instance that has returned after its replacement became available.
  // True for about a second from the first call. A rebooted agent makes offers
  // before it reports that its tasks are gone, and a dead instance must not
  // displace a live one.
  bool IsOnProbation(const Instance& instance);

 private:
  bool IsSuspected(const Instance& instance) const;
  void ReassessSoon();

  io::Clock& clock_;
  const bool asks_master_;
  const std::function<void()> reassess_;
  // No value until the master has sent its list during this subscription.
  std::optional<std::set<std::string>> suspected_agents_;
  // The subscription is old enough that every live agent has been reported.
  bool agents_overdue_ = false;
  // For the address of each agent that has been unreachable, the id of the
  // agent that was last seen there.
  std::map<std::pair<std::string, int>, std::string> agent_at_;
  // By instance id: whether the probation still lasts.
  std::map<std::string, bool> probations_;
  io::Timer probation_end_;
  io::Timer list_wait_;
  http::Timeout agents_wait_;
  io::Timer reassessment_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_SUSPICIONS_H_
