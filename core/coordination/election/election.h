// Leader election: a Contender makes a master a candidate, and a Detector
// reports the current leader.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_ELECTION_H_
#define QUORATE_CORE_COORDINATION_ELECTION_ELECTION_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/coordination/election/group.h"
#include "core/coordination/election/master_url.h"
#include "core/protocol/link/link.h"
#include "io/environment.h"
#include "io/network.h"

namespace mesos::v1 {
class MasterInfo;
}

namespace quorate::election {

// Reports the leader when it is first detected and after every change. The
// argument is nullopt if there is no leader or it is unknown.
using OnLeader =
    std::function<void(const std::optional<mesos::v1::MasterInfo>&)>;

// Where a program looks for the leading master.
struct MasterLocation {
  std::optional<ZooKeeperUrl> zookeeper;
  // A session that is disconnected that long counts as expired.
  io::Duration zk_session_timeout = std::chrono::seconds(10);
  // Without ZooKeeper: the only master, or several masters, each of which
  // announces the leader.
  std::vector<io::Endpoint> masters;
  // The protocol versions for links to the masters.
  wire::Versions protocol;
  // All masters, if any was given by name. `masters` then holds those that
  // resolved at the start, and a detector keeps the addresses up to date.
  std::vector<NamedMaster> names;
  // If not empty, `masters` came from this file, and a detector follows it.
  std::string file = {};
};

// Watches for leader changes until it is destroyed.
class Detector {
 public:
  virtual ~Detector() = default;
};
// `cluster_id` has 16 bytes, or is empty while it is unknown. The detector
// ignores masters of another cluster.
std::unique_ptr<Detector> NewDetector(io::Environment& environment,
                                      const MasterLocation& location,
                                      std::string cluster_id,
                                      OnLeader on_leader);

// A master's side of the election. It is candidate and detector on one session,
// so that both see the same order of events.
class Contender {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnLeader(
        const std::optional<mesos::v1::MasterInfo>& leader) = 0;
    // This candidate has the lowest sequence number now.
    virtual void OnElected() = 0;
    // This candidate was elected and has lost leadership, or may have because
    // the session is lost. For safety the caller must stop acting as the leader
    // at once.
    virtual void OnDeposed(const absl::Status& reason) = 0;
    // As Group::Listener::OnProblem.
    virtual void OnElectionProblem(const std::string& message) = 0;
  };
  virtual ~Contender() = default;
};
// Candidates are `json.info_<seq>` nodes with a MasterInfo in JSON; the lowest
// sequence number leads. Foreign or unreadable nodes are skipped with a
// warning. A contender that loses its node before it is elected contends again;
// after OnDeposed it does nothing more. Without `me` it is no candidate and
// only reports the leader.
std::unique_ptr<Contender> NewZooKeeperContender(
    io::Environment& environment, GroupOptions options,
    const std::optional<mesos::v1::MasterInfo>& me,
    Contender::Listener* listener);
// Publishes a master that was elected without ZooKeeper, for detectors that
// read ZooKeeper.
class Announcement {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // The published znode is gone. The object is unusable afterwards, because
    // ZooKeeper's content may have changed.
    virtual void OnAnnouncementLost(const absl::Status& reason) = 0;
    // As Group::Listener::OnProblem.
    virtual void OnElectionProblem(const std::string& message) = 0;
  };
  virtual ~Announcement() = default;
};
std::unique_ptr<Announcement> NewZooKeeperAnnouncement(
    io::Environment& environment, GroupOptions options,
    const mesos::v1::MasterInfo& me, Announcement::Listener* listener);
// A contender for the only master. It is elected at the next turn of the event
// loop and is never deposed.
std::unique_ptr<Contender> NewStandaloneContender(
    io::Environment& environment, const mesos::v1::MasterInfo& me,
    Contender::Listener* listener);

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_ELECTION_H_
