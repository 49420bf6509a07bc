#include "core/log/node/catch_up.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/mutation.h"

namespace quorate::log {
namespace {

constexpr io::Duration kFetchTimeout = std::chrono::seconds(1);
// The pause after an empty reply, before another peer is asked.
constexpr io::Duration kFetchPause = std::chrono::milliseconds(50);
// A peer that has sent a message within this time is likely to reply.
constexpr io::Duration kRecently = std::chrono::seconds(2);
// Fetching pauses while this many bytes of entries wait to be stored.
constexpr uint64_t kMaxBacklogBytes = 32 << 20;

}  // namespace

CatchUp::CatchUp(const io::Clock& clock, LocalReplica& replica,
                 Applier& applier, const PeerTable& peer_table, Outbox& outbox,
                 HelloSender& hellos)
    : clock_(clock),
      replica_(replica),
      applier_(applier),
      peer_table_(peer_table),
      outbox_(outbox),
      hellos_(hellos) {}

void CatchUp::NoteCommit(uint64_t commit, const MemberId& from) {
  if (commit >= commit_seen_) {
    commit_seen_ = commit;
    commit_member_ = from;
  }
  FetchMissing();
}

void CatchUp::FetchMissing() {
  const uint64_t missing = applier_.WholeUpto();
  if (commit_seen_ <= missing) return source_.clear();
  if (source_.empty()) source_ = commit_member_;
  // The source has not replied or lacks the entry; another peer may have it.
  if (next_fetch_ && clock_.Now() >= *next_fetch_) SwitchSource();
  FetchFrom(source_, missing, 0);
}

// Selects the next peer, in the order of ids, that sent a message recently and
// has learned more. Each such peer is asked eventually, even if some can send
// to this replica but not receive from it.
void CatchUp::SwitchSource() {
  // Followers exchange no messages unless one of them sends a Hello.
  if (!Mutated(Bug::kOnlyLeaderAsked)) hellos_.SendIfDue();
  const auto has_more = [this](const std::pair<const MemberId, PeerFacts>& it) {
    return it.second.learned_upto > applier_.WholeUpto() &&
           clock_.Now() - it.second.last_message < kRecently;
  };
  const std::map<MemberId, PeerFacts>& facts = peer_table_.facts();
  auto after = facts.upper_bound(source_);
  auto next = std::find_if(after, facts.end(), has_more);
  if (next == facts.end()) {
    next = std::find_if(facts.begin(), after, has_more);
    if (next == after) return;
  }
  source_ = next->first;
}

void CatchUp::Repair() {
  const std::map<MemberId, PeerFacts>& facts = peer_table_.facts();
  const std::optional<uint64_t> damaged = replica_.acceptor().FirstDamaged(0);
  // Only an election can resolve a position that no peer is known to have
  // learned.
  if (!damaged || facts.empty() || *damaged >= commit_seen_) return;
  auto peer = std::next(facts.begin(),
                        static_cast<ptrdiff_t>(repair_next_ % facts.size()));
  if (FetchFrom(peer->first, *damaged, *damaged + 1)) ++repair_next_;
}

void CatchUp::FetchForElection(const MemberId& from, uint64_t position) {
  if (source_ != from) next_fetch_.reset();
  source_ = from;
  FetchFrom(from, position, 0);
}

// Returns whether the Fetch was sent. An `end` of 0 sets no limit.
bool CatchUp::FetchFrom(const MemberId& from, uint64_t position, uint64_t end) {
  const io::Instant now = clock_.Now();
  if (from == replica_.me() || (next_fetch_ && now < *next_fetch_) ||
      replica_.disk().backlog_bytes() >= kMaxBacklogBytes) {
    return false;
  }
  // On a full disk the entries that wait in memory are limited. An empty range
  // is still requested, because the reply may report a truncation.
  if (replica_.disk().disk_full() &&
      replica_.disk().absorbed_bytes() >= kMaxBacklogBytes) {
    end = position;
  }
  next_fetch_ = now + kFetchTimeout;
  Outgoing message{from, {}, 0};
  message.message.mutable_fetch()->set_position(position);
  if (end > 0) message.message.mutable_fetch()->set_end(end);
  outbox_.Send(std::move(message));
  return true;
}

void CatchUp::OnFetchReply(FetchReply* reply) {
  if (reply->entries_size() == 0 && !reply->has_base()) {
    next_fetch_ = clock_.Now() + kFetchPause;
    return;
  }
  next_fetch_.reset();
  if (reply->has_base()) applier_.AdoptBase(reply->base());
  uint64_t position = reply->position();
  for (EntryProto& entry : *reply->mutable_entries()) {
    const uint64_t damaged = replica_.acceptor().damaged();
    auto shared = std::make_shared<EntryProto>(std::move(entry));
    std::string hash = EntryHash(*shared);
    replica_.Learn(position++, std::move(shared), hash);
    repaired_ += damaged - replica_.acceptor().damaged();
    ++fetched_;
  }
  FetchMissing();
}

}  // namespace quorate::log
