// PeerTable records what this replica knows about the others from their
// messages. PeerFacts are kept in memory; they select a source to fetch from or
// a successor, and are shown to operators. The PeerHistory is durable, and
// detects peers whose disks were restored or cloned.

#ifndef QUORATE_CORE_LOG_NODE_PEER_TABLE_H_
#define QUORATE_CORE_LOG_NODE_PEER_TABLE_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/log/paxos/handshake.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

struct PeerFacts {
  io::Instant first_message;
  io::Instant last_message;  // Only admitted messages count.
  io::Instant last_hello;    // A Hello counts even if it was not admitted.
  std::string address;
  uint64_t learned_upto = 0;
  int declared_quorum = 0;
  bool not_voting = false;
  bool disk_full = false;
  bool appends_on_full_disk = false;
  uint64_t damaged = 0;
  MemberStatus status = ACTIVE;
  bool admitted = false;  // A Hello from the peer has passed all checks.
};

class PeerTable {
 public:
  // A peer that has sent nothing for longer than this is shown as silent.
  static constexpr io::Duration kSilentAfter = std::chrono::seconds(3);

  explicit PeerTable(const io::Clock& clock);

  // Loads the history from what the disk held. history() requires this call.
  void Open(const MemberId& me, const std::map<MemberId, Seen>& seen) {
    history_.emplace(me, seen);
  }
  PeerHistory& history() { return *history_; }
  const PeerHistory& history() const { return *history_; }

  // Records an admitted message. If the table is full, a new peer replaces the
  // one that has been silent longest.
  void NoteMessage(const MemberId& from, uint64_t learned_upto);
  // These update the facts of a peer only if it is already in the table.
  void NoteHello(const MemberId& from, const Hello& hello, bool admitted);
  void NoteHeartbeatReply(const MemberId& from, const HeartbeatReply& reply);

  const std::map<MemberId, PeerFacts>& facts() const { return facts_; }
  // Whether the peer is unknown or has been silent for more than kSilentAfter.
  bool IsSilent(const MemberId& id) const;
  // Whether the peer is in the table, but no Hello from it has been admitted.
  bool AwaitsHello(const MemberId& id) const;

 private:
  const io::Clock& clock_;
  std::optional<PeerHistory> history_;
  std::map<MemberId, PeerFacts> facts_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_PEER_TABLE_H_
