// What the replicas of a log have promised, proposed, voted for and learned.
// The report of a violation prints the part that concerns its position:
//
//     2.104117  replica0  promises 3/replica2
//     2.104117  replica0  reports to 3/replica2: no vote
//     2.105263  replica2  proposes append 5f1c in 3/replica2, which needs 2 of
//                         replica0, replica1, replica2
//     2.106021  replica0  starts again
//
// A ballot is a round and the host that proposes in it. An entry is its type
// and the beginning of its hash.

#ifndef QUORATE_SIM_CHECKERS_LOG_LOG_HISTORY_H_
#define QUORATE_SIM_CHECKERS_LOG_LOG_HISTORY_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/world/world.h"

namespace quorate::sim {

class LogHistory {
 public:
  using BallotKey = std::pair<uint64_t, std::string>;
  enum class Action {
    kStart,
    kPromise,
    kReport,     // What a promise says about the position.
    kReportEnd,  // A promise says that it has nothing from the position on.
    kPropose,
    kVote,
    kLearn,
  };
  struct Event {
    Action action;
    const std::string* disk;  // "replica0/disk0". It outlives the history.
    uint64_t position = 0;    // Not for kStart and kPromise.
    BallotKey ballot = {};    // Not for kStart and kLearn.
    std::string hash = {};
    // For kReport: the state of the position, and the ballot of its vote.
    const char* state = "";
    BallotKey voted = {};
    // For kPropose: the members at the position. They outlive the history.
    const std::vector<std::string>* members = nullptr;
    io::Instant when = {};
  };

  explicit LogHistory(World& world) : world_(world) {}

  void Add(Event event);
  void NameMember(const std::string& member, const std::string& disk);
  void NameEntry(const std::string& hash, const char* type);

  // Returns the host on which the member has last started.
  std::string HostOf(const std::string& member) const;
  std::string Describe(const BallotKey& ballot) const;
  // Returns lines that each begin with a line break.
  std::string Of(uint64_t position) const;

 private:
  std::string Describe(const Event& event) const;
  std::string DescribeQuorum(const std::vector<std::string>& members) const;

  World& world_;
  std::deque<Event> events_;                  // The latest ones.
  std::map<std::string, std::string> hosts_;  // By member.
  std::map<std::string, const char*> types_;  // By hash, except for appends.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LOG_LOG_HISTORY_H_
