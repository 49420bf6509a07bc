// The cluster's durable state: operations folded over the replicated log. The
// leader writes a snapshot now and then, and truncates the log to it.
//
//   registrar.Recover(my_info, [&](auto epoch) {...});   // when elected
//   registrar.Apply(operation, [&](auto applied) {...});

#ifndef QUORATE_CORE_COORDINATION_REGISTRY_REGISTRAR_H_
#define QUORATE_CORE_COORDINATION_REGISTRY_REGISTRAR_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/coordination/registry/registry.pb.h"
#include "core/log/log_node.h"
#include "io/environment.h"

namespace quorate::registry {

// Parses an entry of the log. Returns DataLoss if no registry wrote it. Returns
// Unimplemented if it has a field of a newer release at any depth, because
// ignoring the field would make this replica's state diverge silently.
absl::StatusOr<Batch> ParseBatch(absl::string_view entry);

// The state as looked up by the master. Pure; used by the registrar and by
// tests.
class RegistryState {
 public:
  // Returns OK if the operation changed the state. AlreadyExists (admitting a
  // known or gone id, or any operation on an ended framework) and NotFound (an
  // unknown id) leave the state unchanged. The result is part of the
  // operation's outcome and is the same on every replica.
  absl::Status Apply(const Operation& operation);

  const std::map<std::string, Registry::Agent>& admitted() const {
    return admitted_;
  }
  const std::map<std::string, mesos::v1::TimeInfo>& unreachable() const {
    return unreachable_;
  }
  // By agent id, for the admitted and unreachable agents that are tied to one.
  const std::map<std::string, std::string>& agent_principals() const {
    return agent_principals_;
  }
  const std::map<std::string, mesos::v1::TimeInfo>& gone() const {
    return gone_;
  }
  const std::map<std::string, Registry::Framework>& frameworks() const {
    return frameworks_;
  }
  // The ended frameworks, oldest first, up to the limit in the latest
  // EndFramework.
  const std::deque<Registry::EndedFramework>& ended_frameworks() const {
    return ended_;
  }
  bool HasEnded(const std::string& framework_id) const {
    return ended_ids_.count(framework_id) != 0;
  }
  // The weights other than 1, by role.
  const std::map<std::string, double>& weights() const { return weights_; }
  // True once any UpdateWeights has been applied.
  bool weights_are_set() const { return weights_are_set_; }
  // The quotas that have a guarantee or a limit, by role.
  const std::map<std::string, Registry::Quota>& quotas() const {
    return quotas_;
  }
  // By agent id.
  const std::map<std::string, Registry::Deactivation>& deactivations() const {
    return deactivations_;
  }
  const Registry::Maintenance& maintenance() const { return maintenance_; }
  // By id.
  const std::map<std::string, Registry::Token>& tokens() const {
    return tokens_;
  }
  // By name.
  const std::map<std::string, Registry::Secret>& secrets() const {
    return secrets_;
  }
  // The serialized entries of the cluster network's table, by key.
  const std::map<std::string, std::string>& network() const { return network_; }
  // By agent id.
  const std::map<std::string, Registry::ReservationLimit>& reservation_limits()
      const {
    return reservation_limits_;
  }
  // The hosts by name, including removed ones.
  const std::map<std::string, Registry::Host>& hosts() const { return hosts_; }
  // By id.
  const std::map<std::string, Registry::JoinToken>& join_tokens() const {
    return join_tokens_;
  }
  // The master that most recently recorded itself as the leader.
  const std::optional<mesos::v1::MasterInfo>& master() const { return master_; }
  Registry ToProto() const;

  // Returns the parts of a snapshot in order. Each makes a log entry of at most
  // `bytes`, unless a single agent or framework is larger.
  std::vector<Snapshot> ToParts(size_t bytes) const;
  // Adds the content of one snapshot part.
  void Add(const Snapshot& part);

 private:
  static absl::Status Unknown(const std::string& id);
  void Put(const Registry::Agent& agent);
  absl::Status Admit(const AdmitAgent& admit);
  absl::Status MarkReachable(const MarkAgentReachable& mark);
  absl::Status MarkUnreachable(const MarkAgentUnreachable& mark);
  absl::Status MarkGone(const MarkAgentGone& mark);
  absl::Status Remove(const std::string& id);
  absl::Status Update(const UpdateAgent& update);
  absl::Status Forget(const Prune& prune);
  absl::Status Update(const UpdateFramework& update);
  absl::Status End(const EndFramework& end);
  absl::Status Forget(const ForgetFramework& forget);
  absl::Status Update(const UpdateWeights& update);
  absl::Status Update(const UpdateQuotas& update);
  absl::Status Deactivate(const DeactivateAgent& deactivate);
  absl::Status MarkDrained(const std::string& id);
  absl::Status Reactivate(const std::string& id);
  absl::Status AddToken(const Registry::Token& token);
  absl::Status RevokeToken(const std::string& id);
  absl::Status Put(const PutSecret& put);
  absl::Status ApplyToHosts(const Operation& operation);
  absl::Status Put(const PutReservationLimit& put);
  absl::Status Update(const UpdateNetwork& update);

