// Selects the tasks that Marathon reconciles: those of its instances, and the
// last task of each idle reservation.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RECONCILER_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RECONCILER_H_

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/scheduler/reconciler.h"
#include "io/clock.h"

namespace quorate::marathon {

class Reconciler {
 public:
  Reconciler(Context& context, CallQueue& calls);

  void OnSubscribed();
  void OnDisconnected();

 private:
  void AskAboutWaitingVolumesLater();

  Context& context_;
  scheduler::Reconciler reconciler_;
  io::Timer volumes_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RECONCILER_H_
