// A master's view of the leadership, which decides whether it answers a request
// itself, and to which master it refers the client otherwise.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_LEADERSHIP_STATE_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_LEADERSHIP_STATE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::master {

struct LeadershipState {
  enum class Phase {
    kFollowing,
    kRecovering,  // Elected; reads the registry and takes over the log.
    kLeading,
  };
  Phase phase = Phase::kFollowing;
  // 0 until this master leads.
  uint64_t epoch = 0;
  // The master that was elected, through ZooKeeper or by the masters
  // themselves. It may be this master.
  std::optional<mesos::v1::MasterInfo> leader;
  // The leader according to the replicated log, which may be ahead of ZooKeeper
  // or behind it. The id is empty if the leader is not known.
  std::string log_leader_id;
  uint64_t log_leader_epoch = 0;
  // Describes a problem with the election for the operator. Empty if there is
  // none.
  std::string election_problem;
  // The prefix of the masters' URLs.
  const char* url_prefix = "http://";
};
}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_LEADERSHIP_STATE_H_
