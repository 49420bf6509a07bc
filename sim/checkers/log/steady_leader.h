// C11, for elections: a leader keeps leading while it and a majority are
// healthy. A leader that steps down needs a cause in the last few seconds:
// trouble on its host, with ZooKeeper if that elects, or with so many members
// or links that no majority is left; or a new term or membership. Trouble of a
// minority, or trouble that ended long ago, is no cause. If a rival has
// campaigned with a higher ballot, the relevant time is when its pre-vote was
// granted, because it may have been delayed for any time since.
//
// Trouble is what the world has injected (Host::last_trouble,
// Link::LastTrouble, Ensemble::LastTrouble), not what a program believes. A
// member counts from when it backs the term, by answering a heartbeat with its
// vote, until its next trouble. A member that falls silent because of a bug
// still counts.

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
  // How long after trouble a leader may still step down: its quorum check takes
  // 2 s, and a silent link is closed after 3 s.
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(5);
  // The corresponding time for ZooKeeper, whose sessions last 10 s.
  static constexpr io::Duration kZooKeeperTimeout = std::chrono::seconds(15);

  // `world` and all hosts outlive the checker; a violation fails the run.
  explicit SteadyLeader(World& world) : world_(world) {}

  // These report the actions of the log's replicas; see log::LogObserver.
  void Sent(Host& host, const log::LogMessage& message);
  void Configured(uint64_t position, const std::vector<std::string>& members);
  void Quarantined(Host& host);

  // The leader on `host` steps down. `elector` is null with built-in election.
  void GaveUp(Host& host, absl::string_view reason,
              const Ensemble* elector = nullptr);

 private:
  using BallotKey = std::pair<uint64_t, std::string>;
  // An unbroken interval in which a leader or a member has backed a term.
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
    BallotKey
        campaign_ballot;  // The ballot of its latest request for promises.
    // When it campaigned, or when the first replica granted its pre-vote.
    io::Instant challenged;
    // When it last granted a pre-vote, by round and candidate.
    std::map<BallotKey, io::Instant> grants;
    std::vector<Backing> backings;
    io::Instant quarantined;

    const Backing* Find(const BallotKey& term) const;
    io::Instant LastTrouble() const;
  };

  Replica& On(Host& host);
  void OnCampaign(Replica& replica, const BallotKey& ballot);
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
