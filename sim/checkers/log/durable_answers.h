// V6 of the log's protocol: what an answer says, of a promise or a vote, is
// durable at its replica before anybody hears it.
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
#include "sim/world/world.h"

namespace quorate::sim {

class DurableAnswers {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit DurableAnswers(World& world);
  ~DurableAnswers();

  // For one life of a replica.
  log::LogObserver* Observe();

 private:
  class Observer;
  using BallotKey = std::pair<uint64_t, std::string>;
  // Of a process. It says hello before it may promise anything, with what its
  // disk shows: who died before it could tell of a promise or a vote may repeat
  // it.
  struct Life {
    bool known = false;  // Its hello was heard.
    BallotKey shown;
    uint64_t end = 0;  // one past the highest vote shown
  };
  struct Member {
    BallotKey promised;
    std::map<uint64_t, BallotKey> votes;  // by position
    std::map<uint64_t, Life> lives;       // by boot nonce
  };

  void Heard(Member& member, const log::LogMessage& message);
  void Check(const Member& member, const Life& life,
             const log::LogMessage& message);

  World& world_;
  std::vector<std::unique_ptr<Observer>> observers_;
  std::map<std::string, Member> members_;  // by id
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LOG_DURABLE_ANSWERS_H_
