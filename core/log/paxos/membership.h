// Changes the log's membership. This pure state machine runs on the leader.
//
// Any change is safe in one step, because each position is decided by one
// exactly known set of members. This machine ensures that the log stays
// available and loses nothing. A change is proposed only when its members have
// answered, have promised the leader's ballot and hold all decided entries. It
// is complete only when a quorum of the new members holds everything that the
// old members decided, so that removed members may be stopped.

#ifndef QUORATE_CORE_LOG_PAXOS_MEMBERSHIP_H_
#define QUORATE_CORE_LOG_PAXOS_MEMBERSHIP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

class Membership {
 public:
  struct Options {
    int declared_quorum = 1;  // This replica's --quorum.
    // Whether the membership follows the --quorum that all replicas declare.
    bool automatic = true;
    // A spare replica replaces a member only after that long a silence.
    io::Duration gone_after = std::chrono::minutes(10);
    // A replica at another address replaces a silent member only if the
    // conditions for that have held for this long.
    io::Duration agree_for = std::chrono::seconds(30);
    // A report older than this is stale.
    io::Duration recent = std::chrono::seconds(2);
    // A change that is not complete after this time is abandoned, or reported
    // as incomplete.
    io::Duration timeout = std::chrono::seconds(60);
    std::string address;  // This replica's address.
    // As agree_for, where the operator's intent is plain: all declare another
    // size, or a new replica answers at a silent member's address.
    io::Duration plain_after = std::chrono::seconds(5);
  };

  // A replica's reply to a heartbeat. The replica need not be a member.
  struct PeerReport {
    MemberId id;
    std::string address;
    uint64_t learned_upto = 0;
    // The learned positions below this one survive a power loss.
    uint64_t stored_upto = 0;
    int declared_quorum = 0;
    bool silent = false;  // True if the replica does not vote.
    bool disk_full = false;
    uint64_t damaged = 0;
    // True if it has promised a higher ballot, perhaps to a candidate that
    // lost. It is alive, but does not vote for this leader.
    bool outbid = false;
  };

  struct Change {
    std::vector<MemberId> add;
    std::vector<MemberId> remove;
    // Allows more than one addition, removal or swap in one step.
    bool bulk = false;
    bool automatic = false;  // True if no operator requested the change.
    std::string reason;
  };

  struct Finished {
    uint64_t id;
    // OK means that the removed members may be stopped. InvalidArgument,
    // NotFound, AlreadyExists and FailedPrecondition mean that the change was
    // not attempted. DeadlineExceeded says what it was waiting for.
    absl::Status status;
  };

  struct Output {
    // The replicas that must promise the leader's ballot before the proposal.
    std::vector<MemberId> ask_promise;
    std::optional<Config> propose;
    // Write an entry at the next position, the first that the new members
    // decide.
    bool barrier = false;
    std::vector<Finished> finished;
    // The leader has been removed and is no longer needed.
    bool resign = false;
    // An automatic change needs replicas that are outbid, and so an election.
    bool reelect = false;
  };

  // Created once the leader's epoch is chosen. `learned_upto` is the leader's.
  Membership(MemberId me, Options options, Config config,
             uint64_t config_position, uint64_t learned_upto, io::Instant now);

  // Reports where and when a replica was heard before this term.
  void Recall(const MemberId& id, std::string address, io::Instant first,
              io::Instant last);
  void OnPeer(io::Instant now, const PeerReport& report);
  // The replica `id` has promised the leader's ballot.
  void OnPromised(const MemberId& id);
  // The leader has learned every position below `learned_upto`.
  void OnLearned(uint64_t learned_upto) { learned_upto_ = learned_upto; }
  // The leader's positions below `stored_upto` survive a power loss.
  void OnStored(uint64_t stored_upto) { stored_upto_ = stored_upto; }
  // This configuration is chosen, and in force from the next position on.
  void OnChosenConfig(io::Instant now, uint64_t position, const Config& config,
                      Output* out);
  // Starts a change, whose result is a Finished with this `id`. A removal may
  // be requested repeatedly, and so may a change that was made automatically.
  void Request(io::Instant now, uint64_t id, const Change& change, Output* out);
  void OnTick(io::Instant now, Output* out);

