// Forms a cluster from empty replicas without an operator's command. This is a
// pure state machine.
//
// When a formatted replica has seen exactly 2*quorum-1 replicas without a
// cluster, itself included, for a while, it pins that set durably and
// permanently, unless one of them declares another quorum or has pinned another
// set. When every member of the set reports that it has pinned the same set,
// that set is the genesis configuration. Two sets that both complete are
// disjoint and have different cluster ids, so they reject each other.
//
// A replica that meets a formed cluster does not form another: it adopts that
// cluster's genesis and follows without a vote. A replica that this genesis
// names, but that has no record of it, has lost its data and its promises, and
// stays out. If a cluster record exists, no other cluster is formed or joined,
// because all masters may have lost their disks at once.

#ifndef QUORATE_CORE_LOG_PAXOS_FORMATION_H_
#define QUORATE_CORE_LOG_PAXOS_FORMATION_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

class Formation {
 public:
  struct Options {
    int quorum = 1;
    bool auto_initialize = true;
    // The location of the cluster record, for messages, or empty if none is
    // used. If it is set, nothing is formed or joined before OnRecord.
    std::string record;
    // How long the set of members has to stay the same before it is pinned.
    io::Duration delay = std::chrono::seconds(1);
    // A replica that has been silent for this long no longer counts.
    io::Duration forget = std::chrono::seconds(3);
    // One replica with this lets all disregard `auto_initialize`.
    bool initialized = false;
  };

  // `pinned` is the set that an earlier incarnation pinned, if any.
  Formation(MemberId me, Options options, std::optional<Config> pinned);

  // The result of a step. The caller makes it durable and then confirms it.
  struct Output {
    std::optional<Config> pin;
    struct Genesis {
      std::string cluster_id;
      uint64_t generation = 0;
      Config members;
    };
    std::optional<Genesis> genesis;
  };
  // The cluster of a Hello's sender. The id is empty if it has none.
  struct Cluster {
    std::string id;
    uint64_t generation = 0;
  };

  void OnHello(io::Instant now, const MemberId& from, const Cluster& cluster,
               const Hello& hello, Output* out);
  void OnTick(io::Instant now, Output* out);
  void OnPinned(const Config& members);
  // Sets whether other replicas may exist that have not sent a Hello yet.
  void set_others(bool others) { others_ = others; }
  // Reports the id in the cluster record; it is empty if there is none yet.
  void OnRecord(const std::string& cluster_id) { recorded_ = cluster_id; }
  // See LogNode::SucceedOnlyMember.
  void OnOnlyMember(const Cluster& next) { succession_ = next; }

  // Begins an empty log as a new generation of the recorded cluster, with this
  // replica as its only member; the others then join it. All declared replicas
  // must be present and empty. So that simultaneous requests begin only one
  // log, all but the replica with the lowest id refuse, and set `ask` to its
  // address.
  absl::Status OnReinitialize(const Reinitialize& request, std::string* ask,
                              Output* out) const;

  const std::optional<Config>& pinned() const { return pinned_; }
  // Explains the current state to the operator. The result is never empty.
  Explanation Explain() const;

 private:
  struct Peer {
    MemberStatus status;
    Config members;
    int quorum;
    io::Instant last_hello;
    std::string address;
    bool initialized;
  };

  // Returns whether the cluster record allows membership in that cluster.
  bool MayBe(const std::string& cluster_id) const;
  bool HasPinned(const Peer& peer, const Config& members) const;
  void Forget(io::Instant now);
  void OnGenesis(io::Instant now, Output::Genesis genesis, Output* out);
  // Of two clusters that it finds, this keeps the one that is more likely
  // meant.
  void Prefer(const Output::Genesis& genesis, const Standing& standing);
  void CheckComplete(Output* out) const;
  Config Seen() const;
  bool MayForm() const;
  // Whether the recorded cluster's log may be lost, as far as this one knows.
  bool AwaitsLostLog() const;
  // Returns why the cluster record forbids forming a log; empty if it does not.
  Explanation RecordedObstacle() const;
  // Why the members seen may not be pinned; empty when they may.
  Explanation Obstacle() const;
  Explanation ObstacleSeen() const;
  Explanation ExplainPinned() const;

  const MemberId me_;
  const Options options_;
  std::optional<Config> pinned_;
  bool others_ = false;
  std::optional<std::string> recorded_;
  std::optional<Cluster> succession_;
  // The genesis of the latest generation of the log to join, and the time at
  // which that log was first discovered.
  std::optional<Output::Genesis> discovered_;
  io::Instant discovered_at_;
  Standing discovered_standing_;
  // True if a genesis names this replica, which has no record of it.
  bool forgotten_ = false;
  std::map<MemberId, Peer> peers_;
  // The set of replicas currently seen, and the time of its last change.
  Config seen_;
  io::Instant since_;
};

// The id of the cluster with these members.
std::string ClusterIdOf(const Config& members);

// For this time, the status names `mesos reinitialize` before the successor of
// an only member begins an empty log by itself. Scripts wait for that advice.
inline constexpr io::Duration kSuccessionDelay = std::chrono::seconds(10);

// The reason in the genesis configuration of a log that a successor has begun.
std::string SuccessionReason(uint32_t generation);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_FORMATION_H_
