// The ACLs that `mesos init` and `mesos security` write for masters and agents.

#ifndef QUORATE_CORE_SECURITY_AUTH_CLUSTER_ACLS_H_
#define QUORATE_CORE_SECURITY_AUTH_CLUSTER_ACLS_H_

#include <string>

namespace quorate::auth {

// The text for --acls. The principals marathon and chronos may run tasks,
// manage their own reservations and volumes, and read the logs and the usage of
// tasks for their users. The principal agent may register, and prometheus may
// read metrics. The principal admin may do everything else.
std::string ClusterAcls();

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_CLUSTER_ACLS_H_
