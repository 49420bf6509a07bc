// C1: the log's safety, as seen from outside every replica.
//
//   LogAgreement agreement(world);
//   options.observer = agreement.Observe("replica0/disk0");
//
// * Agreement: all replicas learn the same entry at a position, a quorum has
//   voted for that entry, and all agree on the voters at each position.
// * Promises and votes: a replica's durable promises and votes never decrease,
//   even across crashes.
// * Proposals: a ballot proposes one entry at a position. Once a quorum of the
//   position's members has voted for an entry in one ballot, every higher
//   ballot proposes that entry. It proposes only with the promises of half of
//   the members.
// * Each client entry is in the log once, if clients append nothing twice.
// * Changes: new members are proposed only after half of them have
// promised.
// * Starts: a replica votes only once a majority has answered its Hello.
// * Identity: a member whose disk was lost never votes again.

#ifndef QUORATE_SIM_CHECKERS_LOG_LOG_AGREEMENT_H_
#define QUORATE_SIM_CHECKERS_LOG_LOG_AGREEMENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/log/log_node.h"
#include "sim/checkers/log/log_history.h"
#include "sim/world/world.h"

namespace quorate::log {
class EntryProto;
class Write;
}  // namespace quorate::log

namespace quorate::sim {

class LogAgreement {
 public:
  // Ends the first line of the one violation that no protocol can prevent:
  // an entry was chosen only with votes that a restored disk no longer has.
  static constexpr char kVoteForgotten[] =
      ", with a vote that a restored disk has forgotten";

  // `world` outlives the checker; a violation fails its run.
  explicit LogAgreement(World& world);
  ~LogAgreement();

  // Returns the observer for every incarnation of the replica on this disk. A
  // wiped disk counts as a new disk.
  log::LogObserver* Observe(const std::string& disk);

  // Whether no client appends the same bytes twice.
  bool appends_differ = true;
  // Whether no disk is copied, or forgets a vote unknowingly. A ballot must
  // then respect every entry that a lower one may still choose, and not only a
  // chosen one. Starts are only checked then.
  bool disks_remember = false;
  // Called for each entry when the first replica learns it, in position order.
  std::function<void(uint64_t position, const log::EntryProto& entry)> on_entry;

  // The member on a lost disk must never vote again. The member on a disk that
  // was rolled back or copied may vote until that is detected; only its later
  // promises and votes are checked.
  void DiskLost(const std::string& disk);
  void DiskRolledBack(const std::string& disk);
  // Identifies a backup, which may be restored even after its disk was lost.
  struct Backup {
    std::string member;
    // The number of votes that all replicas had cast by then.
    uint64_t votes = 0;
  };
  Backup DiskBackedUp(const std::string& disk) const;
  void DiskRestored(const std::string& disk, const Backup& backup);
  // A replica that starts from the copy is the same member as the original.
  void DiskCopied(const std::string& from, const std::string& to);
  // An operator, and not a quorum, has decided the positions in [from, to).
  void Forced(uint64_t from, uint64_t to);

  // The number of positions that any replica has learned.
  size_t learned() const { return learned_.size(); }
  // Whether the entry learned at `position` holds this client payload, and
  // whether it is the first entry of a leader.
  bool Holds(uint64_t position, const std::string& payload) const;
  bool IsEpoch(uint64_t position) const;
  // The newest membership that any replica has learned. Empty before the first.
  const std::vector<std::string>& members() const;
  // The memberships that may have to decide positions from now on: the two
  // newest that are learned, and those that are only proposed.
  std::vector<std::vector<std::string>> LiveMemberships() const;
  // The number of the leader's latest heartbeat, and whether `member` has sent
  // its consent to a later one than `since`.
  uint64_t LastHeartbeatOf(const std::string& leader) {
    return heartbeats_[leader].sent;
  }
  bool HasConfirmed(const std::string& member, const std::string& leader,
                    uint64_t since) const;
  const LogHistory& history() const { return history_; }
  // Lists the hosts of members(), for the report of a stuck run.
  std::string DescribeMembers() const;
  // Returns the member that is or was on this disk, or "" before it was opened.
  std::string MemberOn(const std::string& disk) const;
  // Returns the positions at which an entry was chosen, even if not yet
  // learned.
  std::set<uint64_t> Chosen() const;
  // Whether that disk has ever held a vote for what is chosen at the position,
  // or the entry itself as learned.
  bool HasHeld(const std::string& disk, uint64_t position) const;
  // Like HasHeld, but only a vote counts.
  bool HasVoted(const std::string& disk, uint64_t position) const;
  // The highest promise that was ever durable on that disk.
  using BallotKey = std::pair<uint64_t, std::string>;
  BallotKey Promised(const std::string& disk) const;
  // The ballot of the latest leader's entry that the disk's replica has
  // learned; {} if none.
  BallotKey LeaderLearned(const std::string& disk) const;

 private:
  class Observer;
  struct Proposal {
    std::string hash;
    std::vector<std::string> members;
    // By member: the value of `votes_` before its vote.
    std::map<std::string, uint64_t> votes;
    std::set<std::string> forgotten;  // Members whose vote was forgotten.
    bool is_sent = false;
  };
  struct Position {
    std::map<BallotKey, Proposal> proposals;
    // The lowest ballot that was chosen, or empty if none was.
    BallotKey chosen_at;
    std::string chosen;
    bool forced = false;
  };

  static bool IsForgotten(const Position& at, const std::string& entry);
  // Fails the run with the history of the position.
  void Violate(uint64_t position, const std::string& cause);
  void Sent(const log::LogMessage& message);
  void CheckStart(const log::LogMessage& message);
  void NameEntry(const log::EntryProto& entry);
  void CheckPromises(const log::Write& write);
  bool HasHalfPromised(const std::vector<std::string>& members,
                       const BallotKey& ballot);
  void CheckOpenProposals(uint64_t position, const BallotKey& ballot);
  void ProposedMembers(const log::Write& write);
  const Observer* Find(const std::string& disk) const;
  void Learned(const std::string& disk, uint64_t position,
               const log::EntryProto& parsed, const std::string& entry);
  void Proposed(uint64_t position, const BallotKey& ballot,
                const std::string& hash,
                const std::vector<std::string>& members);
  void Voted(const std::string& member, uint64_t position,
             const BallotKey& ballot, const std::string& hash);
  void Configured(const std::string& disk, uint64_t position,
                  const std::vector<std::string>& members);

  World& world_;
  std::map<std::string, std::unique_ptr<Observer>> observers_;
  std::map<uint64_t, std::string> learned_;
  std::set<std::string> payloads_;  // each is appended once
  std::map<uint64_t, std::vector<std::string>> configs_;
  // By position and ballot.
  std::map<std::pair<uint64_t, BallotKey>, std::vector<std::string>>
      proposed_configs_;
  std::map<uint64_t, Position> positions_;
  LogHistory history_{world_};
  // The members that have answered a ballot with their promises.
  std::map<BallotKey, std::set<std::string>> promises_;
  // By member: the replicas that have answered its Hello since its start.
  std::map<std::string, std::set<std::string>> witnesses_;
  struct Heartbeats {
    uint64_t sent = 0;
    std::map<std::string, uint64_t> confirmed;  // By member.
  };
  std::map<std::string, Heartbeats> heartbeats_;  // By leader, since its start.
  uint64_t votes_ = 0;
  std::set<std::string> lost_;  // disks
  std::set<std::string> dead_;  // members without a disk
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LOG_LOG_AGREEMENT_H_
