// What follows the last step: a majority is healed, and then everything.

#include <chrono>
#include <vector>

#include "fuzz/replica/stepped_log.h"
#include "sim/cluster/log/log_laws.h"
#include "sim/cluster/log/log_recovery.h"

namespace quorate::fuzz {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

// The other replicas reach nobody.
void SteppedLog::HealMajority() {
  SetRules(kEveryone, kEveryone, {.held = Mailbox::kAllKinds});
  for (int i = 0; i < log_.size(); ++i) {
    log_.host(i).files().EndFaults();
    log_.process(i).DieAtDiskCall(0, false);
  }
  // A replica looks for space every 5 s.
  world_.RunFor(was_full_ ? 6s : 100ms);
  const std::vector<int> majority =
      sim::DrawMajority(log_, *world_.NewRandom("majority"));
  if (majority.empty()) return;
  unsigned healed = 0;
  for (const int i : majority) {
    healed |= 1U << i;
    if (!log_.up(i)) log_.Start(i);
  }
  Say("only ", NamesOf(healed), " are healed");
  SetRules(healed, healed, {});
  sim::AwaitProgress(world_, log_, majority);
}

bool SteppedLog::HealEverything() {
  Say("everything is healed");
  SetRules(kEveryone, kEveryone, {});
  log_.HealAll();
  world_.RunFor(1s);
  const sim::Recovery recovery = sim::AwaitRecovery(world_, log_);
  for (int i = 0; i < log_.size(); ++i) {
    if (log_.Quarantined(i))
      world_.Fail(absl::StrCat(
          "replica", i,
          " has forgotten what it reported: ", log_.status(i).explanation));
    if (!log_.up(i))
      world_.FailStuck(absl::StrCat("replica", i, " cannot start"));
  }
  return recovery == sim::Recovery::kMust && !world_.failure();
}

// A leader that stays answers a read, truncates, and removes a follower.
void SteppedLog::CheckRequests() {
  world_.RunFor(4s);  // An earlier change ends.
  const int leader = sim::AskForLeader(log_);
  if (leader < 0) return;
  const log::LogStatus before = log_.status(leader);
  const auto require = [&](const char* what, const auto& is_done) {
    if (!world_.RunUntil(is_done, 5s) &&
        log_.status(leader).epoch == before.epoch &&
        log_.Leaders() == std::vector{leader})
      world_.FailStuck(absl::StrCat("a healed leader does not ", what));
  };
  Say("replica", leader, " reads and truncates");
  const uint64_t reads = log_.reads_answered();
  log_.Read(leader);
  require("answer a read", [&] { return log_.reads_answered() > reads; });
  log_.Truncate(leader, before.learned_upto);
  world_.RunFor(10ms);
  require("truncate",
          [&] { return log_.status(leader).base >= before.learned_upto; });
  if (log_.status(leader).epoch == before.epoch) CheckRemoval(leader);
}

void SteppedLog::CheckRemoval(int leader) {
  const log::LogStatus before = log_.status(leader);
  std::vector<int> followers = log_.Members(leader);
  const bool is_whole = followers.size() == before.members.size();
  std::erase(followers, leader);
  if (!is_whole || followers.empty() || !damaged_.empty() ||
      before.metrics.at("log/members_changing") != 0)
    return;
  Say("replica", leader, " removes replica", followers.back());
  log_.ChangeMembers(leader, {}, {followers.back()});
  if (ActsOnChange(leader, {followers.back()}, 5s)) {
    if (!HealEverything())
      world_.FailStuck("the log does not survive a removal that has succeeded");
  } else if (log_.status(leader).epoch == before.epoch &&
             log_.Leaders() == std::vector{leader}) {
    world_.FailStuck("a healed leader does not change the members");
  }
}

// A request that has had its effect changes nothing, however late it comes. A
// ballot above the leader's has had none, because its recipient did not vote
// yet, and rightly ends the term.
void SteppedLog::CheckLateRequests() {
  world_.RunFor(4s);  // An earlier election or change ends.
  const int leader = sim::AskForLeader(log_);
  if (leader < 0) return;
  const log::LogStatus before = log_.status(leader);
  if (before.metrics.at("log/members_changing") != 0) return;
  Say("the earlier requests arrive again");
  mailbox_.RepeatRequestsBelow(before.promised_round);
  world_.RunFor(1s);
  if (log_.Leaders() != std::vector{leader} ||
      log_.status(leader).epoch != before.epoch)
    world_.FailStuck("a late request has ended a term");
}

void SteppedLog::Finish() {
  HealMajority();
  if (world_.failure() || !HealEverything()) return;
  if (settings_.has_blackout) {
    for (int i = 0; i < log_.size(); ++i) log_.LosePower(i);
    if (!HealEverything()) return;
  }
  if (settings_.tests_requests) CheckRequests();
  if (settings_.tests_late_requests) CheckLateRequests();
  if (settings_.tests_followers) CheckFollowers();
  if (settings_.tests_leaders) sim::CheckEachMemberCanLead(world_, log_, 2s);
  if (settings_.tests_failovers) sim::CheckRepeatedFailover(world_, log_, 8s);
  if (settings_.tests_timers) {
    Say("every timer of the log runs out");
    world_.RunFor(40s);
    if (!HealEverything()) return;
  }
  sim::CheckDecisionsHaveLasted(world_, log_);
}

void SteppedLog::CheckFollowers() {
  sim::CheckEachFollowerIsSpare(world_, log_, [this](int i, bool is_absent) {
    const bool is_deaf = i % 2 == 0;
    Say("replica", i,
        !is_absent ? " is back"
        : is_deaf  ? " receives nothing"
                   : " is cut off");
    const Mailbox::Rule rule = {.lost = is_absent ? Mailbox::kAllKinds : 0};
    SetRules(kEveryone, 1U << i, rule);
    if (!is_deaf) SetRules(1U << i, kEveryone, rule);
  });
}

}  // namespace quorate::fuzz
