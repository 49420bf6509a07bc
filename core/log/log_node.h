// The replicated log: one ordered sequence of entries, agreed on by its
// members, each of which keeps a copy.
//
//   log::LogNode node(environment, {.directory = "/var/lib/mesos/log",
//                                   .quorum = 2, .address = self}, &listener);
//   node.Start();
//   node.SetPeers({...});             // whenever discovery learns more
//   node.Elect([&](auto epoch) {      // on the one that should lead
//     node.Append("hello", [](auto position) {...});
//   });
//
// Every node, leader or not, receives each committed client entry in order, so
// a standby's state is current. The protocol is multi-Paxos with per-position
// membership; see docs/internals/replicated-log.md. The log itself records its
// members. An empty node follows an existing log as a learner; if there is
// none, exactly 2*quorum-1 empty nodes that reach each other form one.

#ifndef QUORATE_CORE_LOG_LOG_NODE_H_
#define QUORATE_CORE_LOG_LOG_NODE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/link/link.h"
#include "io/environment.h"

namespace quorate::witness {
class Change;
class Changes;
}  // namespace quorate::witness

namespace quorate::log {

class LogMessage;
class Usage;

// Observes a replica's promises, votes, proposals, learned entries and
// messages, for the simulator's checkers. Ids and hashes are 16 bytes.
class LogObserver {
 public:
  virtual ~LogObserver() = default;
  // The replica has opened its disk and has this id.
  virtual void OnOpened(const std::string& /*member_id*/) {}
  // The replica will never vote again. Called when it is quarantined, and when
  // it opens a disk that was quarantined earlier.
  virtual void OnQuarantined(const std::string& /*reason*/) {}
  // This promise is durable.
  virtual void OnPromised(uint64_t /*round*/, const std::string& /*member*/) {}
  // This vote is durable, or was found on the disk when it was opened.
  virtual void OnVoted(uint64_t /*position*/, uint64_t /*round*/,
                       const std::string& /*member*/,
                       const std::string& /*hash*/) {}
  // This entry is about to be sent to `members`, the voters at the position.
  virtual void OnProposed(uint64_t /*position*/, uint64_t /*round*/,
                          const std::string& /*member*/,
                          const std::string& /*hash*/,
                          const std::vector<std::string>& /*members*/) {}
  // This entry is learned. Each run of the process reports entries in order,
  // starting with the first.
  virtual void OnLearned(uint64_t /*position*/, const std::string& /*entry*/) {}
  // These members vote from that position on.
  virtual void OnConfig(uint64_t /*position*/,
                        const std::vector<std::string>& /*members*/) {}
  // This message is sent now, possibly to the replica itself.
  virtual void OnSent(const LogMessage& /*message*/) {}
};

struct LogOptions {
  // The directory is created if it is missing, and locked while the node
  // exists.
  std::string directory;
  // The operator declares that the log should have 2*quorum-1 members. Votes
  // are never counted against this value. With 0, nothing is declared: a log is
  // formed by one replica, its members change only on request, and they dial
  // each other at the addresses that the log records.
  int quorum = 1;
  // Whether an empty node may take part in forming a new cluster.
  bool auto_initialize = true;
  // Describes, for messages, where the cluster id is recorded outside the log.
  // If not empty, the node neither forms nor joins a log before CheckRecord is
  // called.
  std::string record;
  // Other members reach this one at this address.
  io::Endpoint address;
  // The protocol versions of this release. Only simulations of other releases
  // change them.
  wire::Versions protocol;
  // If not empty, a new replica must present the same token.
  std::string join_token;
  // Whether tools such as `mesos-log append-loop` may append. Enable it only if
  // the listener accepts arbitrary entries.
  bool tools_append = false;
  // Whether the node campaigns by itself, without calls to Elect.
  bool builtin_election = false;
  // Whether the leader changes the members by itself when all of them declare
  // another --quorum.
  bool automatic_membership = true;
  // An automatic change drops a member only after it has been silent for this
  // long.
  io::Duration member_gone_after = std::chrono::minutes(10);

