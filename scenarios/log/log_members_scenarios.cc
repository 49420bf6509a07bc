// Membership of the replicated log: members are added, removed, lost, wiped,
// restored and cloned.

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "core/log/paxos/messages.h"
#include "scenarios/scenario.h"
#include "scenarios/support/log_steps.h"
#include "sim/cluster/log/log_recovery.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

using State = log::LogStatus::State;

}  // namespace

// From three masters to five: start two more and add them to the log. No master
// restarts, and appends continue.
SCENARIO(Members, ThreeBecomeFiveUnderLoad) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int d = log.Add(3);
  const int e = log.Add(3);
  Load(world, log, 20);
  EXPECT_NOW(ChangeMembers(world, log, {d}, {}));
  Load(world, log, 20);
  EXPECT_NOW(ChangeMembers(world, log, {e}, {}));
  EXPECT_NOW(log.Members(Leader(log)).size() == 5);
  // Five members tolerate two failures.
  log.Retire(0);
  log.Retire(1);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// From five members to three, with the removed ones stopped first. Entries that
// only they and one remaining member chose are not lost.
SCENARIO(Members, FiveBecomeThreeAlsoWhenTheOthersWereStoppedFirst) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(5));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  // Two of the remaining members miss the latest entries.
  const int leader = Leader(log);
  const int first = (leader + 1) % 5;
  const int second = (leader + 2) % 5;
  log.Kill(first);
  log.Kill(second);
  Load(world, log, 10);
  EXPECT_NOW(Acknowledges(world, log, 10s));
  log.Start(first);
  log.Start(second);
  world.RunFor(random->Between(1ms, 2s));
  const int removed_a = (leader + 3) % 5;
  const int removed_b = (leader + 4) % 5;
  log.Retire(removed_a);
  log.Retire(removed_b);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  EXPECT_NOW(ChangeMembers(world, log, {}, {removed_a}));
  EXPECT_NOW(ChangeMembers(world, log, {}, {removed_b}));
  EXPECT_NOW(log.Members(Leader(log)).size() == 3);
  EXPECT_NOW(Acknowledges(world, log, 10s));
  EXPECT_SOON(log.Converged(), 10s);
}

// One master becomes three, and one again, without wiping anything.
SCENARIO(Members, OneBecomesThreeAndOneAgain) {
  sim::LogCluster log(world, Electing(1));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  Load(world, log, 10);
  const int b = log.Add(2);
  const int c = log.Add(2);
  EXPECT_NOW(ChangeMembers(world, log, {b}, {}));
  EXPECT_NOW(ChangeMembers(world, log, {c}, {}));
  Load(world, log, 10);
  EXPECT_NOW(ChangeMembers(world, log, {}, {b}));
  EXPECT_NOW(ChangeMembers(world, log, {}, {c}));
  log.Retire(b);
  log.Retire(c);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// Every member, including the leader, is replaced in turn while appends
// continue.
SCENARIO(Members, AllThreeAreReplacedUnderLoad) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  for (int old = 0; old < 3 && !world.failure(); ++old) {
    Load(world, log, 10);
    const int fresh = log.Add(2);
    EXPECT_NOW(ChangeMembers(world, log, {fresh}, {old}));
    log.Retire(old);
    EXPECT_NOW(Acknowledges(world, log, 30s));
  }
  EXPECT_SOON(log.Converged(), 10s);
}

// A leader that is removed completes the change and then steps down.
SCENARIO(Members, ALeaderRemovesItself) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int old = Leader(log);
  Load(world, log, 10);
  log.ChangeMembers(old, {}, {old});
  EXPECT_SOON(Changed(log), 30s);
  EXPECT_NOW(log.change_outcome->ok());
  EXPECT_SOON(Leader(log) >= 0 && Leader(log) != old, 30s);
  EXPECT_NOW(log.status(old).state == State::kJoining);
  log.Retire(old);
  EXPECT_NOW(Acknowledges(world, log, 10s));
}

