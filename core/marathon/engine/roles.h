// The released name of scheduler::Roles.

#ifndef QUORATE_CORE_MARATHON_ENGINE_ROLES_H_
#define QUORATE_CORE_MARATHON_ENGINE_ROLES_H_

#include "core/scheduler/roles.h"

namespace quorate::marathon {

using Roles = scheduler::Roles;

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_ROLES_H_