  io::Duration heartbeat_interval = std::chrono::milliseconds(200);
  // A leader steps down if no quorum has answered it for this long.
  io::Duration check_quorum_timeout = std::chrono::seconds(2);
  io::Duration retry_interval = std::chrono::milliseconds(200);
  // With builtin_election, a member campaigns after it has received no
  // heartbeat for a random time between these two.
  io::Duration min_election_timeout = std::chrono::milliseconds(600);
  io::Duration max_election_timeout = std::chrono::milliseconds(900);
  // Exactly 2*quorum-1 empty nodes must have seen each other for this long
  // before they form a cluster.
  io::Duration formation_delay = std::chrono::seconds(1);
  // A change of the members is abandoned after this time.
  io::Duration membership_timeout = std::chrono::seconds(60);
  // The interval at which every record is read, and repaired from a peer if it
  // is damaged.
  io::Duration scrub_interval = std::chrono::hours(24);

  // These are the sizes of each of the two journal segments, and of the disk
  // space that is set aside for a truncation.
  uint64_t segment_bytes = uint64_t{32} << 20;
  uint64_t reserve_bytes = uint64_t{64} << 20;

  // The observer may be null; otherwise it outlives the node.
  LogObserver* observer = nullptr;
  // This disk holds `directory` and outlives the node. If it is null, the node
  // uses the environment's disk.
  io::Disk* disk = nullptr;

  // Decides between two histories of the log, as after the copy of a disk.
  enum class Rivalry {
    kByLength,
    kByUse,  // The application calls LogNode::BeginUserRequest.
    // Likewise, but a replica that loses only waits, until another log of its
    // host has decided; see LogNode::DecideForHost.
    kAsHostDecides,
  };
  Rivalry rivalry = Rivalry::kByLength;
  // On a full disk, a member accepts the entries that need its vote while its
  // journal has room, because one of them may be the change that frees the
  // disk.
  bool appends_on_full_disk = false;
};

// This is the size limit of an entry, which must also fit into half of a
// journal segment.
inline constexpr size_t kMaxEntryBytes = 16 << 20;
// At most this many appends wait to be proposed; further ones are rejected.
inline constexpr size_t kMaxQueuedAppends = 100000;

// LogStatus describes a replica for operators and for the simulator's checkers.
struct LogStatus {
  std::string member_id;    // 16 bytes
  std::string cluster_id;   // 16 bytes, empty before genesis
  uint32_t generation = 0;  // Raised by `mesos-log force` and `restore`.
  enum class State {
    kOpening,
    kForming,
    kJoining,  // follows without a vote
    kFollowing,
    kElecting,
    kLeading,
    kQuarantined,  // its disk was restored, cloned or has failed
  };
  State state = State::kOpening;
  uint64_t promised_round = 0;
  std::string promised_member;
  // The epoch of the leader, which may be this node; 0 if none is known.
  uint64_t epoch = 0;
  std::string leader_address;        // empty if unknown
  std::string leader_id;             // empty if unknown
  uint64_t base = 0;                 // positions below are truncated
  uint64_t learned_upto = 0;         // every position below is learned
  std::vector<std::string> members;  // ids, sorted
  uint64_t config_position = 0;
  bool voting = false;  // The startup handshake is over, and the replica votes.
  // Why the log makes no progress ("waiting for 1 more member: ..."). Empty
  // while it makes progress.
  std::string explanation;
  // What an operator can do about `explanation`. May be empty.
  std::string remedy;
  // What a remedy achieves, for applications that have their own way to do it.
  enum class Need {
    kOther,
    kOneHistory,
    kMajority,
    kNewGeneration,
    kNewMember,
    kMissingChanges,  // They must return, or their loss must be accepted.
  };

