// Asks the master for the state of tasks: after each subscription until every
// instance is confirmed, and then at reconciliation_interval.
//
// The answers are status updates, which the Tracker handles like any other.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RECONCILER_H_
#define QUORATE_CORE_MARATHON_ENGINE_RECONCILER_H_

#include "core/base/backoff.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/context.h"
#include "io/clock.h"

namespace quorate::marathon {

class Reconciler {
 public:
  Reconciler(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  void OnSubscribed();
  void OnDisconnected();

 private:
  // Returns false if there was no task to ask about.
  bool AskAbout(bool only_unconfirmed);
  void AskForUnknownTasks();
  void AskAboutUnconfirmed(quorate::Backoff backoff);
  void ScheduleRound(io::Duration delay);
  void AskAboutWaitingVolumesLater();

  Context& context_;
  CallQueue& calls_;
  io::Timer retry_;
  io::Timer round_;
  io::Timer volumes_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RECONCILER_H_
