// Weighs what the master and Marathon's probes say about the host of an
// instance, and decides whether the instance is suspected and may be replaced.
// A suspicion never kills an instance.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SUSPICIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SUSPICIONS_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/base/http/timeout.h"
#include "core/marathon/state/agent_table.h"
#include "core/marathon/state/instance.h"
#include "io/clock.h"

namespace quorate::marathon {

// True if a replacement may run beside an instance that is only suspected.
bool AllowsSurplus(const Instance& instance);

class Suspicions {
 public:
  // The values for the fields of Instance with the same names.
  struct Assessment {
    Suspicion suspicion = Suspicion::kNone;
    bool inactive = false;
    bool address_reused = false;
    bool operator==(const Assessment&) const = default;
  };

  // `agents` outlives this object. `reassess` is called
  // from the event loop when the assessment of any instance may have changed.
  Suspicions(io::Clock& clock, const AgentTable& agents,
             std::function<void()> reassess);

  void OnSubscribed();
  void OnDisconnected();
  // Call this when the table's suspects have changed.
  void ReassessSoon();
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

  io::Clock& clock_;
  const AgentTable& agents_;
  const std::function<void()> reassess_;
  // The subscription is old enough that every live agent has been reported.
  bool agents_overdue_ = false;
  // For the address of each agent that has been unreachable, the id of the
  // agent that was last seen there.
  std::map<std::pair<std::string, int>, std::string> agent_at_;
  // By instance id: whether the probation still lasts.
  std::map<std::string, bool> probations_;
  io::Timer probation_end_;
  http::Timeout agents_wait_;
  io::Timer reassessment_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SUSPICIONS_H_
