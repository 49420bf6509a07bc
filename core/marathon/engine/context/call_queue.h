// The scheduler's call queue, waiting for Marathon's journal.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CONTEXT_CALL_QUEUE_H_
#define QUORATE_CORE_MARATHON_ENGINE_CONTEXT_CALL_QUEUE_H_

#include <functional>
#include <utility>

#include "core/marathon/engine/context/context.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/scheduler/call_queue.h"
#include "core/scheduler/scheduler.h"

namespace quorate::marathon {

class CallQueue : public scheduler::CallQueue {
 public:
  CallQueue(Context& context, scheduler::Driver& driver)
      : scheduler::CallQueue(context.clock, driver,
                             [&context](std::function<void()> effect) {
                               context.journal.After(std::move(effect));
                             }) {}
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CONTEXT_CALL_QUEUE_H_
