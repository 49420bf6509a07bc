#include "core/log/paxos/proposer.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/log/paxos/messages.h"

namespace quorate::log {
namespace {

bool IsDamaged(const SlotProto& slot) {
  return slot.state() == SlotProto::FAULTY ||
         slot.state() == SlotProto::UNKNOWN;
}

bool IsLearnedWithoutEntry(const SlotProto& slot) {
  return slot.state() == SlotProto::LEARNED && !slot.has_entry();
}

Entry MakeEntry(EntryType type) {
  auto entry = std::make_shared<EntryProto>();
  entry->set_type(type);
  return entry;
}

}  // namespace

Decision Decide(const std::map<MemberId, SlotProto>& slots, size_t members) {
  Decision decision;
  const size_t promise_quorum = PromiseQuorum(members);
  size_t known = 0;
  std::map<Ballot, const SlotProto*, std::greater<>> voted;
  for (const auto& [member, slot] : slots) {
    if (slot.state() == SlotProto::UNKNOWN) continue;
    ++known;
    if (!slot.has_ballot() || slot.state() == SlotProto::NONE) continue;
    const SlotProto*& best = voted[FromProto(slot.ballot())];
    if (best == nullptr || best->state() == SlotProto::FAULTY) best = &slot;
  }
  if (known < promise_quorum) return decision;
  for (const auto& [ballot, slot] : voted) {
    if (slot->state() != SlotProto::FAULTY) {
      decision.kind = Decision::Kind::kForced;
      decision.slot = slot;
      return decision;
    }
    // Only damaged copies are known. The value cannot have been chosen if so
    // many members did not vote for it, and never will, that the rest are no
    // quorum.
    size_t nacks = 0;
    for (const auto& [member, other] : slots) {
      if (other.state() == SlotProto::NONE ||
          (other.has_ballot() && FromProto(other.ballot()) < ballot)) {
        ++nacks;
      }
    }
    const bool passed = nacks >= members - WriteQuorum(members) + 1;
    if (!passed && !Mutated(Bug::kNackTestSkipped)) {
      decision.damaged = ballot;
      return decision;
    }
  }
  decision.kind = Decision::Kind::kFree;
  return decision;
}

Proposer::Proposer(MemberId me, std::vector<MemberId> members, Ballot ballot,
                   uint64_t learned_upto)
    : me_(std::move(me)),
      members_(std::move(members)),
      ballot_(std::move(ballot)),
      requested_ballot_(ballot_),
      position_(learned_upto) {
  CHECK(std::count(members_.begin(), members_.end(), me_) == 1);
  CHECK(ballot_.round > 0 && ballot_.member == me_);
}

bool Proposer::Counts(const MemberId& from) const {
  return Mutated(Bug::kForeignVotes) ||
         std::find(members_.begin(), members_.end(), from) != members_.end();
}

size_t Proposer::CountPromised() const {
  if (Mutated(Bug::kForeignVotes)) return promised_.size();
  return std::count_if(members_.begin(), members_.end(),
                       [this](const MemberId& m) { return HasPromised(m); });
}

size_t Proposer::CountRefused() const {
  return std::count_if(
      members_.begin(), members_.end(),
      [this](const MemberId& m) { return refused_.count(m) != 0; });
}

void Proposer::Start(Output* out) { SendPromise(me_, out); }

void Proposer::SendPromise(const MemberId& to, Output* out) const {
  Outgoing message{to, {}, 0};
  Promise& promise = *message.message.mutable_promise();
  *promise.mutable_ballot() = ToProto(requested_ballot_);
  promise.set_from_position(position_);
  out->messages.push_back(std::move(message));
}

void Proposer::AskPromise(const MemberId& member, Output* out) {
  CHECK(leading());
  if (!HasPromised(member) && phase_ != Phase::kRaise) SendPromise(member, out);
}

void Proposer::Refused(const MemberId& from, const BallotProto& promised,
                       size_t needed, Output* out) {
  // The new promises reject the requests that were still on their way.
  if (phase_ == Phase::kRaise) return;
  highest_round_ = std::max(highest_round_, promised.round());
  refused_.insert(from);
  if (members_.size() - CountRefused() < needed || from == me_) Depose(out);
}

void Proposer::Depose(Output* out) {
  phase_ = Phase::kDeposed;
  out->deposed = true;
}

void Proposer::Raise(uint64_t round, Output* out) {
  CHECK(leading() && idle() && Counts(me_) && round >= ballot_.round);
  phase_ = Phase::kRaise;
  requested_ballot_.round = round + 1;
  SendPromise(me_, out);
}

void Proposer::OnRaiseReply(const MemberId& from, const PromiseReply& reply,
                            Output* out) {
  if (FromProto(reply.ballot()) != requested_ballot_ || !Counts(from) ||
      reply.result() != OK || reply.end() > position_ ||
      reply.lost_votes_below() > position_ ||
      !raised_.emplace(from, Promised{reply.end()}).second) {
    return;
  }
  if (raised_.size() < promise_quorum()) {
    // As in an election, the others see the ballot once it is durable here.
    if (from != me_) return;
    for (const MemberId& member : Awaited()) SendPromise(member, out);
    return;
  }
  ballot_ = requested_ballot_;
  promised_ = std::exchange(raised_, {});
  refused_.clear();
  slots_.clear();
  previous_hash_.clear();
  phase_ = Phase::kIdle;
}

void Proposer::OnPromiseReply(const MemberId& from, const PromiseReply& reply,
                              Output* out) {
  if (phase_ == Phase::kRaise) return OnRaiseReply(from, reply, out);
  const bool current = FromProto(reply.ballot()) == ballot_ ||
                       (Mutated(Bug::kOldBallotCounts) && reply.result() == OK);
  if (deposed() || !current) return;
  // A rejection by a replica that is not a member yet does not count.
  if (reply.result() == REJECT && Counts(from)) {
    return Refused(from, reply.promised(), promise_quorum(), out);
  }
  if (reply.result() == NOT_READY) not_ready_.insert(from);
  if (reply.result() != OK &&
      !(Mutated(Bug::kNotReadyCounts) && reply.result() == NOT_READY)) {
    return;
  }
  not_ready_.erase(from);
  if (phase_ == Phase::kSelf) {
    if (from != me_) return;
    phase_ = Phase::kPromise;
    for (const MemberId& member : members_) {
      if (member != me_) SendPromise(member, out);
    }
  }
  if (!promised_.emplace(from, Promised{reply.end(), reply.lost_votes_below()})
           .second) {
    return;
  }
  if (!Counts(from)) return;
  if (reply.has_slot() && reply.from_position() == position_) {
    slots_[from] = reply.slot();
  }
  if (phase_ == Phase::kPromise && CountPromised() >= promise_quorum()) {
    NextPosition(out);
  } else if (phase_ == Phase::kRecover) {
    Query(out);
    Decide(out);
  }
}

// Once a quorum has promised, finds out what position_ holds.
void Proposer::NextPosition(Output* out) {
  if (CountPromised() < promise_quorum() &&
      !Mutated(Bug::kNoPromiseAfterConfig)) {
    // The configuration has changed; its members have not promised yet.
    phase_ = Phase::kPromise;
    for (const MemberId& member : members_) {
      if (!HasPromised(member)) SendPromise(member, out);
    }
    return;
  }
  phase_ = Phase::kRecover;
  Query(out);
  Decide(out);
}

// Returns the slots that promising members have reported, plus the implied
// ones: at and above the end in a member's promise, only this ballot can have
// written.
std::map<MemberId, SlotProto> Proposer::KnownSlots() const {
  std::map<MemberId, SlotProto> known;
  for (const auto& [member, promised] : promised_) {
    if (!Counts(member)) continue;
    auto reported = slots_.find(member);
    if (reported != slots_.end()) {
      known[member] = reported->second;
    } else if (position_ >= promised.end &&
               position_ >= promised.lost_votes_below) {
      known[member].set_state(SlotProto::NONE);
    }
  }
  if (Mutated(Bug::kNoPromiseAfterConfig)) {
    for (const MemberId& member : members_) {
      if (!HasPromised(member)) known[member].set_state(SlotProto::NONE);
    }
  }
  return known;
}

// Queries the members that have promised and whose slot at position_ is
// unknown.
void Proposer::Query(Output* out) {
  const std::map<MemberId, SlotProto> known = KnownSlots();
  for (const auto& [member, promised] : promised_) {
    if (!Counts(member) || known.count(member) != 0) continue;
    Outgoing message{member, {}, 0};
    SlotQuery& query = *message.message.mutable_slot_query();
    *query.mutable_ballot() = ToProto(ballot_);
    query.set_position(position_);
    out->messages.push_back(std::move(message));
  }
}

void Proposer::OnSlotReply(const MemberId& from, const SlotReply& reply,
                           Output* out) {
  if (deposed() || FromProto(reply.ballot()) != ballot_ || !HasPromised(from) ||
      !Counts(from)) {
    return;
  }
  if (reply.result() == REJECT) {
    Refused(from, reply.promised(), write_quorum(), out);
    return;
  }
  if (phase_ != Phase::kRecover || reply.position() != position_) return;
  slots_[from] = reply.slot();
  Decide(out);
}

// Adopts an entry that a member has learned. Returns true if that is in
// progress.
bool Proposer::Take(const std::map<MemberId, SlotProto>& slots, Output* out) {
  const MemberId* knows = nullptr;
  for (const auto& [member, slot] : slots) {
    if (slot.state() == SlotProto::LEARNED && slot.has_entry()) {
      auto entry = std::make_shared<EntryProto>(slot.entry());
      std::string hash = EntryHash(*entry);
      out->chosen.push_back(
          {position_, std::move(entry), std::move(hash), false});
      return true;  // OnLearned continues.
    }
    if (slot.state() == SlotProto::LEARNED ||
        (slot.state() == SlotProto::TRUNCATED &&
         !Mutated(Bug::kTruncatedIsNone))) {
      knows = &member;
    }
  }
  if (knows != nullptr) out->fetch = {*knows, position_};
  return knows != nullptr;
}

void Proposer::Decide(Output* out) {
  std::map<MemberId, SlotProto> slots = KnownSlots();
  if (Take(slots, out)) return;
  if (Mutated(Bug::kTruncatedIsNone)) {
    for (auto& [member, slot] : slots) {
      if (slot.state() == SlotProto::TRUNCATED) {
        slot.set_state(SlotProto::NONE);
      }
    }
  }
  const size_t members =
      mutated_quorum_ > 0 ? 2 * mutated_quorum_ - 1 : members_.size();
  const Decision decision = log::Decide(slots, members);
  switch (decision.kind) {
    case Decision::Kind::kWait:
      return;
    case Decision::Kind::kForced:
      return WriteEntry(std::make_shared<EntryProto>(decision.slot->entry()),
                        false, out);
    case Decision::Kind::kFree:
      break;
  }
  const bool beyond = std::any_of(
      promised_.begin(), promised_.end(), [this](const auto& promised) {
        return Counts(promised.first) && position_ < promised.second.end;
      });
  if (beyond) return WriteEntry(MakeEntry(NOOP), false, out);
  if (epoch_.has_value()) {
    phase_ = Phase::kIdle;
    return;
  }
  auto leader = std::make_shared<EntryProto>();
  leader->set_type(LEADER);
  leader->add_payload(me_);
  BallotProto ballot = ToProto(ballot_);
  if (boot_nonce_) ballot.set_boot_nonce(*boot_nonce_);
  leader->add_payload(ballot.SerializeAsString());
  WriteEntry(std::move(leader), true, out);
}

std::string Proposer::Blocked() const {
  if (phase_ != Phase::kRecover) return "";
  const std::map<MemberId, SlotProto> slots = KnownSlots();
  if (slots.size() < promise_quorum()) return "";
  const bool damaged =
      std::any_of(slots.begin(), slots.end(),
                  [](const auto& slot) { return IsDamaged(slot.second); });
  if (!damaged ||
      log::Decide(slots, members_.size()).kind != Decision::Kind::kWait) {
    return "";
  }
  // Either a member's record is damaged, or its disk has lost votes, which may
  // not have been for this position.
  const bool record =
      std::any_of(slots.begin(), slots.end(), [](const auto& slot) {
        return slot.second.state() == SlotProto::FAULTY;
      });
  if (record) {
    return absl::StrCat("every copy of position ", position_,
                        " that is reachable is damaged");
  }
  std::vector<std::string> waiting;
  for (const MemberId& member : members_) {
    const auto slot = slots.find(member);
    if (slot == slots.end() || slot->second.state() == SlotProto::LEARNED ||
        slot->second.state() == SlotProto::TRUNCATED) {
      waiting.push_back(ShortId(member));
    }
  }
  const std::string hope =
      waiting.empty()
          ? "no member knows; run 'mesos-log force' on the member with the "
            "highest positions, or restore a backup"
          : absl::StrCat("waiting for ", absl::StrJoin(waiting, ", "),
                         ", which may know");
  return absl::StrCat("whether there is an entry at position ", position_,
                      " is not known: a disk has lost votes; ", hope);
}

void Proposer::WriteEntry(Entry entry, bool own, Output* out) {
  phase_ = Phase::kWrite;
  hash_ = EntryHash(*entry);
  entry_ = std::move(entry);
  own_ = own;
  accepted_.clear();
  duplicates_ = 0;
  chosen_ = false;
  for (const MemberId& member : members_) SendWrite(member, out);
}

void Proposer::SendWrite(const MemberId& to, Output* out) const {
  Outgoing message{to, {}, 0};
  Write& write = *message.message.mutable_write();
  *write.mutable_ballot() = ToProto(ballot_);
  write.set_position(position_);
  *write.mutable_entry() = *entry_;
  if (!previous_hash_.empty()) write.set_previous_hash(previous_hash_);
  for (const auto& [member, end] : acked_) {
    MemberEnd& acked = *write.add_acked();
    acked.set_id(member);
    acked.set_end(end);
  }
  out->messages.push_back(std::move(message));
}

void Proposer::OnWriteReply(const MemberId& from, const WriteReply& reply,
                            Output* out) {
  if (deposed() || !Counts(from) || FromProto(reply.ballot()) != ballot_) {
    return;
  }
  if (reply.result() == REJECT) {
    Refused(from, reply.promised(), write_quorum(), out);
    return;
  }
  if (phase_ != Phase::kWrite || chosen_ || reply.position() != position_) {
    return;
  }
  if (reply.result() == KNOWN) {
    out->fetch = {from, position_};
    return;
  }
  if (reply.result() == NOT_READY) not_ready_.insert(from);
  if (reply.result() != OK && !Mutated(Bug::kNotReadyCounts)) return;
  not_ready_.erase(from);
  const bool again = !accepted_.insert(from).second;
  if (again && Mutated(Bug::kDuplicateVotes)) ++duplicates_;
  acked_[from] = position_ + 1;
  if (accepted_.size() + duplicates_ < write_quorum()) return;
  chosen_ = true;
  const bool elected = own_ && !epoch_.has_value();
  if (elected) epoch_ = position_;
  out->chosen.push_back({position_, entry_, hash_, own_});
  if (elected) out->elected = epoch_;
}

void Proposer::OnLearned(uint64_t learned_upto,
                         const std::vector<MemberId>& members, Output* out) {
  if (deposed() || learned_upto <= position_) return;
  const bool by_us =
      std::exchange(chosen_, false) && learned_upto == position_ + 1;
  if (leading() && !by_us) return Depose(out);
  // A candidate that is removed before its term begins gives up.
  if (!leading() &&
      std::find(members.begin(), members.end(), me_) == members.end()) {
    return Depose(out);
  }
  previous_hash_ = by_us ? hash_ : "";
  position_ = learned_upto;
  members_ = members;
  std::erase_if(acked_, [this](const auto& ack) { return !Counts(ack.first); });
  slots_.clear();
  accepted_.clear();
  if (phase_ != Phase::kSelf) NextPosition(out);
}

void Proposer::OnRetry(Output* out) {
  // A quorum without the rejecting members may never answer, so only a higher
  // ballot can make progress.
  if (!leading() && CountRefused() > 0) return Depose(out);
  const auto promise_again = [this, out] {
    for (const MemberId& member : members_) {
      if (!HasPromised(member)) SendPromise(member, out);
    }
  };
  switch (phase_) {
    case Phase::kSelf:
      return SendPromise(me_, out);
    case Phase::kPromise:
      return promise_again();
    case Phase::kRecover:
      // A member that reported the position as learned without the entry may be
      // gone by now; the other members' slots can decide too, if there are
      // enough. A damaged record may also have been repaired.
      for (auto slot = slots_.begin(); slot != slots_.end();) {
        const bool stale = IsLearnedWithoutEntry(slot->second) ||
                           IsDamaged(slot->second) ||
                           slot->second.state() == SlotProto::TRUNCATED;
        slot = stale ? slots_.erase(slot) : std::next(slot);
      }
      promise_again();
      Query(out);
      return Decide(out);
    case Phase::kWrite:
      for (const MemberId& member : members_) {
        if (accepted_.count(member) == 0) SendWrite(member, out);
      }
      return;
    case Phase::kRaise:
      for (const MemberId& member : Awaited()) SendPromise(member, out);
      return;
    case Phase::kIdle:
    case Phase::kDeposed:
      return;
  }
}

void Proposer::Propose(Entry entry, Output* out) {
  CHECK(leading() && idle());
  WriteEntry(std::move(entry), true, out);
}

std::vector<MemberId> Proposer::Awaited() const {
  std::vector<MemberId> awaited;
  if (phase_ == Phase::kIdle || phase_ == Phase::kDeposed) return awaited;
  if (phase_ == Phase::kRaise && raised_.empty()) return {me_};
  for (const MemberId& member : members_) {
    const bool answered = phase_ == Phase::kWrite   ? accepted_.contains(member)
                          : phase_ == Phase::kRaise ? raised_.contains(member)
                                                    : HasPromised(member);
    if (!answered) awaited.push_back(member);
  }
  return awaited;
}

void Proposer::CheckInvariants() const {
  for (const MemberId& member : accepted_) CHECK(Counts(member));
  if (phase_ == Phase::kRecover || phase_ == Phase::kWrite ||
      phase_ == Phase::kIdle) {
    CHECK(CountPromised() >= promise_quorum() ||
          Mutated(Bug::kNoPromiseAfterConfig));
  }
}

}  // namespace quorate::log
