// What the API and the hosts show of the projects, compared with the model.

#ifndef QUORATE_SIM_USER_MODEL_OBSERVATION_H_
#define QUORATE_SIM_USER_MODEL_OBSERVATION_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// Returns false unless the project is at rest. Otherwise it checks how the
// project's commits have ended, and forgets them.
bool Observe(Model& m, Project& project);
// Whether the project is at rest, and nothing hinders a command about it.
bool IsSound(Model& m, const Project& project);
// Whether the deployment of each of its commits has succeeded by now.
bool HaveAllSucceeded(Model& m, const Project& project);
// Whether the deployment has succeeded or failed, and was not just ended.
bool HasEndedByItself(Model& m, const Commit& commit);
// Whether the only Chronos is lost.
bool LacksChronos(Model& m);
// Whether the service cannot run without the party that is lost.
bool NeedsLost(Model& m, const Project& project, const std::string& service);

// These return how the cluster differs from the model, or "".
std::string CompareProcesses(Model& m, const Project& project,
                             const std::string& service);
std::string CompareServices(Model& m, Project& project);
// Checks the row of a volume that no process has. Returns false if the row
// stays unknown.
bool Inspect(Model& m, Volume& volume);
// The project's stored versions, with their definitions.
json::Value::Array VersionsOf(Model& m, const Project& project);
// A writer that was given up may still run, but on a former copy.
bool HasWriter(Model& m, const Volume& volume);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_OBSERVATION_H_