// The reply to a removal can be lost when a leader removes itself. If the
// request is repeated, the successor reports when the old leader may be
// stopped.
SCENARIO(Members, ARemovalIsAskedForAgain) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int old = Leader(log);
  Load(world, log, 10);
  log.ChangeMembers(old, {}, {old});
  EXPECT_SOON(Changed(log), 30s);
  EXPECT_SOON(Leader(log) >= 0 && Leader(log) != old, 30s);
  log.ChangeMembers(Leader(log), {}, {old});
  EXPECT_SOON(Changed(log), 90s);
  EXPECT_NOW(log.change_outcome->ok());
  log.Retire(old);
  EXPECT_NOW(Acknowledges(world, log, 10s));
}

// A member is partitioned while it is removed and keeps running. Its campaigns
// do not disturb the remaining members.
SCENARIO(Members, ARemovedMemberDoesNotDisturbTheLeader) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int leader = Leader(log);
  const int removed = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  log.Cut(removed, leader);
  log.Cut(removed, other);
  EXPECT_NOW(ChangeMembers(world, log, {}, {removed}));
  log.network().ClearAllFaults();
  const uint64_t before = log.acknowledged();
  Load(world, log, 400);
  EXPECT_NOW(log.acknowledged() > before + 100);
  EXPECT_NOW(log.status(removed).state == State::kJoining);
}

// Adding unreachable members would halt the log. The change is rejected with
// the reason, and the log continues.
SCENARIO(Members, AChangeToMembersThatDoNotAnswerIsRefused) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int leader = Leader(log);
  const int fresh = log.Add(2);
  EXPECT_SOON(!log.status(fresh).member_id.empty() &&
                  log.status(fresh).state == State::kJoining,
              10s);
  log.Kill(fresh);
  world.RunFor(3s);
  // In a bulk change, one unreachable member would be enough to lose the
  // quorum.
  log.ChangeMembers(leader, {fresh}, {(leader + 1) % 3, (leader + 2) % 3},
                    true);
  EXPECT_SOON(Changed(log), 90s);
  EXPECT_NOW(Acknowledges(world, log, 10s));
  EXPECT_NOW(world.faults().of(sim::Fault::kDeadHostAdded) > 0);
  EXPECT_NOW(absl::IsDeadlineExceeded(*log.change_outcome));
  EXPECT_NOW(absl::StrContains(log.change_outcome->message(), "start it"));
  EXPECT_NOW(log.Members(leader).size() == 3);
}

// A different --quorum on one master has no effect: the membership stored in
// the log determines the quorum.
SCENARIO(Members, AWrongQuorumOnOneMasterChangesNothing) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int odd = static_cast<int>(random->Below(3));
  log.Kill(odd);
  log.SetQuorum(odd, 1);
  log.Start(odd);
  EXPECT_SOON(log.status(odd).voting, 10s);
  // It cannot decide alone.
  log.Cut(odd, (odd + 1) % 3);
  log.Cut(odd, (odd + 2) % 3);
  for (int i = 0; i < 50 && !world.failure(); ++i) {
    log.Append(odd);
    world.RunFor(100ms);
  }
  log.HealAll();
  EXPECT_NOW(Acknowledges(world, log, 30s));
  EXPECT_SOON(log.Converged(), 10s);
  EXPECT_SOON(Leader(log) >= 0 &&
                  log.status(Leader(log)).metrics["log/quorum_mismatch"] == 1,
              10s);
  EXPECT_NOW(world.faults().of(sim::Fault::kWrongQuorum) > 0);
}

// A different --quorum on two of three masters has no effect while the third is
// down, even with two extra masters that make four of a supposed five.
SCENARIO(Members, AWrongQuorumOnMostMastersChangesNothing) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int right = Leader(log);
  for (const int odd : {(right + 1) % 3, (right + 2) % 3}) {
    log.Kill(odd);
    log.SetQuorum(odd, 3);
    log.Start(odd);
    EXPECT_SOON(log.status(odd).voting, 10s);
  }
  log.Add(3);
  log.Add(3);
  log.Kill(right);
  for (int i = 0; i < 60 && !world.failure(); ++i) {
    EXPECT_NOW(Acknowledges(world, log, 10s));
    world.RunFor(2s);
  }
  EXPECT_SOON(Leader(log) >= 0, 10s);
  EXPECT_NOW(log.Members(Leader(log)).size() == 3);
  log.Start(right);
  EXPECT_SOON(log.Converged(), 30s);
  EXPECT_NOW(world.faults().of(sim::Fault::kWrongQuorum) > 1);
}

