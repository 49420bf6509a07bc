// The environment variables of a task.

#ifndef QUORATE_CORE_MARATHON_PLANNING_TASKS_ENVIRONMENT_H_
#define QUORATE_CORE_MARATHON_PLANNING_TASKS_ENVIRONMENT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/parts.h"
#include "core/marathon/state/instance.h"
#include "core/marathon/state/ports.h"

namespace quorate::marathon {

// The variables of instance.tasks[task]: Marathon's own, overridden by those of
// the definition. `prefix` is put before HOST and the PORT variables.
// `enforce_role` is the setting of the top-level group.
Env TaskEnvironment(const Instance& instance, size_t task,
                    const std::vector<BoundPort>& ports,
                    absl::string_view prefix, bool enforce_role);

// Replaces {{.Task.Slot}} and the like, if the definition UsesTemplates.
void ExpandTemplates(const Instance& instance, size_t task, std::string& text);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_TASKS_ENVIRONMENT_H_
