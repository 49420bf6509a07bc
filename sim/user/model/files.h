// What the author of a project writes.

#ifndef QUORATE_SIM_USER_MODEL_FILES_H_
#define QUORATE_SIM_USER_MODEL_FILES_H_

#include <string>

#include "sim/cluster/stack/stack.h"
#include "sim/user/model/project.h"

namespace quorate::sim::stack::model {

// Pushes the images of `file`, and writes it as a Compose file or as a group's
// JSON. Returns its path.
std::string WriteFile(Stack& stack, Project& project, const State& file);

// For a release that is not built.
std::string ImageOf(const Project& project, const std::string& name,
                    const Release& release);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_FILES_H_
