// Runs that consist of steps on the model (model.h).
//
// The knob `steps` has one bit for each step of the run. A step draws its kind
// and its objects from streams of its own, so the others stay much the same
// when shrinking removes it, or a kind of step that it has not drawn.

#ifndef QUORATE_SIM_USER_MODEL_RUN_H_
#define QUORATE_SIM_USER_MODEL_RUN_H_

#include "io/random.h"
#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim::stack::model {

// Adds the model's knobs to `plan`. They are tame unless `has_steps` is set.
void DrawSteps(io::Random& random, bool has_steps, Plan& plan);

// `knobs` are those of Swarm.Stack. The cluster has the settings of `mesos
// init`, and at least three agents.
void RunSteps(World& world, const Plan& knobs);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_RUN_H_
