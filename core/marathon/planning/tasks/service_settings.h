// What the agent needs in order to run a Compose service by Docker's rules.

#ifndef QUORATE_CORE_MARATHON_PLANNING_TASKS_SERVICE_SETTINGS_H_
#define QUORATE_CORE_MARATHON_PLANNING_TASKS_SERVICE_SETTINGS_H_

#include "core/marathon/state/instance.h"
#include "core/protocol/launch_spec/service.h"

namespace quorate::marathon {

launch_spec::RestartRule RestartRuleOf(const RunSpec& spec);

// Completes `task`. A service with another `created_at` gets no old files.
void AddServiceSettings(const Instance& instance, Version created_at,
                        mesos::v1::TaskInfo& task);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_TASKS_SERVICE_SETTINGS_H_