// A master started with --quorum=1 cannot decide alone.
SCENARIO(Members, AQuorumOfOneDecidesNothing) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, 3);
  EXPECT_SOON(log.Converged(), 30s);
  const int odd = static_cast<int>(random->Below(3));
  const int other = (odd + 1) % 3;
  log.Kill(odd);
  log.SetQuorum(odd, 1);
  log.Start(odd);
  EXPECT_SOON(log.status(odd).voting, 10s);
  log.Cut(odd, other);
  log.Cut(odd, (odd + 2) % 3);
  log.Elect(odd);
  log.Elect(other);
  EXPECT_SOON(!log.Leaders().empty(), 10s);
  for (int i = 0; i < 100 && !world.failure(); ++i) {
    log.Append(odd);
    log.Append(other);
    world.RunFor(10ms);
  }
  EXPECT_NOW(log.acknowledged() > 0);
  log.HealAll();
  EXPECT_SOON(log.Converged(), 30s);
}

// An extra master follows the log without a vote, whatever its --quorum is.
SCENARIO(Members, AnExtraMasterIsALearner) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int extra = log.Add(3);
  Load(world, log, 20);
  EXPECT_SOON(log.status(extra).state == State::kJoining && log.Converged(),
              10s);
  EXPECT_NOW(log.Members(Leader(log)).size() == 3);
  EXPECT_NOW(world.faults().of(sim::Fault::kExtraMaster) > 0);
  // The learner does not replace a lost majority.
  const int leader = Leader(log);
  log.Retire((leader + 1) % 3);
  log.Retire((leader + 2) % 3);
  world.RunFor(5s);
  EXPECT_NOW(log.Leaders().empty());
}

// Three empty masters beside two existing members do not form a second log.
SCENARIO(Members, FreshMastersBesideOldOnesFormNothing) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const std::string cluster = log.status(Leader(log)).cluster_id;
  log.Retire(0);
  std::vector<int> fresh = {log.Add(2), log.Add(2), log.Add(2)};
  world.RunFor(10s);
  for (int i : fresh) EXPECT_NOW(log.status(i).cluster_id == cluster);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// If all masters declare the same larger --quorum for a while, the log grows by
// itself. A spare replaces an absent member only after a long time.
SCENARIO(Members, TheMembersFollowADeclaredQuorum) {
  sim::LogClusterOptions options = Electing(3);
  options.log.member_gone_after = std::chrono::minutes(2);
  sim::LogCluster log(world, options);
  EXPECT_SOON(Leader(log) >= 0, 30s);
  for (int i = 0; i < 3 && !world.failure(); ++i) {
    log.SetQuorum(i, 3);
    log.Kill(i);
    log.Start(i);
    EXPECT_NOW(Acknowledges(world, log, 30s));
  }
  log.Add(3);
  log.Add(3);
  EXPECT_SOON(Leader(log) >= 0 && log.Members(Leader(log)).size() == 5,
              std::chrono::minutes(3));
  log.Add(3);
  world.RunFor(5s);
  // The next leader knows from its time as a follower that this is a spare.
  REQUIRE_SOON(Leader(log) >= 0, 10s);
  const int gone = Leader(log);
  log.Retire(gone);
  world.RunFor(std::chrono::seconds(60));
  EXPECT_SOON(Leader(log) >= 0, 10s);
  EXPECT_NOW(Has(log.Members(Leader(log)), gone));
  EXPECT_SOON(Leader(log) >= 0 && !Has(log.Members(Leader(log)), gone),
              std::chrono::minutes(4));
}

// Wiped, restored and cloned disks.

// A disk is wiped while a write may be half acknowledged. The replica returns
// with a new identity and joins only through a membership change.
SCENARIO(Members, AWipedDiskIsANewMember) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  REQUIRE_SOON(Leader(log) >= 0, 30s);
  for (int turn = 0; turn < 3 && !world.failure(); ++turn) {
    for (int leader : log.Leaders()) log.Append(leader);
    world.RunFor(random->Between(0us, 2ms));
    const int wiped = static_cast<int>(random->Below(3));
    log.status(wiped);
    const std::string old_id = log.id(wiped);
    log.LosePower(wiped);
    log.Wipe(wiped);
    log.Start(wiped);
    // The other replicas must suffice, and the wiped one must not help to form
    // a quorum that loses an entry.
    log.Cut(wiped, static_cast<int>((wiped + 1 + random->Below(2)) % 3));
    Load(world, log, 20);
    log.network().ClearAllFaults();
    REQUIRE_SOON(log.status(wiped).state == State::kJoining, 30s);
    EXPECT_SAFE(log.id(wiped) != old_id);
    EXPECT_SOON(Leader(log) >= 0, 30s);
    log.ReplaceId(Leader(log), old_id, wiped);
    EXPECT_SOON(Changed(log), 90s);
    if (!log.change_outcome->ok()) break;
  }
  EXPECT_NOW(Acknowledges(world, log, 30s));
  EXPECT_SOON(log.Converged(), 10s);
}

