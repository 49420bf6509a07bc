// What the parts of the engine share.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CONTEXT_CONTEXT_H_
#define QUORATE_CORE_MARATHON_ENGINE_CONTEXT_CONTEXT_H_

#include <functional>
#include <set>
#include <string>

#include "core/marathon/engine/context/invariants.h"
#include "core/marathon/engine/context/options.h"
#include "core/marathon/state/event.h"
#include "core/marathon/state/state.h"
#include "core/marathon/state/storage/journal.h"
#include "core/scheduler/launch_failures.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::marathon {

class Recorder;
class RunWitness;
class ServiceWatch;

struct Context {
  // Has the supervisor evaluate `workload` before this turn is committed.
  void Touch(const Workload& workload);
  // Writes the workload's own fields, and touches it.
  void Save(const Workload& workload);

  // Delivers `event` to the observer, if there is one, when this turn is
  // durable.
  void Emit(Event event);
  // Emits `event` with a copy of `instance` and its definition filled in.
  void Emit(Event event, const Instance& instance);

  // Adds an event of a history::kind to the history of the instance's workload.
  void Record(const Instance& instance, const char* kind, std::string message);

  io::Clock& clock;
  io::Random& random;
  const EngineOptions& options;
  State& state;
  Journal& journal;
  std::set<std::string> touched;
  std::function<void(const Event&)> observer;
  scheduler::LaunchFailures launch_failures = {};
  Recorder* recorder = nullptr;  // Null outside an Engine.
  // The touched workloads whose running instances have adopted new settings.
  std::set<std::string> reconfigured = {};
  ServiceWatch* services = nullptr;  // Null outside an Engine.
  RunWitness* witness = nullptr;     // Null outside an Engine.
  // Gets each change of the catalog when it has been applied.
  std::function<void(const Change&)> on_change = [](const Change&) {};
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CONTEXT_CONTEXT_H_
