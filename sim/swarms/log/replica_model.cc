#include "sim/swarms/log/replica_model.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

using SlotState = log::Slot::State;

std::set<uint64_t> LearnedIn(const log::ReplicaState& state) {
  std::set<uint64_t> learned;
  for (uint64_t at = state.base; at < state.settled; ++at) learned.insert(at);
  for (const auto& [begin, end] : state.holes)
    learned.erase(learned.lower_bound(begin), learned.lower_bound(end));
  for (const auto& [at, slot] : state.slots) {
    if (slot.state == SlotState::kLearned) learned.insert(at);
  }
  return learned;
}

template <typename Key>
bool HasHash(const std::map<Key, log::Entry>& entries, const Key& key,
             const std::string& hash) {
  const auto found = entries.find(key);
  return found != entries.end() && log::EntryHash(*found->second) == hash;
}

std::string InventedSlot(const ReplicaModel& model,
                         const log::ReplicaState& state) {
  for (const auto& [at, slot] : state.slots) {
    const bool is_chosen = HasHash(model.chosen, at, slot.hash);
    const bool is_proposed =
        HasHash(model.proposed, {at, slot.ballot}, slot.hash);
    const bool is_known =
        slot.state == SlotState::kFaulty
            ? is_chosen || is_proposed
            : (slot.state == SlotState::kLearned ? is_chosen : is_proposed) &&
                  log::EntryHash(*slot.entry) == slot.hash;
    if (!is_known || at < state.settled || state.promised < slot.ballot)
      return absl::StrCat("position ", at, " holds what it was never given");
  }
  return "";
}

// An acceptor reports a position as unknown under these same conditions.
std::string UntracedVote(const ReplicaModel& model,
                         const log::ReplicaState& state) {
  for (const auto& [at, ballot] : model.acknowledged) {
    if (at < state.settled) continue;
    const auto found = state.slots.find(at);
    const log::Slot slot =
        found == state.slots.end() ? log::Slot() : found->second;
    if (slot.state == SlotState::kLearned || ballot <= slot.ballot) continue;
    if (at >= state.lost_votes_below || state.lost_votes_promise < ballot)
      return absl::StrCat("the vote at ", at, " is lost without a trace");
  }
  return "";
}

std::string LostVote(const ReplicaModel& model, const log::ReplicaState& state,
                     Harm harm) {
  if (harm == Harm::kJournal || harm == Harm::kRecords) return "";
  for (const auto& [at, vote] : model.held) {
    if (at < state.settled) continue;
    const auto found = state.slots.find(at);
    if (found == state.slots.end())
      return absl::StrCat("the vote at ", at, " is gone");
    const log::Slot& slot = found->second;
    if (slot.state == SlotState::kLearned) continue;
    if (slot.ballot < vote.ballot)
      return absl::StrCat("position ", at, " holds an older vote");
    const bool may_be_faulty = vote.state == SlotState::kFaulty ||
                               (harm == Harm::kJournalSector &&
                                model.large.contains({at, slot.ballot}));
    if (slot.state == SlotState::kFaulty && !may_be_faulty)
      return absl::StrCat("the vote at ", at, " has lost its entry");
  }
  return "";
}

std::string LostEntry(const ReplicaModel& model, const log::ReplicaState& state,
                      Harm harm) {
  const std::set<uint64_t> found = LearnedIn(state);
  for (const uint64_t at : model.stored) {
    if (harm != Harm::kRecords && at >= state.base && !found.contains(at))
      return absl::StrCat("the learned entry at ", at, " is gone");
  }
  for (uint64_t at = state.base; at < state.settled; ++at) {
    if (!model.chosen.contains(at))
      return absl::StrCat("position ", at, " is settled, but was not learned");
  }
  return "";
}

std::string WrongHistory(const ReplicaModel& model,
                         const log::ReplicaState& state, Harm harm) {
  const auto fields = [](const log::Seen& seen) {
    return std::tuple(seen.boot_nonce, seen.promised, seen.end);
  };
  for (auto [peer, number] : model.histories) {
    if (harm == Harm::kJournal || harm == Harm::kJournalSector)
      number.acknowledged = 0;
    const auto found = state.seen.find(peer);
    const log::Seen seen =
        found == state.seen.end() ? log::Seen() : found->second;
    if (!number.Admits(seen.incarnation) ||
        fields(seen) != fields(NumberedHistory(peer, seen.incarnation))) {
      return "the history of a peer is wrong";
    }
  }
  return "";
}

}  // namespace