// A replica restored from a backup has lost votes that count. It detects the
// rollback before it votes, and never votes again.
SCENARIO(Members, ARestoredBackupIsQuarantined) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int victim = static_cast<int>(random->Below(3));
  Load(world, log, static_cast<int>(random->Below(10)));
  log.Kill(victim);
  const auto backup = log.Backup(victim);
  log.Start(victim);
  EXPECT_SOON(log.status(victim).voting, 30s);
  Load(world, log, static_cast<int>(5 + random->Below(10)));
  EXPECT_SOON(Leader(log) >= 0 && log.Converged(), 30s);
  world.RunFor(1s);
  log.Kill(victim);
  log.Restore(victim, backup);
  log.Start(victim);
  EXPECT_SOON(log.status(victim).state == State::kQuarantined, 30s);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  log.Kill(victim);
  log.Start(victim);
  EXPECT_SOON(log.status(victim).state == State::kQuarantined, 30s);
  EXPECT_SOON(log.Converged(), 20s);
}

// A backup from when the log had one or two members is restored. The members
// that joined later detect the rollback.
SCENARIO(Members, ABackupOfASmallerLogIsQuarantined) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(1));
  EXPECT_SOON(Leader(log) == 0, 30s);
  const bool two = random->Below(2) == 0;
  const int b = log.Add(2);
  if (two) EXPECT_NOW(ChangeMembers(world, log, {b}, {}));
  Load(world, log, 10);
  const auto backup = log.Backup(0);
  if (!two) EXPECT_NOW(ChangeMembers(world, log, {b}, {}));
  const int c = log.Add(2);
  EXPECT_NOW(ChangeMembers(world, log, {c}, {}));
  Load(world, log, 20);
  EXPECT_SOON(log.Converged(), 10s);
  log.Kill(0);
  log.Restore(0, backup);
  log.Start(0);
  EXPECT_SOON(log.status(0).state == State::kQuarantined, 30s);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// The first peer to answer the restored replica has itself missed everything
// since the backup.
SCENARIO(Members, AStaleMemberDoesNotVouchForABackup) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0 && log.Converged(), 30s);
  world.RunFor(1s);
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int victim = Leader(log);
  const int behind = (victim + 1) % 3;
  const int other = (victim + 2) % 3;
  const auto backup = log.Backup(victim);
  log.Cut(behind, victim);
  log.Cut(behind, other);
  Load(world, log, 50);
  log.Kill(victim);
  log.Restore(victim, backup);
  log.network().ClearAllFaults();
  log.Cut(victim, other);
  log.Start(victim);
  world.RunFor(400ms);
  log.network().ClearAllFaults();
  EXPECT_SOON(log.status(victim).state == State::kQuarantined, 30s);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// A new replica can join only with the log's join token.
SCENARIO(Members, ANewcomerHasToShowTheToken) {
  sim::LogClusterOptions options = Electing(3);
  options.log.join_token = "secret";
  sim::LogCluster log(world, options);
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int newcomer = log.Add(2);
  log.SetJoinToken(newcomer, "guess");
  log.Kill(newcomer);
  log.Start(newcomer);
  EXPECT_SOON(log.up(newcomer) && !log.status(newcomer).member_id.empty(), 10s);
  log.ChangeMembers(Leader(log), {newcomer}, {});
  EXPECT_SOON(Changed(log), 90s);
  EXPECT_NOW(!log.change_outcome->ok());
  log.Kill(newcomer);
  log.SetJoinToken(newcomer, "secret");
  log.Start(newcomer);
  EXPECT_NOW(ChangeMembers(world, log, {newcomer}, {}));
}