  struct Peer {
    std::string id;
    std::string address;
    bool member = false;
    // On the leader: "ok", "behind", "silent", "not voting", "disk full",
    // "damaged", "learner", or "dropped" for a learner that lost its vote to a
    // smaller --quorum than its own. On other replicas: "up" or "silent".
    std::string state;
    io::Duration silent{};  // The time since the member's last message.
    uint64_t learned_upto = 0;
    int declared_quorum = 0;
    // The protocol version of the link to the member, or 0 without a link.
    uint32_t protocol_version = 0;
    bool appends_on_full_disk = false;  // As in its own status.
  };
  std::vector<Peer> peers;
  // A peer address at which something other than a replica of this log answers:
  // another program, a replica of another log or of another history of this
  // one, or an incompatible release.
  struct Refusal {
    std::string address;
    std::string reason;
    std::string remedy = {};  // May be empty.
  };
  std::vector<Refusal> refusals;
  int declared_quorum = 0;  // by this replica
  // The keys are the published names, which begin with "log/".
  std::map<std::string, double> metrics;
  Need need = Need::kOther;  // That of `remedy`.
  // The disk is full, but LogOptions::appends_on_full_disk still applies.
  bool appends_on_full_disk = false;
  // That of each refusal's remedy, by its address, unless it is kOther.
  std::map<std::string, Need> needs_of_refusals;
  // The position at which an operator has last accepted a loss, or 0.
  uint64_t accepted_loss_at = 0;
  // An epoch is its first position plus this, which only such a loss raises.
  uint64_t epoch_offset = 0;
};
const char* ToString(LogStatus::State state);

// The fields of LogStatus that are cheap to read.
struct LogProgress {
  absl::string_view member_id;  // Valid until the node handles its next event.
  LogStatus::State state = LogStatus::State::kOpening;
  uint64_t learned_upto = 0;
};

// A change of the members. Ids are 16 bytes.
struct MemberChange {
  std::vector<std::string> add;
  std::vector<std::string> remove;
  // Whether more than one addition, removal or swap is allowed at once.
  bool bulk = false;
  std::string reason;
};

class LogNode {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // A client entry is committed. Entries arrive in order, starting at the
    // base, and once in each run of the process. Appends that were written
    // together share a position.
    virtual void OnCommitted(uint64_t position, absl::string_view payload) = 0;
    // The entries below `base` were truncated before this node received them.
    // The listener must rebuild its state from the entries that follow; the
    // snapshot that the truncation relied on is at or above `base`.
    virtual void OnBase(uint64_t /*base*/) {}
    // This node has lost leadership: another replica took over, or no quorum is
    // reachable. Pending appends have already failed with Aborted. Elect may be
    // called again.
    virtual void OnLostLeadership(const absl::Status& reason) = 0;
    // builtin_election only: this node leads, with that epoch.
    virtual void OnLeading(uint64_t /*epoch*/) {}
    // Called with the new values of LogStatus::leader_address and
    // LogStatus::epoch. The epoch may be an earlier leader's until this node
    // has learned the entry that begins the new epoch.
    virtual void OnLeaderChanged(const std::string& /*address*/,
                                 uint64_t /*epoch*/) {}
    // Called with the new value of LogStatus::voting, which is false at first.
    virtual void OnVoting(bool /*voting*/) {}
  };

  using OnElected = std::function<void(absl::StatusOr<uint64_t> epoch)>;
  using OnAppended = std::function<void(absl::StatusOr<uint64_t> position)>;
  using OnDone = std::function<void(const absl::Status&)>;
  struct Committed {
    uint64_t position = 0;
    std::string payload;
  };
  struct Range {
    std::vector<Committed> entries;
    uint64_t next = 0;  // The next Read continues at this position.
  };
  using OnRead = std::function<void(absl::StatusOr<Range>)>;

  // All arguments outlive the node. A disk failure ends the process with
  // kExitDiskFailure, because the replica can no longer keep its promises.
  LogNode(io::Environment& environment, LogOptions options, Listener* listener);
  ~LogNode();

  // Authenticates the links to other replicas and from tools. Call it before
  // Start; `authenticator` outlives the node.
  void SetAuthenticator(wire::Authenticator* authenticator);

  // While this replica leads, calls `callback` for each change of the members,
  // with the members afterwards as "ID@ADDRESS ..." and the recorded reason.
  using OnMembers = std::function<void(const std::string& members,
                                       const std::string& reason)>;
  void WatchMembers(OnMembers callback);

  // Calls `callback` with false once this replica has had no links to a
  // majority of the members for two seconds, and with true when it has again.
  void WatchMajority(std::function<void(bool reached)> callback);

  // Opens the disk and starts answering peers.
  void Start();

  // Replaces the list of addresses at which other members may be found. Votes
  // are never attributed to addresses.
  void SetPeers(const std::vector<io::Endpoint>& addresses);

