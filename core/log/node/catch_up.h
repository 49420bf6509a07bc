// CatchUp fetches from other replicas the chosen entries that this one has
// missed or whose records are damaged. One Fetch is in flight at a time, and
// none is sent while the disk lags far behind. If a peer does not reply or
// lacks the entries, the next peer is asked.

#ifndef QUORATE_CORE_LOG_NODE_CATCH_UP_H_
#define QUORATE_CORE_LOG_NODE_CATCH_UP_H_

#include <cstdint>
#include <optional>

#include "core/log/node/applier.h"
#include "core/log/node/hello_sender.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/outbox.h"
#include "core/log/node/peer_table.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

class CatchUp {
 public:
  CatchUp(const io::Clock& clock, LocalReplica& replica, Applier& applier,
          const PeerTable& peer_table, Outbox& outbox, HelloSender& hellos);

  // Records that `from` has learned every position below `commit`, and then
  // calls FetchMissing.
  void NoteCommit(uint64_t commit, const MemberId& from);
  // Asks for the first missing entry, if a peer is known to have learned it.
  void FetchMissing();
  // Asks the next peer in turn for the first damaged entry, if there is one.
  void Repair();
  // Asks `from` for an entry that this replica's election is waiting for. A
  // Fetch that is in flight to another source does not delay it.
  void FetchForElection(const MemberId& from, uint64_t position);

  // Learns the entries of `reply`, moving them out, and asks for more.
  void OnFetchReply(FetchReply* reply);

  // These count the entries received, and those that replaced a damaged one.
  uint64_t fetched() const { return fetched_; }
  uint64_t repaired() const { return repaired_; }

 private:
  void SwitchSource();
  bool FetchFrom(const MemberId& from, uint64_t position, uint64_t end);

  const io::Clock& clock_;
  LocalReplica& replica_;
  Applier& applier_;
  const PeerTable& peer_table_;
  Outbox& outbox_;
  HelloSender& hellos_;

  // The highest commit position that a peer has reported, and that peer.
  uint64_t commit_seen_ = 0;
  MemberId commit_member_;
  // The peer that is asked for missing entries; empty if none are missing.
  MemberId source_;
  // No new Fetch is sent before this time: one is in flight, or the last reply
  // was empty.
  std::optional<io::Instant> next_fetch_;
  uint64_t repair_next_ = 0;  // Selects the peer for the next repair.
  uint64_t fetched_ = 0;
  uint64_t repaired_ = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_CATCH_UP_H_