// Copying a disk to a second machine creates two replicas with one id. Neither
// may vote, and both report why.
SCENARIO(Members, AClonedDiskIsQuarantined) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  Load(world, log, 10);
  const int original = (Leader(log) + 1) % 3;
  const int copy = log.Add(2);
  log.Kill(copy);
  log.Kill(original);
  log.Clone(original, copy);
  log.Start(original);
  log.Start(copy);
  EXPECT_SOON(log.status(copy).state == State::kQuarantined &&
                  log.status(original).state == State::kQuarantined,
              60s);
  Load(world, log, 20);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  world.RunFor(5s);
  EXPECT_NOW(!log.status(copy).voting && !log.status(original).voting);
}

// A copy of a disk starts after the original has reached a later incarnation.
// The copy is quarantined and reports why; the original is not disturbed.
SCENARIO(Members, ACopyOfAnEarlierIncarnationIsQuarantined) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  Load(world, log, 10);
  const int original = (Leader(log) + 1) % 3;
  const int copy = log.Add(2);
  log.Kill(copy);
  log.Kill(original);
  log.Clone(original, copy);
  for (int run = 0; run < 2; ++run) {
    log.Start(original);
    EXPECT_SOON(log.status(original).voting, 60s);
    if (run == 0) log.Kill(original);
  }
  world.RunFor(5s);  // Every peer has a link to the original by then.
  log.Start(copy);
  EXPECT_SOON(log.status(copy).state == State::kQuarantined, 60s);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  EXPECT_NOW(log.status(original).voting);
}

namespace {

// Moves the member on `old` to a new machine with a copy of its disk, and
// starts it there twice. With the same number of starts as the old machine,
// both would be quarantined as clones. Returns the new machine.
int Move(sim::World& world, sim::LogCluster& log, int old) {
  const int moved = log.Add(2);
  log.Kill(old);
  log.Kill(moved);
  log.Clone(old, moved);
  for (int run = 0; run < 2; ++run) {
    log.Start(moved);
    if (!world.RunUntil([&] { return log.status(moved).voting; }, 60s)) {
      world.DeferMissesUntil(0);  // Later safety checks need both starts.
      world.FailStuck("the member does not vote where it has moved");
    }
    if (run == 0) log.Kill(moved);
  }
  world.RunFor(5s);
  return moved;
}

}  // namespace

// A member has moved to another machine with a copy of its disk, and the old
// machine is switched on again. Messages for the member still reach it.
SCENARIO(Members, AMovedMemberKeepsItsVoteWhenItsOldMachineStarts) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int old = (Leader(log) + 1) % 3;
  Move(world, log, old);
  log.Start(old);
  EXPECT_SOON(log.status(old).state == State::kQuarantined, 60s);
  world.RunFor(5s);  // Every peer has a link to both by then.
  log.Kill((old + 1) % 3);
  EXPECT_NOW(Acknowledges(world, log, 30s));
  // The operator is not advised to wipe the good disk.
  world.RunFor(2s);
  for (const auto& peer : log.status((old + 2) % 3).peers) {
    EXPECT_NOW(peer.state != "quarantined" ||
               peer.address == log.address(old).ToString());
  }
}

// A moved member keeps its vote when its old machine restarts repeatedly, even
// more often than the member itself ever has.
SCENARIO(Members, AQuarantinedCopyThatRestartsCostsNoVote) {
  sim::LogCluster log(world, Electing(3));
  REQUIRE_SOON(Leader(log) >= 0, 30s);
  const int old = (Leader(log) + 1) % 3;
  const int moved = Move(world, log, old);
  for (int run = 0; run < 4; ++run) {
    log.Start(old);
    EXPECT_SOON(log.status(old).state == State::kQuarantined, 60s);
    world.RunFor(5s);
    EXPECT_SAFE(log.status(moved).state != State::kQuarantined);
    log.Kill(old);
  }
  log.Kill((old + 1) % 3);
  EXPECT_NOW(Acknowledges(world, log, 30s));
}

