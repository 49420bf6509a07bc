#include "sim/cluster/log/log_laws.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/cluster/log/log_recovery.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""s;

// A replica may vote again, and a leader may raise its ballot.
constexpr io::Duration kReturn = 4s;
constexpr io::Duration kAnswer = 5s;

// Returns the members if one leads, none is missing, and no change is due.
std::vector<int> SettledMembers(World& world, LogCluster& log) {
  world.RunFor(kReturn);
  const int leader = AskForLeader(log);
  if (leader < 0) return {};
  const log::LogStatus view = log.status(leader);
  std::vector<int> members = log.Members(leader);
  if (members.size() < view.members.size() ||
      view.metrics.at("log/members_changing") != 0)
    return {};
  return members;
}

bool AreSound(LogCluster& log, const std::vector<int>& replicas) {
  return std::ranges::all_of(replicas, [&](int i) { return IsSound(log, i); });
}

// A follower that only receives nothing still asks for pre-votes.
void CheckReportedSilence(World& world, LogCluster& log, int leader,
                          int absent) {
  for (const log::LogStatus::Peer& peer : log.status(leader).peers) {
    const bool is_silent = peer.id == log.disks().MemberOn(absent) &&
                           (!log.up(absent) || peer.silent > 3s);
    if (peer.member && is_silent != (peer.state == "silent"))
      world.Fail(absl::StrCat("replica", leader, " reports ",
                              log.agreement().history().HostOf(peer.id), " as ",
                              peer.state, " while replica", absent,
                              " is away"));
  }
}

}  // namespace

void CheckEachFollowerIsSpare(
    World& world, LogCluster& log,
    const std::function<void(int replica, bool is_absent)>& set_absent) {
  constexpr io::Duration kAbsence = 4s;
  const std::vector<int> members = SettledMembers(world, log);
  if (members.size() < 3 || !AreSound(log, members)) return;
  const int leader = AskForLeader(log);
  const log::LogStatus before = log.status(leader);
  for (const int follower : members) {
    if (follower == leader) continue;
    set_absent(follower, true);
    const bool appends = AppendsWithin(world, log, {leader}, kAnswer);
    world.RunFor(kAbsence);
    CheckReportedSilence(world, log, leader, follower);
    set_absent(follower, false);
    world.RunFor(kReturn);
    if (log.agreement().members() != before.members) return;
    if (appends && log.status(leader).epoch == before.epoch) continue;
    return world.Fail(absl::StrCat("replica", leader,
                                   " cannot lead without replica", follower,
                                   ", although all other members are sound"));
  }
}

void CheckEachMemberCanLead(World& world, LogCluster& log, io::Duration bound) {
  for (const int i : SettledMembers(world, log)) {
    const int leader = AskForLeader(log);
    if (leader < 0) return;
    if (i == leader || !log.up(i) || log.Quarantined(i)) continue;
    const std::vector<std::string> members = log.agreement().members();
    world.Span("user", absl::StrCat("hands over to replica", i), true);
    log.TransferLeadership(leader, i);
    log.Elect(i);
    const uint64_t reads = log.reads_answered();
    const auto read = [&] {
      log.Read(i);
      return world.RunUntil([&] { return log.reads_answered() > reads; },
                            kAnswer);
    };
    const bool serves =
        world.RunUntil([&] { return log.Leaders() == std::vector{i}; },
                       bound) &&
        AppendsWithin(world, log, {i}, kAnswer) && read();
    if (log.agreement().members() != members) return;
    if (!serves) {
      return world.FailStuck(absl::StrCat(
          "replica", i, " does not lead, append and read after a handover"));
    }
    world.RunFor(1s);  // The new leader hears from every member.
  }
}

void CheckRepeatedFailover(World& world, LogCluster& log, io::Duration bound) {
  std::vector<int> survivors = SettledMembers(world, log);
  const size_t majority = survivors.size() / 2 + 1;
  if (!AreSound(log, survivors)) return;
  const std::vector<std::string> members = log.agreement().members();
  std::vector<int> victims;
  while (survivors.size() > majority && !world.failure()) {
    const int leader = AskForLeader(log);
    if (leader < 0) break;
    std::erase(survivors, victims.emplace_back(leader));
    log.LosePower(leader);
    log.Retire(leader);  // Otherwise a supervisor would start it.
    const bool appends = AppendsWithin(world, log, survivors, bound);
    if (log.agreement().members() != members) break;
    if (!appends) {
      world.FailStuck(absl::StrCat("failover ", victims.size(), " of ",
                                   members.size(), " members takes over ",
                                   bound / 1s, " s"));
    }
  }
  for (const int i : victims) log.Start(i);
}

void ActOnChange(World& world, LogCluster& log, int leader,
                 const std::vector<int>& removed) {
  const log::LogStatus view = log.status(leader);
  const uint64_t position = view.config_position;
  const std::vector<int> members = log.Members(leader);
  const size_t lacking = std::ranges::count_if(members, [&](int i) {
    return position >= log.durability().may_be_truncated() &&
           !log.agreement().HasHeld(log.disks().NameOf(i), position);
  });
  if (2 * lacking >= view.members.size()) {
    return world.Fail(absl::StrCat("a change of the members succeeds while ",
                                   lacking, " of ", view.members.size(),
                                   " lack it",
                                   log.agreement().history().Of(position)));
  }
  world.Span("user", "cuts the power, and wipes the removed replicas", true);
  for (int i = 0; i < log.size(); ++i) log.LosePower(i);
  for (const int i : removed) log.Wipe(i);
  for (int i = 0; i < log.size(); ++i) {
    if (!log.retired(i)) log.Start(i);
  }
}

void CheckDecisionsHaveLasted(World& world, LogCluster& log) {
  const int leader = AskForLeader(log);
  if (leader < 0) return;
  const log::LogStatus view = log.status(leader);
  for (const std::string& id : log.RemovedForGood()) {
    if (std::ranges::count(view.members, id) == 0) continue;
    world.Fail(log.agreement().history().HostOf(id) +
               " is a member again, although the operator has removed it");
  }
  if (!world.RunUntil(
          [&] { return log.status(leader).base >= log.truncated(); },
          kAnswer)) {
    world.FailStuck(absl::StrCat("replica", leader, " keeps the entries below ",
                                 log.truncated(), ", which were truncated"));
  }
}

}  // namespace quorate::sim
