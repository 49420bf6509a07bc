// Runs Marathon's own health checks and the readiness check of each running
// instance, and reports the results.

#ifndef QUORATE_CORE_MARATHON_ENGINE_HEALTH_MONITOR_H_
#define QUORATE_CORE_MARATHON_ENGINE_HEALTH_MONITOR_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/marathon/engine/health/checks.h"
#include "core/marathon/engine/health/prober.h"
#include "core/marathon/state/instance.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::marathon {

// True if a deployment must wait for Listener::OnReadiness before it counts an
// instance of `spec` as available.
//
// That is so with a readiness check or a label for the minimum uptime. It is
// also so with a deployment deadline but no check at all, or a command that
// fails at once would count as a successful upgrade.
bool NeedsReadiness(const RunSpec& spec);

class HealthMonitor {
 public:
  // After a probe without a response, the task's host has this long to answer.
  static constexpr io::Duration kHostTimeout = std::chrono::seconds(2);

  // OnHealth and OnReadiness may call Forget.
  class Listener {
   public:
    virtual ~Listener() = default;
    // `verdict` has no value for a result that is ignored. `all_probed` is true
    // once each check of the instance has run since Watch.
    virtual void OnHealth(Instance& instance, int check,
                          const std::optional<Verdict>& verdict,
                          bool all_probed) = 0;
    virtual void OnReadiness(Instance& instance, ReadinessResult result) = 0;
    // A probe has had no response. If its host is silent too, the verdict
    // follows after kHostTimeout.
    virtual void OnNoResponse() {}
    // The minimum uptime has passed. Unless this returns null, it lasts until
    // `done` is called. Releasing the result cancels that call.
    virtual std::shared_ptr<void> ConfirmRunning(
        const Instance&, const std::function<void()>& /*done*/) {
      return nullptr;
    }
  };

  // All arguments outlive the monitor.
  HealthMonitor(io::Clock& clock, io::Random& random, Prober& prober,
                Listener& listener);
  ~HealthMonitor();

  // Starts the checks unless they run already. `instance` must stay valid until
  // Forget.
  void Watch(Instance& instance);
  void Forget(const Instance& instance);

 private:
  class Checks;

  io::Clock& clock_;
  io::Random& random_;
  Prober& prober_;
  Listener& listener_;
  std::map<std::string, std::unique_ptr<Checks>> watched_;  // By instance id.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_HEALTH_MONITOR_H_