// A moved member leads, and the operator stops its old machine as advised. No
// replica mistakes that for the death of the leader.
SCENARIO(Members, StoppingACopyOfTheLeaderStartsNoElection) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int old = (Leader(log) + 1) % 3;
  const int moved = Move(world, log, old);
  const int leader = Leader(log);
  EXPECT_NOW(leader >= 0);
  if (leader != moved) {
    log.Kill(3 - old - leader);  // No other replica is left to take over.
    world.RunFor(1s);
    log.TransferLeadership(leader);
  }
  EXPECT_SOON(Leader(log) == moved, 10s);
  for (int i = 0; i < 3; ++i) {
    if (i != old && !log.up(i)) log.Start(i);
  }
  const uint64_t epoch = log.status(moved).epoch;
  for (int run = 0; run < 5; ++run) {
    log.Start(old);
    world.RunFor(10s);
    log.Kill(old);
    world.RunFor(1s);
  }
  EXPECT_NOW(Leader(log) == moved && log.status(moved).epoch == epoch);
}

// When a majority of the disks is lost, the log halts and the surviving member
// names the missing ones.
SCENARIO(Members, AMajorityOfDisksLostStopsTheLog) {
  sim::LogCluster log(world, Electing(3));
  REQUIRE_SOON(Leader(log) >= 0, 30s);
  Load(world, log, 10);
  const std::vector<std::string> lost = {log.status(0).member_id,
                                         log.status(1).member_id};
  for (int i : {0, 1}) {
    log.LosePower(i);
    log.Wipe(i);
    log.Start(i);
  }
  const uint64_t before = log.acknowledged();
  Load(world, log, 1000);
  EXPECT_SAFE(log.acknowledged() <= before + 1);
  EXPECT_NOW(log.Leaders().empty());
  for (const std::string& id : lost) {
    EXPECT_NOW(absl::StrContains(log.status(2).explanation, log::ShortId(id)));
  }
}

// S32. After the loss of a majority, an operator forces two survivors by
// mistake. When they meet, the lower generation stops and the higher one
// continues with every acknowledged entry.
SCENARIO(Members, OnlyOneOfTwoForcedSurvivorsContinues) {
  sim::LogCluster log(world, Electing(5));
  EXPECT_NOW(Acknowledges(world, log, 30s));
  // The entries that they have just learned are not durable yet.
  io::Instant behind = world.now();
  const auto stored = [&] {
    if (!log.disks().HasAll(0) || !log.disks().HasAll(1)) behind = world.now();
    return world.now() - behind > 5s;
  };
  EXPECT_SOON(stored(), 60s);
  for (int i = 0; i < 5; ++i) log.Retire(i);
  const absl::StatusOr<uint32_t> first = log.Force(0);
  const absl::StatusOr<uint32_t> second = log.Force(1);
  EXPECT_NOW(first.ok() && second.ok());
  const int lower = first.value_or(0) < second.value_or(0) ? 0 : 1;
  log.SetForeign(lower);
  log.Cut(0, 1);
  // A generation that has not led yet would give way to the lower one.
  log.Start(1 - lower);
  REQUIRE_SOON(Leader(log) == 1 - lower, 30s);
  log.Start(lower);
  EXPECT_SOON(log.Leaders().size() == 2, 30s);
  log.network().ClearAllFaults();
  EXPECT_SOON(Leader(log) == 1 - lower, 60s);
  EXPECT_SOON(absl::StrContains(log.status(lower).explanation, "generation"),
              60s);
  EXPECT_NOW(sim::AwaitRecovery(world, log) == sim::Recovery::kMust);
  EXPECT_NOW(!log.status(lower).voting);
}

// The survivor is recorded without an address. A new replica must still list it
// under the address that it leads from, or /quorum reports a missing leader.
SCENARIO(Members, ALearnerKnowsTheAddressOfAForcedSurvivor) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_NOW(Acknowledges(world, log, 30s));
  world.RunFor(10s);
  EXPECT_SOON(log.disks().HasAll(0), 60s);
  world.RunFor(10s);
  for (int i = 0; i < 3; ++i) log.Retire(i);
  REQUIRE_NOW(log.Force(0).ok());
  log.Wipe(1);
  log.Start(0);
  log.Start(1);
  EXPECT_SOON(log.up(1) && !log.status(1).leader_id.empty(), 60s);
  const log::LogStatus learner = log.status(1);
  EXPECT_NOW(std::ranges::any_of(learner.peers, [&](const auto& peer) {
    return peer.id == learner.leader_id &&
           peer.address == learner.leader_address;
  }));
}

