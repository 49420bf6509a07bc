#include "core/log/node/peer_table.h"

#include <algorithm>
#include <cstddef>

namespace quorate::log {
namespace {

constexpr size_t kMaxPeerFacts = 200;

}  // namespace

PeerTable::PeerTable(const io::Clock& clock) : clock_(clock) {}

void PeerTable::NoteMessage(const MemberId& from, uint64_t learned_upto) {
  auto facts = facts_.find(from);
  if (facts == facts_.end()) {
    if (facts_.size() >= kMaxPeerFacts) {
      facts_.erase(std::min_element(
          facts_.begin(), facts_.end(), [](const auto& a, const auto& b) {
            return a.second.last_message < b.second.last_message;
          }));
    }
    facts =
        facts_.emplace(from, PeerFacts{.first_message = clock_.Now()}).first;
  }
  facts->second.last_message = clock_.Now();
  facts->second.learned_upto = learned_upto;
}

void PeerTable::NoteHello(const MemberId& from, const Hello& hello,
                          bool admitted) {
  auto found = facts_.find(from);
  if (found == facts_.end()) return;
  PeerFacts& facts = found->second;
  // A peer with a stale disk is not admitted, but operators still see its
  // status, unless the real member is running at another address.
  const bool runs_elsewhere = facts.address != hello.address() &&
                              clock_.Now() - facts.last_message <= kSilentAfter;
  if (!admitted && runs_elsewhere) return;
  facts.last_hello = clock_.Now();
  facts.status = hello.status();
  facts.address = hello.address();
  if (!admitted) return;
  facts.declared_quorum = hello.declared_quorum();
  facts.admitted = true;
}

void PeerTable::NoteHeartbeatReply(const MemberId& from,
                                   const HeartbeatReply& reply) {
  history_->OnPromised(from, FromProto(reply.promised()));
  history_->OnVoted(from, reply.end());
  auto found = facts_.find(from);
  if (found == facts_.end()) return;
  PeerFacts& facts = found->second;
  facts.declared_quorum = reply.declared_quorum();
  facts.address = reply.address();
  facts.not_voting = reply.silent();
  if (!reply.silent()) facts.status = ACTIVE;
  facts.disk_full = reply.disk_full();
  facts.appends_on_full_disk = reply.appends_on_full_disk();
  facts.damaged = reply.damaged();
}

bool PeerTable::IsSilent(const MemberId& id) const {
  auto facts = facts_.find(id);
  return facts == facts_.end() ||
         clock_.Now() - facts->second.last_message > kSilentAfter;
}

bool PeerTable::AwaitsHello(const MemberId& id) const {
  auto facts = facts_.find(id);
  return facts != facts_.end() && !facts->second.admitted;
}

}  // namespace quorate::log
