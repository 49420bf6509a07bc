// The steps of a run: what the user does, and what goes wrong. A step takes any
// object of the model that fits, in whatever state that is.
//
//   bool Scale(Model& m) {
//     Project& project = m.AnyProject();
//     const std::string name = m.AnyService(project);
//     if (name.empty()) return false;
//     m.Apply(project, {"scale " + project.IdOf(name) + " 2", effect, {name}});
//     return true;
//   }

#ifndef QUORATE_SIM_STACK_MODEL_STEPS_H_
#define QUORATE_SIM_STACK_MODEL_STEPS_H_

#include <vector>

#include "sim/stack/model/model.h"

namespace quorate::sim::stack::model {

struct Step {
  const char* knob;  // Its value is the step's weight.
  int weight;        // In the plans that have this step.
  // Returns false, and has done nothing, if no object fits.
  bool (*run)(Model& model);
};

std::vector<Step> ProjectSteps();
std::vector<Step> VolumeSteps();
std::vector<Step> SecretSteps();
std::vector<Step> JobSteps();
std::vector<Step> FaultSteps();
std::vector<Step> HostSteps();
std::vector<Step> UserSteps();

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_STACK_MODEL_STEPS_H_
