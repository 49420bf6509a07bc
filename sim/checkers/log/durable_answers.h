// V6 of the log's protocol: a replica makes a promise or a vote durable before
// it sends an answer that reports it.
//
//   DurableAnswers answers(world);
//   options.observer = answers.Observe();

#ifndef QUORATE_SIM_CHECKERS_LOG_DURABLE_ANSWERS_H_
#define QUORATE_SIM_CHECKERS_LOG_DURABLE_ANSWERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/log/log_node.h"
#include "sim/checkers/log/log_history.h"
#include "sim/world/world.h"

namespace quorate::sim {

class DurableAnswers {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit DurableAnswers(World& world);
  // `history` outlives the checker, and gives its reports the names of hosts.
  DurableAnswers(World& world, const LogHistory& history);
  ~DurableAnswers();

  // Returns an observer for one incarnation of a replica.
  log::LogObserver* Observe();

 private:
  class Observer;
  using BallotKey = std::pair<uint64_t, std::string>;
  // One process of a replica. Before it promises anything, it sends a hello
  // with the state on its disk. It may repeat a promise or a vote that an
  // earlier process made durable but did not report.
  struct Incarnation {
    bool known = false;  // Its hello was seen.
    BallotKey shown;
    uint64_t end = 0;  // one past the highest vote shown
  };
  struct Member {
    BallotKey promised;
    std::map<uint64_t, BallotKey> votes;           // by position
    std::map<uint64_t, Incarnation> incarnations;  // by boot nonce
  };

  void Record(Member& member, const log::LogMessage& message);
  void Check(const Member& member, const Incarnation& incarnation,
             const log::LogMessage& message);

  World& world_;
  const LogHistory no_history_{world_};
  const LogHistory& history_ = no_history_;
  std::vector<std::unique_ptr<Observer>> observers_;
  std::map<std::string, Member> members_;  // by id
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LOG_DURABLE_ANSWERS_H_
