// What the engine reports to its observer. An event is delivered when the state
// that it describes is durable, and carries a copy of that state.

#ifndef QUORATE_CORE_MARATHON_STATE_EVENT_H_
#define QUORATE_CORE_MARATHON_STATE_EVENT_H_

#include <cstddef>
#include <memory>
#include <string>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/state/deployment.h"
#include "core/marathon/state/instance.h"
#include "io/clock.h"

namespace quorate::marathon {

struct Event {
  // The comments name the fields that are set, besides `type` and `time`.
  enum class Type {
    kStatusUpdate,               // spec, instance, task
    kInstanceChanged,            // spec, instance
    kInstanceHealthChanged,      // spec, instance
    kHealthStatusChanged,        // spec, instance, task, check, alive
    kFailedHealthCheck,          // spec, instance, check, text (the cause)
    kUnhealthyInstanceKill,      // spec, instance, check, text (the cause)
    kAddHealthCheck,             // spec (an app), check
    kRemoveHealthCheck,          // spec (an app), check
    kUnknownInstanceTerminated,  // id (instance), text (app id), condition
    kAppTerminated,              // spec
    kSuspended,                  // spec, text (the reason); not in Marathon
    kDeploymentInfo,             // plan, step
    kDeploymentStepSuccess,      // plan, step
    kDeploymentStepFailure,      // plan, step
    kDeploymentSuccess,          // plan
    kDeploymentFailed,           // plan, text (the reason)
    kGroupChangeSuccess,         // plan
    kSchedulerRegistered,        // id (framework), text (master host:port)
    kSchedulerReregistered,      // id (framework), text (master host:port)
    kSchedulerDisconnected,      //
    kFrameworkMessage,           // id (executor), agent_id, text (the bytes)
  };

  Type type = Type::kStatusUpdate;
  io::WallTime time;
  RunSpecPtr spec;
  std::shared_ptr<const Instance> instance;
  size_t task = 0;   // An index in instance->tasks.
  size_t check = 0;  // An index in App::health_checks; 0 for a pod.
  bool alive = false;
  DeploymentPlanPtr plan;
  size_t step = 0;  // An index in plan->steps.
  std::string id;
  std::string agent_id;
  std::string text;
  Condition condition = Condition::kUnknown;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_EVENT_H_
