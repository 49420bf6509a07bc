// Holds Marathon's history of a project to sim/user/specification.
//
// While each deployment succeeds before the next commit, a history has one
// right form, which the specification predicts from the commands in the order
// of their commits. After a failure or overlapping deployments, the rules
// permit several. The model then asks which of them it was, checks that it is
// permitted, and predicts from there.

#ifndef QUORATE_SIM_USER_MODEL_HISTORY_H_
#define QUORATE_SIM_USER_MODEL_HISTORY_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

State StateOf(const specification::Project& rules);

// Applies a file to `rules`. Returns false if the result is open, because a
// service may get another definition although it keeps its release.
bool PredictFile(const Project& project, const State& file,
                 specification::Project& rules);

// Whether Marathon still has the definitions that `rules` would restore.
bool IsRestorable(const Project& project, const specification::Project& rules);

// Applies the request to the prediction. Its commit is not listed yet.
void Predict(Model& m, Project& project, const Request& request);

// For a project at rest. Returns false if Marathon does not answer.
bool ReadHistory(Model& m, Project& project);

// For a calm cluster whose hosts show the model.
void AwaitLateSuccesses(Model& m, Project& project);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_HISTORY_H_
