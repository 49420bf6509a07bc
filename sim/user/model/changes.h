// The commands that change the services of a project, and what their exit
// statuses promise.

#ifndef QUORATE_SIM_USER_MODEL_CHANGES_H_
#define QUORATE_SIM_USER_MODEL_CHANGES_H_

#include <functional>
#include <set>
#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

struct Change {
  std::string line;
  Effect effect;
  std::set<std::string> services;  // Those that it may change.
  Facts facts = 0;                 // Beyond those of the project.
  bool restarts = false;  // It also replaces the containers that stay the same.
  int unverified_job = 0;
  bool forces = false;
  // Applies the command to the specification, unless it returns false.
  std::function<bool(specification::Project&)> predict = [](const auto&) {
    return false;
  };
};

// If these return true, the command has succeeded, no other one was open, and
// the project is known to be in the new state.
bool Apply(Model& m, Project& project, const Change& change);
bool Deploy(Model& m, Project& project, State file, bool forces = false);

std::set<std::string> AllServices();
std::set<std::string> Differences(const State& a, const State& b);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_CHANGES_H_
