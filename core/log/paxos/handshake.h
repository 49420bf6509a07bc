// Detects that a replica's disk was rolled back or cloned.
//
// A disk that was restored from a backup, or copied to a second machine, lacks
// promises and votes that other members rely on. Each replica therefore records
// what it has seen of the others (PeerHistory). After a start, a replica does
// not vote until a quorum of the members has reported what they remember of it
// and all have had time to answer (Handshake). Later answers are still checked
// against the disk. A rollback that loses only what no peer has seen cannot be
// detected.

#ifndef QUORATE_CORE_LOG_PAXOS_HANDSHAKE_H_
#define QUORATE_CORE_LOG_PAXOS_HANDSHAKE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/log/paxos/types.h"

namespace quorate::log {

class Handshake {
 public:
  // The state that this replica's own disk shows.
  struct Self {
    uint64_t incarnation = 0;
    uint64_t boot_nonce = 0;
    Ballot promised;
    uint64_t end = 0;  // One past the highest position voted for.
    // True if the disk has lost votes, so that `end` may be too low.
    bool lost_votes = false;
    // True if replicas may exist that the disk does not list as members yet.
    bool others = false;
  };
  struct Output {
    // The reason why this replica must never vote again, or empty.
    std::string quarantine;
  };

  // `members` are those of the latest known configuration.
  Handshake(MemberId me, Self self, std::vector<MemberId> members);

  void OnConfig(std::vector<MemberId> members);
  // Reports that all running replicas have had time to answer.
  void OnTimeUp();
  // Reports the promises and votes of this incarnation, so that an answer that
  // arrives after done() and reflects them is not taken for a rollback.
  void OnProgress(const Ballot& promised, uint64_t end);
  // A reply that is addressed to an earlier incarnation is ignored.
  void OnReply(const MemberId& from, const HelloReply& reply, Output* out);

  // True once a quorum of the members has answered, counting this replica if it
  // is one, and either all have answered or time is up. It then stays true.
  bool done() const { return done_; }
  // The members that have not answered.
  std::vector<MemberId> Missing() const;

 private:
  void CheckDone();
  std::string Evidence(const std::string& peer, const HelloReply& reply) const;
  static std::string Forgotten(const Self& self, const Ballot& promised,
                               uint64_t end);

  const MemberId me_;
  const Self opened_;
  Self self_;  // `opened_` plus the progress since then.
  std::vector<MemberId> members_;
  std::set<MemberId> answered_;
  bool time_up_ = false;
  bool done_ = false;
};

class PeerHistory {
 public:
  enum class Verdict {
    kAccept,
    kOlderIncarnation,  // A later incarnation of the sender is known.
    kCloned,            // Two processes use the sender's id and incarnation.
  };
  // At most kMax replicas are remembered. A member always is, and displaces a
  // non-member if necessary. A non-member is added only while fewer than
  // kMaxNonMembers replicas are remembered.
  static constexpr size_t kMax = 40;
  static constexpr size_t kMaxNonMembers = 20;

  PeerHistory(MemberId me, std::map<MemberId, Seen> seen);

  void OnConfig(std::vector<MemberId> members);

  // Checks the header of a message. Call it before any other processing.
  Verdict OnHeader(const MemberId& from, uint64_t incarnation,
                   uint64_t boot_nonce);
  void OnPromised(const MemberId& id, const Ballot& promised);
  void OnVoted(const MemberId& id, uint64_t end);
  // Records a vote of `id` that a third replica reported. The incarnation that
  // cast the vote is unknown.
  void OnOthersVote(const MemberId& id, uint64_t end);

  // Returns the history of `id` for a HelloReply, or nullopt if it is unknown.
  std::optional<SeenProto> SeenOf(const MemberId& id) const;
  bool cloned(const MemberId& id) const { return cloned_.count(id) != 0; }

  // Returns the changes since the last call, which must be made durable.
  std::map<MemberId, Seen> TakeChanged();
  bool changed() const { return !changed_.empty(); }

 private:
  // What one incarnation of a replica has reported about itself.
  struct Progress {
    Ballot promised;
    uint64_t end = 0;
  };

  Seen* Find(const MemberId& id);
  bool IsMember(const MemberId& id) const;
  void ForgetNonMember();

  const MemberId me_;
  std::vector<MemberId> members_;
  std::map<MemberId, Seen> seen_;
  // What this process has received from each replica's latest incarnation, and
  // from its earlier ones.
  std::map<MemberId, Progress> latest_;
  std::map<MemberId, Progress> before_;
  std::set<MemberId> cloned_;
  std::set<MemberId> changed_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_HANDSHAKE_H_