  std::optional<mesos::v1::MasterInfo> master_;
  std::map<std::string, Registry::Agent> admitted_;  // By agent id.
  std::map<std::string, mesos::v1::TimeInfo> unreachable_;
  std::map<std::string, std::string> agent_principals_;
  std::map<std::string, mesos::v1::TimeInfo> gone_;
  std::map<std::string, Registry::Framework> frameworks_;  // By framework id.
  std::deque<Registry::EndedFramework> ended_;
  std::set<std::string> ended_ids_;
  std::map<std::string, double> weights_;
  bool weights_are_set_ = false;
  std::map<std::string, Registry::Quota> quotas_;
  std::map<std::string, Registry::Deactivation> deactivations_;
  Registry::Maintenance maintenance_;
  std::map<std::string, Registry::Token> tokens_;
  std::map<std::string, Registry::Secret> secrets_;
  std::map<std::string, Registry::Host> hosts_;
  std::map<std::string, Registry::JoinToken> join_tokens_;
  std::map<std::string, Registry::ReservationLimit> reservation_limits_;
  std::map<std::string, std::string> network_;
};

// Reassembles a snapshot from its parts, without I/O.
class SnapshotAssembly {
 public:
  // Returns the state if `part` is the last one and all others have arrived.
  std::optional<RegistryState> Add(const Snapshot& part);
  // Discards an incomplete snapshot.
  void Drop() { staged_.reset(); }

 private:
  std::optional<RegistryState> staged_;
};

// Lets the simulator's checkers observe a registrar's requests, its answers,
// and the entries that it applies from the log.
class RegistryObserver {
 public:
  virtual ~RegistryObserver() = default;
  // An operation was submitted. Returns a ticket that identifies it in
  // OnAnswered.
  virtual uint64_t OnAsked(const Operation& operation) = 0;
  // The operation was answered. If the outcome is durable, the operation is
  // number `index` in the batch at log position `position`.
  virtual void OnAnswered(uint64_t ticket, const absl::Status& outcome,
                          uint64_t position, size_t index) = 0;
  // The operations of the batch at that position had these outcomes.
  virtual void OnApplied(uint64_t position,
                         const std::vector<absl::Status>& outcomes) = 0;
  // Reports the state up to `position`, after a snapshot was installed or when
  // a new leader starts.
  virtual void OnState(uint64_t position, const RegistryState& state) = 0;
};

class Registrar final : public log::LogNode::Listener {
 public:
  struct Options {
    io::Duration fetch_timeout = std::chrono::minutes(1);
    io::Duration store_timeout = std::chrono::seconds(20);
    // A snapshot is written when the operations since the last one exceed both
    // this size and that snapshot's size, so it costs at most as much as they
    // did.
    size_t snapshot_threshold = 4 << 20;
    // A snapshot is written in entries of about this size.
    size_t snapshot_part_bytes = 4 << 20;
    // Outlives the registrar; may be null.
    RegistryObserver* observer = nullptr;
  };
  struct Leader {
    mesos::v1::MasterInfo info;
    uint64_t epoch = 0;
  };
  using OnRecovered = std::function<void(absl::StatusOr<uint64_t> epoch)>;
  using OnApplied = std::function<void(const absl::Status&)>;
  // Leadership of the log was lost after Recover had succeeded. Recovering
  // again is allowed.
  using OnLost = std::function<void(const absl::Status&)>;
  // The log's leader has changed. The argument is nullopt if the log has no
  // leader, and until the new leader has recorded its MasterInfo.
  using OnLeader = std::function<void(const std::optional<Leader>&)>;
  // This replica of the log has started or stopped voting. It does not vote
  // before the first call.
  using OnVote = std::function<void(bool voting)>;

  Registrar(io::Environment& environment, Options options,
            log::LogOptions log_options, OnLost on_lost,
            OnLeader on_leader = nullptr, OnVote on_vote = nullptr);
  ~Registrar() override;

  log::LogNode& log() { return *log_; }
  const log::LogNode& log() const { return *log_; }

  // Takes leadership of the log and records `info` as the leading master (its
  // introduction). Fails with DeadlineExceeded after fetch_timeout, Aborted if
  // another master took over before the introduction was written, and
  // FailedPrecondition if this replica is not a member of the log. With
  // log::LogOptions::builtin_election it waits indefinitely until the log
  // elects this replica.
  void Recover(const mesos::v1::MasterInfo& info, OnRecovered done);

  // Gives up leadership and stops campaigning. Pending operations fail with
  // Aborted; a pending Recover is never answered.
  void Resign();

