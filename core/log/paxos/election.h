// Decides, without a coordination service, when a member campaigns for
// leadership and when a leader must step down.
//
// Election affects only liveness: whatever it decides, the ballots keep the log
// safe. A member that has received no heartbeat for a random time asks the
// others in a pre-vote whether they would vote for it, and campaigns if a
// quorum would. A pre-vote persists nothing, so a member that is cut off from a
// leader that the others still reach causes no disruption.

#ifndef QUORATE_CORE_LOG_PAXOS_ELECTION_H_
#define QUORATE_CORE_LOG_PAXOS_ELECTION_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/log/paxos/types.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::log {

class Election {
 public:
  struct Options {
    // The election timeout is drawn at random between these two.
    io::Duration min_timeout = std::chrono::milliseconds(600);
    io::Duration max_timeout = std::chrono::milliseconds(900);
  };
  struct Output {
    bool ask = false;    // Send PreVote to all members, then call OnAsked.
    bool stand = false;  // Campaign for leadership with a new ballot.
  };

  Election(MemberId me, Options options, uint64_t seed);

  // Sets the members. Only a member campaigns.
  void OnConfig(std::vector<MemberId> members);
  void OnHeartbeat(io::Instant now, const MemberId& leader,
                   const Ballot& ballot);
  // The connection to the leader broke. Unless a heartbeat arrives very soon,
  // the pre-vote starts without waiting for the election timeout.
  void OnLeaderGone(io::Instant now);
  // This member's own candidacy or term has ended.
  void OnLost(io::Instant now);
  // This member granted a pre-vote or a promise to another candidate, and
  // postpones its own campaign.
  void OnGranted(io::Instant now);
  void OnPromised(io::Instant now);
  // The leader asks this member to take over.
  void OnTransfer(Output* out);
  void OnTick(io::Instant now, Output* out);

  // PreVote was sent for this round.
  void OnAsked(uint64_t round);
  void OnPreVoteReply(io::Instant now, const MemberId& from, uint64_t round,
                      bool granted, Output* out);

  // Returns whether this member would vote for `candidate` now: it has no
  // recent heartbeat, and the candidate is a member and not behind.
  bool Grants(io::Instant now, const MemberId& candidate,
              uint64_t candidate_learned, uint64_t own_learned) const;

  // Returns whether a leader's heartbeat arrived recently.
  bool HasLiveLeader(io::Instant now) const;

  // The time at which OnTick must next run, unless another event comes first.
  io::Instant deadline() const { return deadline_; }

 private:
  bool IsMember(const MemberId& id) const;
  void Arm(io::Instant from, io::Duration low, io::Duration high);

  const MemberId me_;
  const Options options_;
  io::SeededRandom random_;
  std::vector<MemberId> members_;
  // The leader counts as alive until this time; each heartbeat extends it.
  io::Instant leader_alive_until_;
  Ballot ballot_;  // The leader's ballot.
  io::Instant deadline_;
  bool armed_ = false;
  bool has_campaigned_alone_ = false;
  uint64_t asked_round_ = 0;  // 0 while no pre-vote is in progress.
  std::set<MemberId> granted_;
};

// Checks on the leader that a quorum still answers.
class QuorumCheck {
 public:
  QuorumCheck(MemberId me, io::Duration timeout, std::vector<MemberId> members,
              io::Instant now);

  void OnConfig(std::vector<MemberId> members, io::Instant now);
  void OnReply(const MemberId& from, io::Instant now);
  // Returns why the leader must step down, or "" if it need not.
  std::string Lost(io::Instant now) const;

 private:
  const MemberId me_;
  const io::Duration timeout_;
  std::vector<MemberId> members_;
  std::map<MemberId, io::Instant> last_reply_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_ELECTION_H_
