#ifndef QUORATE_PROD_CMD_MESOS_SECRET_USERS_H_
#define QUORATE_PROD_CMD_MESOS_SECRET_USERS_H_

#include <set>
#include <string>

#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

// The apps, pods and jobs that name the stored secret, in their current version
// or in one that still has instances. Finds only what the user may read, and
// warns if a framework exists and fails to answer.
std::set<std::string> FindUsersOfSecret(Session& session,
                                        const std::string& name);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SECRET_USERS_H_
