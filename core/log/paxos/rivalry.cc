#include "core/log/paxos/rivalry.h"

#include <algorithm>
#include <compare>
#include <tuple>

#include "core/log/paxos/missing_changes.h"
#include "core/log/paxos/usage.h"
#include "core/protocol/witness/changes.h"

namespace quorate::log {
namespace {

bool HasWorkingMajority(const Standing& standing) {
  return standing.members() > 1 && standing.has_leader();
}

bool IsShorter(const Claim& a, const Claim& b) {
  return std::tuple(a.standing.length(), a.boot_nonce) <
         std::tuple(b.standing.length(), b.boot_nonce);
}

// A copy that has started is longer than its idle original, by the entries of
// its own election, or of a whole host's start at a new address. Within that
// margin, clients use the one that has led for longer, or else the one that has
// not moved.
auto RankOfOnlyMember(const Claim& claim, const Claim& other) {
  constexpr uint64_t kEntriesOfElection = 8;
  constexpr uint64_t kEntriesOfMove = 64;
  const Standing& own = claim.standing;
  uint64_t length = own.length();
  if (std::tuple(own.seniority(), !own.moved()) >
      std::tuple(other.standing.seniority(), !other.standing.moved())) {
    length += own.moved() == other.standing.moved() ? kEntriesOfElection
                                                    : kEntriesOfMove;
  }
  return std::tuple(length, claim.boot_nonce);
}

// Another cluster may be as right as this one, so its mere presence stops only
// a log that its own flags call incomplete. A replica whose flags name no peers
// never waits, and so the other one must.
Ruling JudgeOtherCluster(const Claim& mine, const Claim& rival) {
  if (!mine.standing.expects_more()) return Ruling::kGoOn;
  if (rival.standing.members() > 1) return Ruling::kWait;
  if (!rival.standing.alone()) return Ruling::kGoOn;  // It is a learner.
  return rival.standing.expects_more() && IsShorter(rival, mine)
             ? Ruling::kGoOn
             : Ruling::kWait;
}

bool RecordsUse(const Claim& claim) { return !claim.standing.usage().empty(); }

// A live copy may have been given its new address as if it had moved. So a move
// outranks an original that has never stopped only once the copy is used too.
std::tuple<bool, bool, bool> RankOfUse(const Claim& claim, const Claim& other) {
  if (!RecordsUse(claim) || !RecordsUse(other)) return {};
  const Use use = UseSinceFork(claim.standing, other.standing);
  const bool has_led_throughout =
      HasLed(claim.boot_nonce, other.standing.usage(0));
  if (use.changes > 0) return {true, use.moved, has_led_throughout};
  return {false, has_led_throughout, use.moved};
}

// A log that has not answered could reverse RankOfUse, so the host that serves
// keeps the lead. Only a moved host that is in use is known to outrank it.
auto RankWithoutAllLogs(const Claim& claim, const Claim& other) {
  const Standing& own = claim.standing;
  const Use use = UseSinceFork(own, other.standing);
  // A clone that has led during its original's reboot, and that lacks a log,
  // has served nobody.
  const bool is_idle_clone =
      own.moved() && !use.moved && own.survey() == Standing::PARTIAL;
  return std::tuple(use.moved && use.changes > 0,
                    HasLed(claim.boot_nonce, other.standing.usage(0)),
                    is_idle_clone ? 0 : own.seniority(), use.changes > 0,
                    own.survey() != Standing::PARTIAL);
}

std::strong_ordering CompareUse(const Claim& mine, const Claim& rival) {
  const Standing& own = mine.standing;
  const Standing& other = rival.standing;
  if (own.alone() && other.alone() && RecordsUse(mine) && RecordsUse(rival) &&
      (own.survey() == Standing::PARTIAL ||
       other.survey() == Standing::PARTIAL)) {
    const auto order =
        RankWithoutAllLogs(mine, rival) <=> RankWithoutAllLogs(rival, mine);
    if (order != 0) return order;
  }
  return RankOfUse(mine, rival) <=> RankOfUse(rival, mine);
}

bool IsDeclaredCopy(const Claim& claim, const Claim& other) {
  return RecordsUse(claim) && RecordsUse(other) &&
         UseSinceFork(claim.standing, other.standing).is_copy &&
         !UseSinceFork(other.standing, claim.standing).is_copy;
}

bool IsUsed(const Claim& claim, const Claim& other) {
  return std::get<0>(RankOfUse(claim, other));
}

bool IsOnlyOneUsed(const Claim& claim, const Claim& other) {
  return IsUsed(claim, other) && !IsUsed(other, claim);
}

bool HasAllThatIsMissing(const Claim& claim, const Claim& other) {
  if (!RecordsUse(claim) || !RecordsUse(other)) return false;
  const Usage& usage = claim.standing.usage(0);
  const auto missing =
      MissingChanges(other.standing.usage(0), other.generation);
  return !missing.empty() && MissingChanges(usage, claim.generation).empty() &&
         std::ranges::all_of(missing, [&](const witness::Change& change) {
           return witness::IsElection(change)
                      ? claim.standing.length() + usage.epoch_offset() >
                            change.mark()
                      : HasChange(usage, claim.generation, change);
         });
}

// Giving way is permanent, so a replica that has lost only waits while a fact
// that it lacks could still favor it.
Ruling Concede(const Claim& mine, const Claim& rival) {
  const Standing& own = mine.standing;
  const Standing& other = rival.standing;
  if (!RecordsUse(mine) ||
      (own.alone() && HasWorkingMajority(other) &&
       (!RecordsUse(rival) ||
        (own.survey() == Standing::WHOLE && IsUsed(rival, mine)))))
    return Ruling::kGiveWay;
  if (!RecordsUse(rival)) return Ruling::kWait;
  // The answers take a moment, which must not cost the right history its
  // leader.
  if (own.leads() && own.has_leader() &&
      (own.survey() == Standing::ASKING || other.survey() == Standing::ASKING))
    return Ruling::kHold;
  const bool knows_all = !mine.follows_host &&
                         own.survey() == Standing::WHOLE &&
                         other.survey() == Standing::WHOLE;
  return knows_all ? Ruling::kGiveWay : Ruling::kWait;
}

Ruling JudgeSameLog(Relation relation, const Claim& mine, const Claim& rival) {
  const Standing& own = mine.standing;
  const Standing& other = rival.standing;
  if (own.alone() && other.alone() && RecordsUse(mine) && RecordsUse(rival) &&
      own.host_waits() != other.host_waits())
    return own.host_waits() ? Ruling::kWait : Ruling::kGoOn;
  const auto by_use = CompareUse(mine, rival);
  if (own.alone()) {
    // The majority's leader gives way, but may not hear this replica.
    if (HasWorkingMajority(other))
      return IsOnlyOneUsed(mine, rival) ? Ruling::kWait : Concede(mine, rival);
    const bool is_outranked = (relation == Relation::kCopy || other.alone()) &&
                              (by_use != 0 ? by_use < 0
                                           : RankOfOnlyMember(mine, rival) <
                                                 RankOfOnlyMember(rival, mine));
    return is_outranked ? Concede(mine, rival) : Ruling::kGoOn;
  }
  if (relation == Relation::kCopy) {
    // The other members decide in the same way, if they hear both.
    return !other.alone() && rival.incarnation >= mine.incarnation
               ? Ruling::kQuarantine
               : Ruling::kGoOn;
  }
  if (HasAllThatIsMissing(rival, mine) && !IsUsed(mine, rival))
    return Ruling::kGiveWay;
  // A follower may lag, so only a leader knows the length of its history. Its
  // successors give way too, until no majority is left.
  const bool is_outranked =
      other.alone() ? IsOnlyOneUsed(rival, mine)
                    : HasWorkingMajority(other) &&
                          (by_use != 0 ? by_use < 0 : IsShorter(mine, rival));
  return own.leads() && is_outranked ? Concede(mine, rival) : Ruling::kGoOn;
}

}  // namespace

Claim ClaimOf(const LogMessage& message) {
  const Hello& hello = message.hello();
  return {hello.status(), message.generation(), message.incarnation(),
          message.boot_nonce(), hello.standing()};
}

Ruling Judge(Relation relation, const Claim& mine, const Claim& rival) {
  if (mine.status != ACTIVE || rival.status != ACTIVE) return Ruling::kGoOn;
  if (relation == Relation::kOtherCluster)
    return JudgeOtherCluster(mine, rival);
  if (relation != Relation::kOtherGeneration) {
    if (IsDeclaredCopy(rival, mine)) return Ruling::kGoOn;
    const Ruling ruling = JudgeSameLog(relation, mine, rival);
    // The original goes on, so a copy that its use would favor must wait.
    return ruling == Ruling::kGoOn && IsDeclaredCopy(mine, rival)
               ? Ruling::kWait
               : ruling;
  }
  // Once a generation has had a leader, agents may refuse the earlier ones.
  return mine.standing.unused_generation() &&
                 rival.generation < mine.generation &&
                 rival.standing.has_leader()
             ? Ruling::kWait
             : Ruling::kGoOn;
}

}  // namespace quorate::log
