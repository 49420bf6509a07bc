// The answer to GET /quorate/replicas.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_REPLICA_REPORT_H_
#define QUORATE_CORE_FRAMEWORK_HOST_REPLICA_REPORT_H_

#include <string>

#include "core/log/log_node.h"

namespace quorate::framework_host {

inline constexpr char kReplicasPath[] = "/quorate/replicas";

// Describes the replicas as the leader at `address` sees them. `log` is null if
// the state is in ZooKeeper, whose problem is then listed like a replica's.
std::string ReplicasJson(const std::string& address, const log::LogNode* log,
                         const std::string& store_problem);

// Explains that full disks leave the leader without a quorum for writes. Empty
// if that is not so. The room that is left in their journals counts only if
// `may_use_last_room`.
std::string WriteObstacle(const std::string& address, const log::LogNode* log,
                          bool may_use_last_room = false);

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_REPLICA_REPORT_H_
