// A group in ZooKeeper: ephemeral sequential nodes under one path, kept alive
// over lost connections and expired sessions.
//
// Masters form two groups: <path> with `json.info_<seq>` nodes, whose lowest
// leads, and <path>/log_replicas with the addresses of the log's replicas.
// Agents and frameworks only watch.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_GROUP_H_
#define QUORATE_CORE_COORDINATION_ELECTION_GROUP_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/election/master_url.h"
#include "io/environment.h"

namespace quorate::election {

struct GroupOptions {
  // `url.path` is the group's path; it is created if missing.
  ZooKeeperUrl url;
  // A session that is disconnected that long counts as expired, even if the
  // servers would still accept it.
  io::Duration session_timeout = std::chrono::seconds(10);
  // As in SessionOptions.
  std::string anchor = "/";
  // Whether a contender removes the znode of a leader that has crashed.
  bool fast_failover = true;
};

// Returns a message like "ZooKeeper at z1:2181,z2:2181 does not answer".
std::string DoesNotAnswer(const ZooKeeperUrl& url);

// Returns the error's message, with the remedy if access was denied.
std::string DescribeRefusal(const absl::Status& error);

// Maps each member's sequence number to the content of its node. Only ephemeral
// nodes named `<label>_<10 digits>` (or just 10 digits for an empty label)
// count. A persistent one is left from a copy of the znodes, and members delete
// it, because Mesos' own detectors would follow it. ZooKeeper's sequence
// numbers have 32 bits: after an overflow they are negative and sort before all
// earlier ones.
using Members = std::map<int32_t, std::string>;

class Group {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Called when the membership is first read and whenever it changes.
    // `members` is nullopt if it is no longer known because the session is
    // lost.
    virtual void OnMembers(const std::optional<Members>& members) = 0;
    // After Join: the node exists and carries this sequence number.
    virtual void OnJoined(int32_t sequence) = 0;
    // This member's node is gone, because the session expired or another client
    // removed it. The group does not rejoin by itself.
    virtual void OnMembershipLost(const absl::Status& reason) = 0;
    // Reports to the operator why the group cannot be read or joined, once for
    // each new problem. An empty message means that the problem is resolved.
    virtual void OnProblem(const std::string& /*message*/) {}
  };

  // `label` is the prefix of the nodes' names; see Members. All arguments must
  // outlive the group. An authentication failure exits the process, because
  // retrying cannot help.
  Group(io::Environment& environment, GroupOptions options, std::string label,
        Listener* listener);
  // Leaves the group, if connected.
  ~Group();

  void Start();
  // Joins with `content` as soon as the session is connected. Call it again
  // only after OnMembershipLost.
  void Join(std::string content);
  // Deletes another member's node, unless it has a new owner by then. If that
  // is refused, the node stays until its session expires.
  void Remove(int32_t sequence);

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_GROUP_H_
