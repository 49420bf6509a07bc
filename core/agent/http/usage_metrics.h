// The CPU and memory that the containers of this agent use, summed by framework
// and by Marathon app or Chronos job. A task or a container has no series of
// its own, so a crash loop adds none.

#ifndef QUORATE_CORE_AGENT_HTTP_USAGE_METRICS_H_
#define QUORATE_CORE_AGENT_HTTP_USAGE_METRICS_H_

#include <compare>
#include <map>
#include <string>

#include "core/agent/containerizer/containerizer.h"
#include "core/agent/state/model.h"
#include "core/security/auth/view_filter.h"

namespace quorate::agent {

class UsageMetrics {
 public:
  // Measures the running containers, and returns the families mesos_tasks_* in
  // Prometheus' text format. It leaves out each sum to which a container
  // contributes that `filter` hides.
  std::string Collect(const Workload& workload,
                      const Containerizer& containerizer,
                      const auth::ViewFilter& filter);

 private:
  struct Owner {
    std::string framework;
    std::string app;
    std::string job;
    auto operator<=>(const Owner&) const = default;
  };

  // Both are as of the last Collect. A sum keeps the time of the containers
  // that have ended, because Prometheus would take a decrease for a restart.
  std::map<std::string, double> cpu_seconds_by_container_;
  std::map<Owner, double> cpu_seconds_by_owner_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_USAGE_METRICS_H_