  const Config& config() const { return config_; }
  // Whether a change is under way, or will begin without a request.
  bool changing() const { return pending_ || planned_; }
  // Returns what the current change waits for, which change is planned, or how
  // --quorum differs from the membership. Returns "" if there is no problem.
  std::string Explain(io::Instant now) const;
  // Whether some live member declares another number of members.
  bool QuorumMismatch(io::Instant now) const;

 private:
  struct Peer {
    PeerReport report;
    io::Instant first_report;
    io::Instant last_report;
    // The leader's learned_upto at the time of the peer's last report. The peer
    // has caught up if its next report reaches it.
    uint64_t target = 0;
    std::optional<io::Instant> caught_up;
  };
  // The times are zero for a replica that was never heard.
  struct Contact {
    std::string address;
    io::Instant first;
    io::Instant last;
  };
  // An automatic change. It begins at `due`, if it is called for until then.
  struct Plan {
    Change change;
    io::Instant due;
  };
  enum class Step { kPreparing, kProposed, kSettling };
  struct Pending {
    std::optional<uint64_t> request;  // Absent for an automatic change.
    Config target;
    std::vector<MemberId> added;
    Step step = Step::kPreparing;
    io::Instant since;
    uint64_t position = 0;  // The position of the CONFIG entry.
  };

  bool Recent(io::Instant now, const MemberId& id) const;
  bool Votes(io::Instant now, const MemberId& id) const;
  bool Follows(io::Instant now, const MemberId& id) const;
  bool NeedsElection(io::Instant now) const;
  bool CaughtUp(io::Instant now, const MemberId& id) const;
  bool Fit(io::Instant now, const MemberId& id) const;
  absl::Status Refusal(const Change& change) const;
  bool IsRepeated(io::Instant now, const Change& change,
                  const Config& config) const;
  Config Changed(const Change& change) const;
  void Begin(io::Instant now, std::optional<uint64_t> request,
             const Change& change);
  void Advance(io::Instant now, Output* out);
  void Prepare(io::Instant now, Output* out);
  void Conclude(io::Instant now, Output* out);
  void MakeRoom(io::Instant now);
  // These return what the proposal, or the completion of the change, is waiting
  // for, or "" if nothing.
  std::string Unprepared(io::Instant now) const;
  std::string WhyNotFit(io::Instant now, const MemberId& id) const;
  std::string Unsettled() const;
  void Finish(absl::Status status, Output* out);
  void ConsiderAutomatic(io::Instant now);
  bool HasMovedMember(io::Instant now) const;
  std::optional<Plan> NextAutomatic(io::Instant now) const;
  Change SwapsInPlace(const std::vector<MemberId>& absent,
                      std::vector<MemberId> learners) const;
  std::optional<Plan> EarliestSwap(io::Instant now,
                                   const std::vector<MemberId>& absent,
                                   const std::vector<MemberId>& learners) const;
  Contact ContactWith(const MemberId& id) const;
  std::string ExplainPlan(io::Instant now) const;
  std::string ExplainDelayedGrowth(io::Instant now) const;
  std::string ExplainIdleLearners(io::Instant now) const;
  // Returns the --quorum of all responsive replicas, if they agree.
  std::optional<int> Declared(io::Instant now) const;

  const MemberId me_;
  const Options options_;
  Config config_;
  uint64_t config_position_;
  uint64_t learned_upto_;
  uint64_t stored_upto_ = 0;
  const io::Instant began_;
  std::map<MemberId, Peer> peers_;
  std::set<MemberId> promised_;
  std::optional<Pending> pending_;
  std::map<MemberId, Contact> recalled_;
  std::optional<Plan> planned_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_MEMBERSHIP_H_
