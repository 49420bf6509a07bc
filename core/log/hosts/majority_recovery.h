// `mesos recover`: makes one host a voting member of logs that work.
//
// A log that has lost its majority goes on in a new generation, with this
// host's replica as its only member. If another host has done that already,
// this one sets its replica aside and joins. A replica that has given way goes
// on in the same way, once its rival is gone. A log that lacks changes goes on
// without them. Every step follows from what the
// replicas report, so an interrupted recovery can be repeated.

#ifndef QUORATE_CORE_LOG_HOSTS_MAJORITY_RECOVERY_H_
#define QUORATE_CORE_LOG_HOSTS_MAJORITY_RECOVERY_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/log/hosts/log_survey.h"

namespace quorate::log_tool {

struct RecoveryStep {
  enum class Action {
    kNone,
    kJoin,     // The log works, but this replica has no vote.
    kDiscard,  // This replica is of an earlier generation.
    kForce,    // The log has lost its majority.
    kAccept,   // The log has a majority, but lacks changes.
  };
  std::string log;
  Action action = Action::kNone;
  // With kForce, the members that lose their votes. Otherwise the other
  // replicas of the newest generation.
  std::set<std::string> other_ips = {};
  std::string description = {};  // What happens, and what may be lost.
};

// Returns the generation for a kForce step of the host at `ip`. It outranks any
// recovery or restore of 20 seconds earlier, and no two members get the same.
uint32_t RecoveryGeneration(io::WallTime now, const std::string& ip,
                            const RecoveryStep& step);

// The host that recovers. Its methods block.
class RecoveringHost {
 public:
  virtual ~RecoveringHost() = default;

  // Returns each log's name and view, in the order in which to recover them.
  // The first is the masters'.
  using Views = std::vector<std::pair<std::string, LogView>>;
  virtual absl::StatusOr<Views> Survey() = 0;
  // Returns the leading masters that the agents within this host's reach see.
  virtual absl::StatusOr<std::vector<std::string>> LeadersOfAgents() = 0;
  // Fails unless the operator accepts the consequences.
  virtual absl::Status Confirm(const std::string& consequences) = 0;
  // For kAccept, this sends AdminRequest.accept_loss to that log's leader.
  // For kForce and kDiscard, this stops the replica and starts it again.
  virtual absl::Status Perform(const RecoveryStep& step) = 0;
  virtual void Pause(io::Duration time) = 0;
};

// Returns the steps that it has taken, once the host at `ip` votes in all logs.
// It forces no log whose leader a replica or an agent still sees.
absl::StatusOr<std::vector<RecoveryStep>> RecoverLogs(RecoveringHost& host,
                                                      const std::string& ip);

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_HOSTS_MAJORITY_RECOVERY_H_
