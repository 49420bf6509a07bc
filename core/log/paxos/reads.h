// Linearizable reads without an entry in the log: a leader answers one only
// when a quorum has confirmed, in a round of heartbeats that began after the
// read, that it still leads.

#ifndef QUORATE_CORE_LOG_PAXOS_READS_H_
#define QUORATE_CORE_LOG_PAXOS_READS_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/log/paxos/types.h"

namespace quorate::log {

class ReadIndex {
 public:
  struct Output {
    std::vector<uint64_t> answered;
  };
  // The maximum number of rounds that await replies. Beyond it the oldest round
  // is dropped, and its reads move to the next one.
  static constexpr size_t kMaxRounds = 100;

  ReadIndex(MemberId me, std::vector<MemberId> members);

  void OnConfig(std::vector<MemberId> members);
  // Queues a read for the next round.
  void Read(uint64_t id);
  // Reports that a round of heartbeats with `sequence` is being sent.
  void OnRound(uint64_t sequence, Output* out);
  // Member `from` has answered that round and has promised no higher ballot.
  void OnReply(const MemberId& from, uint64_t sequence, Output* out);

 private:
  struct Round {
    std::set<MemberId> confirmed;
    std::vector<uint64_t> reads;
  };
  void Answer(Output* out);

  const MemberId me_;
  std::vector<MemberId> members_;
  std::vector<uint64_t> waiting_;
  std::map<uint64_t, Round> rounds_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_READS_H_