// Elections without a coordination service.

// B reaches A and C, which cannot reach each other. A stable leader is elected.
SCENARIO(Members, ALineOfThreeHasALeader) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int middle = static_cast<int>(random->Below(3));
  log.Cut((middle + 1) % 3, (middle + 2) % 3);
  world.RunFor(10s);
  const uint64_t before = log.acknowledged();
  LoadFor(world, log, 10s);
  EXPECT_NOW(log.acknowledged() > before + 500);
}

// Each of five replicas reaches only its two neighbours, so each sees a
// different majority. A stable leader is elected.
SCENARIO(Members, ARingOfFiveHasALeader) {
  sim::LogCluster log(world, Electing(5));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  for (int i = 0; i < 5; ++i) log.Cut(i, (i + 2) % 5);
  world.RunFor(10s);
  EXPECT_NOW(Leader(log) >= 0);
  const int leader = Leader(log);
  const uint64_t epoch = log.status(leader).epoch;
  const uint64_t before = log.acknowledged();
  LoadFor(world, log, 10s);
  EXPECT_NOW(log.acknowledged() > before + 500);
  EXPECT_NOW(Leader(log) == leader && log.status(leader).epoch == epoch);
}

// A member that can send but not receive does not keep deposing the leader.
SCENARIO(Members, AMemberThatCannotReceiveDoesNotDeposeTheLeader) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int leader = Leader(log);
  const int deaf = (leader + 1) % 3;
  log.CutOneWay(leader, deaf);
  LoadFor(world, log, 1s);
  const uint64_t epoch = log.status(leader).epoch;
  const uint64_t before = log.acknowledged();
  LoadFor(world, log, 20s);
  EXPECT_NOW(log.acknowledged() > before + 2000);
  EXPECT_NOW(log.status(leader).epoch == epoch);
}

// A broken connection between the leader and the other member starts no
// election either: heartbeats resume on a new connection before the timeout.
SCENARIO(Members, ABrokenConnectionStartsNoElection) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int leader = Leader(log);
  const int other = (leader + 1) % 3;
  log.CutOneWay(leader, (leader + 2) % 3);
  world.RunFor(5s);
  const uint64_t epoch = log.status(leader).epoch;
  for (int i = 1; i <= 50; ++i) {
    world.After(i * 2100ms, "connections break", [&log, leader, other] {
      log.network().ResetConnections(log.host(leader).ip(),
                                     log.host(other).ip());
    });
  }
  world.RunFor(110s);
  EXPECT_NOW(log.status(leader).epoch == epoch);
}

// A leader that was suspended for an hour wakes in another leader's term and
// does no harm.
SCENARIO(Members, ALeaderThatSleptDoesNoHarm) {
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  const int old = Leader(log);
  log.Append(old);
  log.process(old).Pause();
  EXPECT_SOON(log.Leaders().size() == 2, 30s);
  Load(world, log, 50);
  world.RunFor(std::chrono::hours(1));
  log.process(old).Resume();
  log.Append(old);
  log.Read(old);
  EXPECT_SOON(Leader(log) >= 0 && Leader(log) != old, 10s);
  EXPECT_NOW(Acknowledges(world, log, 10s));
  EXPECT_SOON(log.Converged(), 10s);
}

// Only the current leader answers a read, and the answer includes every entry
// that was acknowledged before.
SCENARIO(Members, ReadsAreLinearizable) {
  auto random = world.NewRandom(kScenarioStream);
  sim::LogCluster log(world, Electing(3));
  EXPECT_SOON(Leader(log) >= 0, 30s);
  for (int turn = 0; turn < 6 && !world.failure(); ++turn) {
    const int i = static_cast<int>(random->Below(3));
    const int j = (i + 1) % 3;
    log.Cut(i, j);
    log.Cut(i, (i + 2) % 3);
    for (int step = 0; step < 60; ++step) {
      for (int leader : log.Leaders()) {
        log.Append(leader);
        log.Read(leader);
      }
      world.RunFor(random->Between(1ms, 100ms));
    }
    log.network().ClearAllFaults();
    world.RunFor(random->Between(1ms, 3s));
  }
  EXPECT_NOW(log.reads_answered() > 10);
}

}  // namespace quorate::scenarios
