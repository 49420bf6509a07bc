// Creates a znode together with its missing ancestors.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_ZNODE_PATH_H_
#define QUORATE_CORE_COORDINATION_ELECTION_ZNODE_PATH_H_

#include <string>

#include "io/coordination.h"

namespace quorate::election {

// `done` receives OK, AlreadyExists, or the error. PermissionDenied names the
// znode whose ACL is in the way. ZooKeeper checks that ACL first, so `path` may
// exist nevertheless.
void CreateWithAncestors(io::CoordinationSession& session,
                         const std::string& path, const std::string& data,
                         io::CoordinationSession::OnStatus done);

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_ZNODE_PATH_H_