log::Seen NumberedHistory(const log::MemberId& peer, uint64_t number) {
  if (number == 0) return {};
  return {number, 7 * number, {3 * number, peer}, 5 * number};
}

std::string ReplicaModel::Judge(const log::ReplicaState& state,
                                Harm harm) const {
  if (!promise.Admits(state.promised)) return "the promise is wrong";
  if (!base.Admits(state.base)) return "the base is wrong";
  if (state.settled < std::max(settled, state.base)) return "less is settled";
  if (harm != Harm::kJournal &&
      state.lost_votes_below !=
          (lost_votes_below > state.settled ? lost_votes_below : 0)) {
    return "the bound of the lost votes has changed";
  }
  for (const std::string& wrong :
       {InventedSlot(*this, state), UntracedVote(*this, state),
        LostVote(*this, state, harm), LostEntry(*this, state, harm),
        WrongHistory(*this, state, harm)}) {
    if (!wrong.empty()) return wrong;
  }
  return "";
}

void ReplicaModel::Adopt(const log::ReplicaState& state) {
  promise = {state.promised, state.promised};
  base = {state.base, state.base};
  for (auto& [peer, number] : histories) {
    const auto found = state.seen.find(peer);
    number.acknowledged =
        found == state.seen.end() ? 0 : found->second.incarnation;
  }
  settled = state.settled;
  lost_votes_below = state.lost_votes_below;
  held = state.slots;
  std::erase_if(held, [](auto& it) { return it.second.ballot.round == 0; });
  stored = learned = LearnedIn(state);
}

std::string ReplicaModel::JudgeRecords(log::Storage& storage, uint64_t begin,
                                       uint64_t end, size_t max_bytes) const {
  std::vector<uint64_t> holes;
  for (uint64_t at = begin; at < end;) {
    const auto read = storage.Read(at, end, max_bytes);
    if (!read.ok()) return read.status().ToString();
    if (read->entries.empty() && !read->damaged) return "a read is empty";
    size_t bytes = 0;
    for (const log::Entry& entry : read->entries) {
      if (at >= end || bytes > max_bytes) return "a read exceeds its bounds";
      if (!learned.contains(at) || !log::SameEntry(*entry, *chosen.at(at)))
        return absl::StrCat("a read finds another entry at ", at);
      bytes += entry->payload(0).size();
      ++at;
    }
    if (!read->damaged) continue;
    if (learned.contains(at)) return absl::StrCat("a read misses ", at);
    holes.push_back(at++);
  }
  std::vector<uint64_t> scrubbed;
  for (uint64_t at = begin; at < end;) {
    const auto scrub = storage.Scrub(at, end, max_bytes);
    if (!scrub.ok()) return scrub.status().ToString();
    if (scrub->next <= at || scrub->next > end)
      return absl::StrCat("a scrub from ", at, " goes on at ", scrub->next);
    scrubbed.insert(scrubbed.end(), scrub->damaged.begin(),
                    scrub->damaged.end());
    at = scrub->next;
  }
  return scrubbed == holes ? "" : "a scrub finds other damage than a read";
}

uint64_t ReplicaModel::Frontier() const {
  uint64_t frontier = std::max(settled, base.acknowledged);
  while (learned.contains(frontier)) ++frontier;
  return frontier;
}

std::map<uint64_t, log::Slot> ReplicaModel::Unsettled() const {
  std::map<uint64_t, log::Slot> slots(held.lower_bound(Frontier()), held.end());
  for (auto& [at, slot] : slots) {
    if (!learned.contains(at)) continue;
    const log::Entry& entry = chosen.at(at);
    slot = {SlotState::kLearned, slot.ballot, entry, log::EntryHash(*entry)};
  }
  return slots;
}

}  // namespace quorate::sim
