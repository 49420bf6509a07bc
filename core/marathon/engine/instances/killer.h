// The scheduler's killer, on the engine's clock.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_KILLER_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_KILLER_H_

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/scheduler/killer.h"

namespace quorate::marathon {

class Killer : public scheduler::Killer {
 public:
  Killer(Context& context, CallQueue& calls)
      : scheduler::Killer(context.clock, calls) {}
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_KILLER_H_
