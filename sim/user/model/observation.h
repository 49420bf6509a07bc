// What the API and the hosts show of the projects, compared with the model.

#ifndef QUORATE_SIM_USER_MODEL_OBSERVATION_H_
#define QUORATE_SIM_USER_MODEL_OBSERVATION_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// Returns false unless the project is at rest, and its state now known.
bool Observe(Model& m, Project& project);
// What may hold up a command about the project.
Facts FactsOf(Model& m, const Project& project);
// The same for all projects.
Facts FactsOfAll(Model& m);
// Such a service has a process that does not count as ready yet.
bool HasJustRestarted(Model& m, const std::string& app);
// Leaves only those `facts` that hold for the service or host of `cause`.
Facts FactsOfObject(Model& m, const Cause& cause, Facts facts);
// The same for a command that needs Chronos.
Facts FactsOfJobs(Model& m);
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