  // Applies and persists an operation; answers come in order. OK and the other
  // outcomes of RegistryState::Apply are durable. After Aborted (leadership was
  // lost) and DeadlineExceeded (store_timeout has passed) the outcome is
  // unknown. With FailedPrecondition (not leading), ResourceExhausted (too many
  // are queued, or disks are full) and InvalidArgument (too large), the
  // operation was not attempted and `done` runs inside the call. No timeout
  // counts the time in which a write waits for full disks.
  //
  // Fields that this release does not know are dropped, so that the log holds
  // nothing that its writer cannot read. Queued operations share one log entry.
  // They also wait for a snapshot that is being written, each entry of which
  // may take store_timeout.
  void Apply(Operation operation, OnApplied done);
  // Names the full disks for which operations are waiting, or returns "".
  std::string WriteObstacle() const;

  // The operations that wait for a log entry, and the limits on them.
  size_t queued() const { return queue_.size(); }
  size_t queued_bytes() const { return queued_bytes_; }
  static constexpr size_t kMaxQueued = 100000;
  static constexpr size_t kMaxQueuedBytes = 256 << 20;

  // The result of all committed operations. A standby's trails the leader's.
  const RegistryState& state() const { return state_; }
  // True if state() lacks entries that were truncated from the log.
  bool awaits_snapshot() const { return founded_ == false; }
  // `on_change` runs whenever state() may have changed, also on a standby. It
  // must not call the registrar.
  void WatchState(std::function<void()> on_change) {
    on_change_ = std::move(on_change);
  }

  void OnCommitted(uint64_t position, absl::string_view payload) override;
  void OnBase(uint64_t base) override;
  void OnLostLeadership(const absl::Status& reason) override;
  void OnLeading(uint64_t epoch) override;
  void OnLeaderChanged(const std::string& address, uint64_t epoch) override;
  void OnVoting(bool voting) override;

 private:
  struct Pending {
    Operation operation;
    OnApplied done;
    absl::Status outcome;
    // The operation's position in the log, once it has one.
    uint64_t position = 0;
    size_t index = 0;
    uint64_t ticket = 0;  // The observer's ticket.
    size_t bytes = 0;
  };

  void Introduce(uint64_t epoch);
  void LimitFetch();
  void FinishRecovery(absl::StatusOr<uint64_t> epoch);
  void ReportLeader();
  void Enqueue(Operation operation, OnApplied done);
  void Answer(const Pending& pending, const absl::Status& outcome);
  void StoreNext();
  void StoreBatch();
  void Store(const Batch& batch);
  void LimitStore(io::Instant deadline);
  bool DependsOnFullDisks() const;
  absl::Status CheckRoom(size_t bytes) const;
  void OnStored(const absl::Status& status);
  bool SnapshotDue() const;
  void BeginSnapshot();
  void StorePart();
  void OnPartStored(const absl::Status& status);
  void GiveUpOldEntries();
  void OnOperations(uint64_t position, const Batch& batch);
  void OnSnapshotPart(uint64_t position, const Snapshot& part, size_t bytes);
  void FailQueue(const absl::Status& status);
  void Lose(const absl::Status& reason);

  io::Environment& environment_;
  const Options options_;
  const OnLost on_lost_;
  const OnLeader on_leader_;
  const OnVote on_vote_;
  std::function<void()> on_change_;
  const bool elects_itself_;  // True if the log uses its built-in election.
  const std::string address_;
  const uint64_t max_bytes_on_reserve_;
  RegistryState state_;
  uint64_t applied_ = 0;  // The last position that held a registry entry.
  // True if operations can be applied, because the log begins at 0 or a
  // snapshot has arrived. It is unknown before the first entry.
  std::optional<bool> founded_;
  SnapshotAssembly assembly_;
  // The position of the latest snapshot's first part.
  uint64_t assembly_position_ = 0;
  uint64_t assembly_bytes_ = 0;
  uint64_t snapshot_bytes_ = 0;   // The size of the latest complete snapshot.
  uint64_t operation_bytes_ = 0;  // The bytes committed since that snapshot.
  mesos::v1::MasterInfo info_;    // The MasterInfo that Recover records.
  OnRecovered recovered_;
  // The epoch of an election that was won before Recover was called.
  std::optional<uint64_t> elected_;
  // The log's leader, and the position of the latest introduction.
  std::string leader_address_;
  uint64_t leader_epoch_ = 0;
  uint64_t term_position_ = 0;  // Where that epoch begins in the log.
  uint64_t introduced_ = 0;
  // The id of the leader last passed to on_leader_; empty for no leader.
  std::optional<std::string> reported_leader_;
  bool leading_ = false;  // True while this replica leads the log.
  // True while this registrar leads and its introduction is committed.
  bool acting_ = false;
  std::deque<Pending> queue_;
  size_t queued_bytes_ = 0;
  std::vector<Pending> storing_;  // Appended to the log, but not yet committed.
  // The remaining parts of the snapshot being written; the first is in flight.
  std::deque<Snapshot> parts_;
  io::Timer fetch_timer_;
  io::Timer store_timer_;
  // Declared last, because it calls back into the other members.
  std::unique_ptr<log::LogNode> log_;
};

}  // namespace quorate::registry

#endif  // QUORATE_CORE_COORDINATION_REGISTRY_REGISTRAR_H_
