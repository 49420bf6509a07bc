// What the cluster tells its users.
//
// * A service that does not work and a lost host are problems, and a service
//   that works is none. In the end no problem is listed, and the webhooks were
//   told once of the beginning and once of the end of each.
// * An event stays in the history, unless newer ones of its kind displace it.
//   The history names who has created each object, and invents no run.
// * Every server lists the processes that run, and a project's page its
// services.
// * A user without rights sees none of this.

#ifndef QUORATE_SIM_USER_MODEL_REPORTS_H_
#define QUORATE_SIM_USER_MODEL_REPORTS_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

void CheckHistory(Model& m);

// These need a calm cluster.
void CheckProblems(Model& m);
// Whether a clock was ahead, and Chronos says that it will not repeat that
// time.
bool AreJobsPaused(Model& m);
// Whether a problem says that a deployment of the project needs another file.
bool IsStuck(Model& m, const Project& project);
// Runs the remedies that the problems print, until none is left.
void ResolveProblems(Model& m);
void CheckPages(Model& m);
// Returns how some server's list differs from the hosts, or "".
std::string CompareLists(Model& m);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_REPORTS_H_
