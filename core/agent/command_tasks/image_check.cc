#include "core/agent/command_tasks/image_check.h"

#include <algorithm>
#include <utility>

#include "core/base/mutation.h"

namespace quorate::agent {
namespace {

struct PassingProbe final : executor::Probe {
  io::Timer timer;
};

}  // namespace

mesos::v1::HealthCheck CombineChecks(const mesos::v1::HealthCheck& of_image,
                                     mesos::v1::HealthCheck of_task) {
  mesos::v1::HealthCheck check = of_image;
  if (Mutated(NamedBug("agent.image_health_ignored"))) check.clear_command();
  check.set_delay_seconds(0);
  of_task.clear_command();
  check.MergeFrom(of_task);
  check.set_grace_period_seconds(
      std::max(check.grace_period_seconds(), check.interval_seconds()));
  return check;
}

std::unique_ptr<executor::Probe> NewPassingProbe(io::Clock& clock,
                                                 executor::Probe::Done done) {
  auto probe = std::make_unique<PassingProbe>();
  probe->timer = clock.RunAfter(
      io::Duration::zero(), [done = std::move(done)] { done({.code = 0}); });
  return probe;
}

}  // namespace quorate::agent
