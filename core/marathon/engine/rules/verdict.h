// Decides whether a service works, as a pure function of what was observed.
//
//   const ServiceVerdict verdict = JudgeService(observations);
//   if (verdict.state == ServiceVerdict::kFailed) ... verdict.text ...
//
// A verdict is kUnknown until the uptime, the ports and a connection were each
// observed, or waived for a reason that the verdict names. Silence never
// becomes kServing or kFailed by waiting. Each cause has its own clock, which
// runs only while that cause is observed, so an outage or a slow earlier phase
// uses up no deadline.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_VERDICT_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_VERDICT_H_

#include <array>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/marathon/engine/rules/port_demand.h"
#include "io/clock.h"

namespace quorate::marathon {

// The time that a service has to become healthy or to open its ports, unless it
// has a deadline of its own.
inline constexpr io::Duration kTimeToSettle = std::chrono::minutes(5);

// How long each cause has been observed.
class CauseClocks {
 public:
  io::Duration operator[](ServiceCause cause) const {
    return times_[static_cast<size_t>(cause)];
  }
  void Add(ServiceCause cause, io::Duration time) {
    times_[static_cast<size_t>(cause)] += time;
  }

 private:
  std::array<io::Duration, static_cast<size_t>(ServiceCause::kLast) + 1>
      times_ = {};
};

struct InstanceObservation {
  enum Process {
    kUp,
    kLaunching,
    kInHook,
    kYoung,      // It has yet to run for its minimum uptime.
    kRestarted,  // The same, after an exit.
    kDown,
    kSilent,  // Its host does not answer.
  };
  enum Health { kUnchecked, kPending, kPassed, kFailing };
  enum Sockets {
    kListed,
    kUnanswered,
    kHidden,  // Its agent cannot see them, or they do not matter.
  };

  Process process = kUp;
  Health health = kUnchecked;
  Sockets sockets = kListed;
  PortSet open = {};
  bool replaces = false;  // It takes over only when its ports are open.
  bool is_old = false;    // It has long finished starting.
  CauseClocks waited = {};
  std::string task_id = {};
};

struct BalancerObservation {
  enum State {
    kSilent,
    kLoading,  // Its HAProxy does not have the definition yet.
    kProbing,
    kLoaded,  // It has no connection to try.
    kUnable,  // Its rights or its limit keep it from trying one.
    kConnected,
    kCannotConnect,
  };

  State state = kSilent;
  std::string name = {};
  std::string refusal = {};  // A sentence about a route that it cannot serve.
};

// What Chronos has of a scheduled service.
struct JobObservation {
  enum State { kHeld, kUnverified, kUnconfirmed, kRefused };

  State state = kHeld;
  std::string refusal = {};
  io::Duration age = {};  // Since its project was last deployed.
};

// What decides whether a new instance may take over without its ports.
struct SuccessionObservations {
  bool replaces_instances = true;   // Otherwise it is only added.
  bool has_predecessor = true;      // Another instance may be serving.
  bool is_in_step = false;          // A deployment waits for it.
  bool decides_deployment = false;  // Its failure would end that deployment.
  bool is_unproven = false;
};

struct ServiceObservations {
  enum Primary {
    kNoElection,  // It needs none, or its definition is proven already.
    kElected,
    kAway,          // It keeps the role, but no load balancer can try it.
    kLost,          // Its clients have been served before.
    kNeverElected,  // The user may have to start the first election.
  };

  std::vector<InstanceObservation> instances;
  // Empty unless the service needs the confirmation of a load balancer.
  std::vector<BalancerObservation> balancers = {};
  PortDemand ports = {};
  CauseClocks waited = {};

  bool is_wanted = true;  // Some instance should run.
  bool is_suspended = false;
  bool is_deploying = true;
  std::optional<io::Duration> deadline = {};  // The definition's own.
  bool has_data = false;
  // These two take any length of time: a new version converts its data before
  // it listens, and a replica copies its data before it is healthy.
  bool may_convert_data = false;
  bool may_copy_data = false;
  // Instances serve, but none has yet told its ports.
  bool awaits_predecessor = false;
  std::string taken_port = {};  // A load balancer's sentence about one.
  bool retries_port = false;    // The project was deployed again since.
  ServiceCause stored_failure = ServiceCause::kNone;
  std::string stored_text = {};
  JobObservation job = {};
  Primary primary = kNoElection;
  io::Duration start_period = {};  // That of its health check.
  bool has_callers = true;  // It declares a port, or a service depends on it.
  bool starts_first = false;
  SuccessionObservations succession = {};
};

struct ServiceVerdict {
  // A later one outweighs an earlier one.
  enum State { kServing, kUnknown, kStarting, kFailed };

  // True if further waiting is of no use.
  bool HasExpired() const {
    return state == kFailed || time_left == io::Duration::zero();
  }

  State state = kUnknown;
  ServiceCause cause = ServiceCause::kNone;
  // A wait without this deadline becomes the problem deployment_stuck.
  std::optional<io::Duration> time_left = {};
  // Two clauses, for the causes that concern ports and routes.
  std::string text = {};
  std::string remedy = {};
  std::string task_id = {};  // The instance that shows the cause, if any.
  int port = 0;  // One that it lacks. With kServing, it has been given up.
  // With kServing, the evidence that it has done without.
  std::set<ServiceCause> waived = {};
};

ServiceVerdict JudgeService(const ServiceObservations& service);

// The two parts of that verdict which concern one instance.
ServiceVerdict JudgeProcess(const ServiceObservations& service,
                            const InstanceObservation& instance);
ServiceVerdict JudgePorts(const ServiceObservations& service,
                          const InstanceObservation& instance);

enum class Succession {
  kWaits,
  kProceeds,      // With the verdict of its ports, which may have given one up.
  kIgnoresPorts,  // They can be judged only later, if at all.
};
// For an instance that awaits its ports, which have the verdict `ports`.
Succession JudgeSuccession(const ServiceObservations& service,
                           const InstanceObservation& instance,
                           const ServiceVerdict& ports, bool is_current);

// True if an upgrade must stop no further instance, because no client could
// reach a new one yet.
bool HoldsOldInstances(const ServiceObservations& service);

// The names in the API, such as "failed" and "port_closed".
absl::string_view CodeOf(ServiceVerdict::State state);
absl::string_view CodeOf(ServiceCause cause);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_VERDICT_H_