  // Checks the cluster id that is recorded outside the log: 16 bytes, or empty
  // if there is none yet. `done` runs once the disk is open, with
  // FailedPrecondition if this replica belongs to another cluster and OK
  // otherwise. If it is called again before that, only the last call is
  // answered.
  void CheckRecord(std::string cluster_id, OnDone done);

  // Reports that the only member of that cluster ran at this replica's address.
  // If it is the recorded cluster, and all of several declared replicas are
  // empty, this one begins an empty log as that generation.
  void SucceedOnlyMember(std::string cluster_id, uint32_t generation);

  // Takes over a link whose handshake named Purpose::kLog.
  void Accept(std::unique_ptr<wire::Link> link);
  wire::Handshake MyHandshake() const;

  // Campaigns until this node leads, deposing any current leader; after meeting
  // a higher ballot it retries with a yet higher one after a random pause.
  // `done` receives the epoch (the position of the node's first entry) once
  // every earlier entry has been delivered to OnCommitted. It receives
  // FailedPrecondition at once if this replica is not a member or is
  // quarantined. Only one election may be pending. Do not call it with
  // builtin_election.
  void Elect(OnElected done);

  // Gives up leadership, or an election under way, without OnLostLeadership
  // or OnElected; pending appends are answered Aborted.
  void Resign();
  // As Resign, but first asks the most up-to-date member to campaign at once.
  void TransferLeadership();
  // Like TransferLeadership, but prefers the member at `address` if it is
  // available.
  void TransferLeadershipTo(const std::string& address);

  // `done` receives the position of the committed entry. It fails with
  // FailedPrecondition if this node does not lead, InvalidArgument if the entry
  // is too large, ResourceExhausted if too many are queued, and Aborted if
  // leadership was lost meanwhile, in which case the entry may or may not be
  // chosen. Appends that wait share the next position, in order.
  void Append(std::string payload, OnAppended done);

  // While the result lives, the next Append counts as a change by a user, which
  // costs one more position. `request` describes it in messages.
  [[nodiscard]] std::shared_ptr<void> BeginUserRequest(
      absl::string_view request);

  // While the application leads, calls `callback` with the log's latest change
  // by a user: when the term begins, and before each new change is answered.
  using OnChange = std::function<void(const witness::Change&)>;
  void WatchChanges(OnChange callback);
  // Returns false if this leader lacks one of the changes of its log that a
  // witness has seen. The application must then take no further action. Its
  // term ends, and none begins until the changes return or an operator accepts
  // their loss; see paxos/missing_changes.h.
  bool CheckWitness(const witness::Changes& seen);

  // Lets this replica judge by the use of all logs of its host. While it hears
  // another history, and once it has given way, `on_dispute` is called at each
  // tick, and must see to it that SetUsageOfHost follows. `defeat` says why the
  // replica has given way, and is empty until then.
  using OnDispute = std::function<void(const std::string& defeat)>;
  void DecideForHost(OnDispute on_dispute);
  void SetUsageOfHost(const std::vector<Usage>& others, bool is_whole);

  // Permanently discards the entries below `to` on every member. Everything
  // needed to rebuild the state must be at or above `to`. Fails with OutOfRange
  // if `to` is not a committed position, and otherwise as Append.
  void Truncate(uint64_t to, OnAppended done);

  // Reads the client entries of [from, to) from this node's disk, as many as
  // fit into a bounded answer. It fails with OutOfRange below the base or above
  // what is learned, with DataLoss while damage is being repaired, and with
  // Unavailable while the disk is full. It is not linearizable; see Barrier.
  void Read(uint64_t from, uint64_t to, OnRead done);

  // Makes a read linearizable. `done` receives OK once a quorum has confirmed,
  // after the call, that this node leads; every entry that was committed before
  // the call has been delivered by then. Otherwise it receives
  // FailedPrecondition or Aborted.
  void Barrier(OnDone done);

  // Call this on the leader. `done` receives OK once the change is committed
  // and the removed members may be stopped, or an error that names what is
  // missing.
  void ChangeMembers(const MemberChange& change, OnDone done);

  LogStatus status() const;
  LogProgress progress() const;
  size_t queued_appends() const;
  // Returns the keys of LogStatus::metrics, which are the same in every state.
  static std::vector<std::string> MetricNames();

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_LOG_NODE_H_
