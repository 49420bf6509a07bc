// Tells a silent host from a task that does not answer, by opening TCP
// connections. A host that accepts or refuses one of them has answered.

#ifndef QUORATE_CORE_MARATHON_ENGINE_HEALTH_HOST_PROBE_H_
#define QUORATE_CORE_MARATHON_ENGINE_HEALTH_HOST_PROBE_H_

#include <functional>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "core/base/http/timeout.h"
#include "core/marathon/engine/health/prober.h"
#include "core/marathon/state/instance.h"

namespace quorate::marathon {

// True if a probe failed because nothing listens on its port.
bool IsRefusal(const absl::Status& status);

class HostProbe {
 public:
  using Done = std::function<void(bool answered)>;

  // Tries the port of the instance's agent, and those of Marathon's own health
  // checks, since a firewall may admit only these. `done` is called at the
  // first answer, or else after `wait_limit`, and may destroy this object.
  HostProbe(io::Clock& clock, Prober& prober, const Instance& instance,
            io::Duration wait_limit, Done done);

 private:
  void Finish(bool answered);

  Done done_;
  std::vector<std::unique_ptr<Prober::Probe>> probes_;
  http::Timeout timeout_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_HEALTH_HOST_PROBE_H_
