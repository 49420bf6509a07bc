#include "core/log/paxos/election.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"

namespace quorate::log {
namespace {

// The bounds of the wait after the leader's link broke. In a fast network a
// live leader's heartbeat arrives over a new link within the minimum; the
// spread keeps two members from starting a pre-vote at once.
constexpr io::Duration kMinGoneWait = std::chrono::milliseconds(5);
constexpr io::Duration kMaxGoneWait = std::chrono::milliseconds(60);

}  // namespace

Election::Election(MemberId me, Options options, uint64_t seed)
    : me_(std::move(me)), options_(options), random_(seed) {}

void Election::OnConfig(std::vector<MemberId> members) {
  if (members == members_) return;
  members_ = std::move(members);
  // The pre-vote in progress was sent to a different set of members.
  asked_round_ = 0;
}

bool Election::IsMember(const MemberId& id) const {
  return std::find(members_.begin(), members_.end(), id) != members_.end();
}

void Election::Arm(io::Instant from, io::Duration low, io::Duration high) {
  deadline_ = from + random_.Between(low, high);
  armed_ = true;
}

void Election::OnHeartbeat(io::Instant now, const MemberId&,
                           const Ballot& ballot) {
  if (ballot < ballot_ || Mutated(Bug::kHeartbeatsIgnored)) return;
  ballot_ = ballot;
  leader_alive_until_ = now + options_.min_timeout;
  asked_round_ = 0;
  Arm(now, options_.min_timeout, options_.max_timeout);
}

void Election::OnLeaderGone(io::Instant now) {
  leader_alive_until_ = std::min(leader_alive_until_, now + kMinGoneWait);
  Arm(now, kMinGoneWait, kMaxGoneWait);
}

void Election::OnLost(io::Instant now) {
  asked_round_ = 0;
  Arm(now, options_.min_timeout, options_.max_timeout);
}

void Election::OnGranted(io::Instant now) {
  if (asked_round_ == 0) Arm(now, options_.min_timeout, options_.max_timeout);
}

void Election::OnPromised(io::Instant now) {
  asked_round_ = 0;
  Arm(now, options_.min_timeout, options_.max_timeout);
}

void Election::OnTransfer(Output* out) { out->stand = IsMember(me_); }

void Election::OnTick(io::Instant now, Output* out) {
  // The only member has no heartbeat to wait for. Its retries do wait.
  if (members_.size() == 1 && IsMember(me_) && !HasLiveLeader(now) &&
      !std::exchange(has_campaigned_alone_, true)) {
    deadline_ = now;
    armed_ = true;
  }
  if (!armed_) {
    // At startup, a leader's heartbeat may be about to arrive.
    return Arm(now, options_.min_timeout, options_.max_timeout);
  }
  if (now < deadline_) return;
  Arm(now, options_.min_timeout, options_.max_timeout);
  if (!IsMember(me_)) return;
  if (members_.size() == 1 || Mutated(Bug::kNoPreVote)) {
    out->stand = true;
  } else {
    out->ask = true;
  }
}

void Election::OnAsked(uint64_t round) {
  asked_round_ = round;
  granted_ = {me_};
}

void Election::OnPreVoteReply(io::Instant, const MemberId& from, uint64_t round,
                              bool granted, Output* out) {
  if (asked_round_ == 0 || round != asked_round_ || !granted ||
      !IsMember(from)) {
    return;
  }
  granted_.insert(from);
  if (granted_.size() < PromiseQuorum(members_.size())) return;
  asked_round_ = 0;
  out->stand = true;
}

bool Election::HasLiveLeader(io::Instant now) const {
  return now < leader_alive_until_;
}

bool Election::Grants(io::Instant now, const MemberId& candidate,
                      uint64_t candidate_learned, uint64_t own_learned) const {
  return !HasLiveLeader(now) && IsMember(candidate) &&
         candidate_learned + 1 >= own_learned;
}

QuorumCheck::QuorumCheck(MemberId me, io::Duration timeout,
                         std::vector<MemberId> members, io::Instant now)
    : me_(std::move(me)), timeout_(timeout) {
  OnConfig(std::move(members), now);
}

// A new member gets the full timeout to answer.
void QuorumCheck::OnConfig(std::vector<MemberId> members, io::Instant now) {
  members_ = std::move(members);
  for (const MemberId& id : members_) last_reply_.emplace(id, now);
}

void QuorumCheck::OnReply(const MemberId& from, io::Instant now) {
  last_reply_[from] = now;
}

std::string QuorumCheck::Lost(io::Instant now) const {
  const auto answer = static_cast<size_t>(std::count_if(
      members_.begin(), members_.end(), [this, now](const MemberId& id) {
        return id == me_ || now - last_reply_.at(id) < timeout_;
      }));
  if (answer >= WriteQuorum(members_.size())) return "";
  return absl::StrCat("only ", answer, " of ", members_.size(),
                      " members of the log answer");
}

}  // namespace quorate::log
