// Marathon's part of the cluster's list of problems.

#ifndef QUORATE_CORE_MARATHON_API_PROBLEMS_H_
#define QUORATE_CORE_MARATHON_API_PROBLEMS_H_

#include "core/marathon/http/call.h"
#include "core/protocol/problems/report.h"
#include "io/clock.h"

namespace quorate::marathon {

// Covers apps, certificates, load balancers, volumes and their backups. `call`
// stands for an administrator's request for all volumes. This instance has led
// for `tenure`.
void AddProblems(const Call& call, io::Duration tenure,
                 problems::Findings& out);

// Adds the apps and pods that name the secrets, now or in a running instance,
// the project versions that a rollback may restore, and the volumes' backups.
void AddSecretUsers(const Call& call, problems::UsersBySecret& users);
// Sets `secret_needs` from all kept definitions, except the old versions of
// deleted apps.
void AddSecretNeeds(const Call& call, problems::Findings& findings);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_PROBLEMS_H_
