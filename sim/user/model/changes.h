// The commands that change the services of a project, what Marathon may commit
// for them, and what their exit statuses mean.

#ifndef QUORATE_SIM_USER_MODEL_CHANGES_H_
#define QUORATE_SIM_USER_MODEL_CHANGES_H_

#include <set>
#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// If these return true, the command has succeeded, no other one was open, and
// the project is at rest in the new state.
bool Apply(Model& m, Project& project, Request request);
bool Deploy(Model& m, Project& project, State file, bool forces = false);

// Checks the commit, and makes `after` the project's state.
void OnCommitted(Model& m, Project& project, Commit commit, const State& after);
// Marathon's records have returned to a moment with this state.
void OnReturned(Model& m, Project& project, const State& state);

std::set<std::string> AllServices();
std::set<std::string> Differences(const State& a, const State& b);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_CHANGES_H_
