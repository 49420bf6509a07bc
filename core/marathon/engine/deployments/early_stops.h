// A deployment stops the apps that it removes last. On a full cluster its new
// instances would then wait for ever, so this stops a removed app earlier if
// that makes room for one of them. A rollback starts the app again.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_EARLY_STOPS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_EARLY_STOPS_H_

#include <map>
#include <string>
#include <vector>

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "io/clock.h"

namespace quorate::marathon {

class EarlyStops {
 public:
  EarlyStops(Context& context, const CallQueue& calls)
      : context_(context), calls_(calls) {}

  // Schedules a check if a deployment has stops ahead of it.
  void Watch();

 private:
  void Check();

  Context& context_;
  const CallQueue& calls_;
  // The workloads that waited for offers at the last check, each with the time
  // of its latest launch or of the start of its wait.
  std::map<std::string, io::WallTime> waiting_;
  bool scheduled_ = false;
  io::Timer check_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_EARLY_STOPS_H_
