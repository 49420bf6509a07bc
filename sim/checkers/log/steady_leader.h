// C11, of elections: a leader stays as long as it and a majority are well. One
// that gives up has a reason of the last seconds: trouble on its machine, with
// ZooKeeper if that elects, or with so many members or links to them that no
// majority is left; or its reign, or the list of the members, is new. What
// happens to a minority, and what is long over, is none. Once a rival has stood
// with a higher ballot, what counts is the time at which it was encouraged to:
// it may have been held up since, for any time.
//
// Trouble is what the world has done (Host::last_trouble, Link::LastTrouble,
// Ensemble::LastTrouble), not what a program believes. A member counts from
// when it backs the reign, by answering a heartbeat with its vote, until its
// next trouble: one that falls silent by a bug counts all the same.

#ifndef QUORATE_SIM_CHECKERS_LOG_STEADY_LEADER_H_
#define QUORATE_SIM_CHECKERS_LOG_STEADY_LEADER_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::log {
class BallotProto;
class LogMessage;
}  // namespace quorate::log

namespace quorate::sim {

class SteadyLeader {
 public:
  // How long after trouble a leader may give up for it: it checks its quorum
  // for 2 s, and a link is given up after 3 s.
  static constexpr io::Duration kPatience = std::chrono::seconds(5);
  // The same for ZooKeeper, whose sessions last 10 s.
  static constexpr io::Duration kZooKeeperPatience = std::chrono::seconds(15);

  // `world` and all hosts outlive the checker; a violation fails the run.
  explicit SteadyLeader(World& world) : world_(world) {}

  // What the replicas of the log do; see log::LogObserver.
  void Sent(Host& host, const log::LogMessage& message);
  void Configured(uint64_t position, const std::vector<std::string>& members);
  void Quarantined(Host& host);

  // The one on that host has led until now, and ends its reign by itself.
  // `elector` is null where the members elect.
  void GaveUp(Host& host, absl::string_view reason,
              const Ensemble* elector = nullptr);

 private:
  using BallotKey = std::pair<uint64_t, std::string>;
  // Of a reign, by its leader or a member: since when without a gap, and until.
  struct Backing {
    BallotKey term;
    std::string member;
    io::Instant first;
    io::Instant last;
  };
  struct Replica {
    Host* host = nullptr;
    uint32_t generation = 0;
    uint64_t asked = 0;  // the round of its latest pre-vote
    BallotKey stood;     // with which it last asked for promises
    // When it stood; or when the first of those said yes whom it had asked.
    io::Instant challenged;
    // When it last said yes, by round and candidate.
    std::map<BallotKey, io::Instant> grants;
    std::vector<Backing> backings;
    io::Instant quarantined;

    const Backing* Find(const BallotKey& term) const;
    io::Instant LastTrouble() const;
  };

  Replica& On(Host& host);
  void Stands(Replica& replica, const BallotKey& ballot);
  void Backs(Replica& replica, const log::BallotProto& term,
             const std::string& member);
  bool IsMisled(const Replica& replica, const Ensemble* elector) const;
  bool HasMajority(const Replica& leader, io::Instant since) const;

  World& world_;
  std::vector<Replica> replicas_;
  uint32_t generation_ = 0;  // the newest
  uint64_t config_position_ = 0;
  std::vector<std::string> members_;
  io::Instant configured_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LOG_STEADY_LEADER_H_
