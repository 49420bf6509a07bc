#include "scenarios/tools/mutations.h"

#include <iterator>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/enable_mutation.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

std::string FirstLine(const std::string& text) {
  return text.substr(0, text.find('\n'));
}

// kIteratorStatusIgnored needs one damaged sector of many: the sweep of
// //sim/tests/log:log_damage_test finds it.
const Mutation kMutations[] = {
    {Bug::kAcceptKeepsPromise, "accepting does not raise the promise",
     "RandomFaults.CompetingCandidates", "voted at position"},
    {Bug::kPromiseBeforeDurable, "a promise is answered before it is durable",
     "Log.TheAcceptorInBothQuorumsLosesPower", "answers that it has promised"},
    {Bug::kWriteAckBeforeDurable, "a vote is answered before it is durable",
     "Log.TheAcceptorInBothQuorumsLosesPower", "answers that it has voted"},
    {Bug::kAckBeforeIdentifier,
     "a large vote is answered before its identifier is durable",
     "Damage.OfTheLatestLargeVote", "proposed another entry"},
    {Bug::kConfigOnAccept, "a configuration counts when it is accepted",
     "RandomFaults.CompetingCandidates", "proposed another entry"},
    {Bug::kForeignVotes, "votes of others than the members count",
     "RandomFaults.CompetingCandidates", "proposed another entry"},
    {Bug::kDuplicateVotes, "a vote that arrives twice counts twice",
     "RandomFaults.CompetingCandidates",
     "learned what no quorum has voted for"},
    {Bug::kQuorumOfFlag, "the quorum is what --quorum says",
     "Members.AQuorumOfOneDecidesNothing",
     "learned what no quorum has voted for"},
    {Bug::kEpochIgnored, "an agent accepts an older epoch",
     "SplitBrain.AnAgentRejectsAStaleEpoch", "accepts a master of epoch",
     /*former_name=*/"an agent obeys an older epoch"},
    {Bug::kReadWithoutQuorum, "a read is answered without asking a quorum",
     "Members.ReadsAreLinearizable", "answered a read without position"},
    {Bug::kLearnedWithoutHash, "what is accepted is learned without its hash",
     "RandomFaults.CompetingCandidates",
     "learned another entry than others did"},
    {Bug::kTruncationForgetsConfig, "truncation forgets the members",
     "RandomFaults.WithChangingMembers", "counts other members than others do"},
    {Bug::kHandshakeSkipped, "votes are given before the start handshake",
     "Damage.ARestoredBackupLosesNoChosenEntry", "proposed another entry"},
    {Bug::kNotReadyCounts, "a rejection counts as a vote",
     "RandomFaults.CompetingCandidates", "learned what no quorum has voted for",
     /*former_name=*/"a refusal counts as a vote"},
    {Bug::kTruncatedIsNone, "a truncated position counts as empty",
     "RandomFaults.CompetingCandidates", "proposed another entry"},
    {Bug::kNoPromiseAfterConfig,
     "new members are written to without their promises",
     "RandomFaults.CompetingCandidates", "proposed another entry"},
    {Bug::kConfigUnprepared, "members are changed that do not answer",
     "Members.AChangeToMembersThatDoNotAnswerIsRefused",
     "Acknowledges(world, log, 10s)"},
    {Bug::kBallotReused, "a ballot is used again after a restart",
     "Log.ThreeReplicasSurviveRandomFaults",
     "proposed two entries at position"},
    {Bug::kSyncRetried, "a failed sync is tried again",
     "Damage.ASyncThatFailed", "proposed another entry"},
    {Bug::kSingleSuperblock, "the superblock has one copy",
     "Damage.OfASuperblock", "log.status(i).voting"},
    {Bug::kWipedKeepsId, "a wiped disk keeps its member's id",
     "RandomFaults.WithDataLoss", "as a member whose disk was lost"},
    {Bug::kDamagedIsNone, "a damaged record is an empty one",
     "Damage.OfTheLatestVotes", "proposed another entry"},
    {Bug::kNackTestSkipped,
     "a damaged record is passed over although others may hold it",
     "Damage.OfTheLatestLargeVote", "proposed another entry"},
    {Bug::kHeartbeatsIgnored, "a follower does not notice its leader",
     "Swarm.Log", "ended without need"},
    {Bug::kNoPreVote, "a candidate does not ask first",
     "Members.AMemberThatCannotReceiveDoesNotDeposeTheLeader",
     "epoch == epoch"},
    {Bug::kAckBeforeChosen, "an append is answered when it is proposed",
     "Log.AMinorityDoesNotAcknowledge",
     "was acknowledged and holds something else"},
    {Bug::kBatchReadInPart, "of appends that share a position one can be read",
     "RandomFaults.ThreeReplicas",
     "something else than the append that was acknowledged there"},
    {Bug::kTruncatesMore, "truncation takes more than it was asked to",
     "RandomFaults.WithTruncation", " was given up"},
    {Bug::kStartAwaitsAll, "a start waits for all members, not for a majority",
     "RandomFaults.WithDataLoss", "the log must go on"},
    {Bug::kHaltUnexplained, "no replica reports what the log waits for",
     "RandomFaults.WithDataLoss", "and no member says",
     /*former_name=*/"nobody says what the log waits for"},
    {Bug::kOneCopyNotified, "only one of two clones is notified",
     "Members.AClonedDiskIsQuarantined", "Quarantined",
     /*former_name=*/"one of two copies hears that it is one"},
    {Bug::kQuarantinedGetsNewIncarnation,
     "a quarantined copy counts its starts",
     "Members.AQuarantinedCopyThatRestartsCostsNoVote", "(moved).state"},
    {Bug::kCopyIsLeader, "the end of the leader's copy is the leader's",
     "Members.StoppingACopyOfTheLeaderStartsNoElection",
     "although it and a majority were healthy"},
    {Bug::kOnlyLeaderAsked, "a follower fetches only from its leader",
     "FullDisk.OfTheLeaderDoesNotBlockCatchUp", "learned_upto >= end",
     /*former_name=*/"a follower asks nobody but its leader"},
    {Bug::kEpochCounted, "each master counts its epochs itself",
     "Failover.ATaskSurvivesTheDeathOfTheLeadingMaster", " both act in epoch "},
    {Bug::kEpochAhead, "a master commands in the epoch after its own",
     "Failover.ATaskSurvivesTheDeathOfTheLeadingMaster",
     ", which the log has not chosen"},
    {Bug::kRegistryStale, "a change is answered by the state that it found",
     "Registry.ConcurrentChangesAreAnsweredInLogOrder", "; in order it is"},
    {Bug::kUpdateBeforeDurable, "an update is sent before it is durable",
     "AgentRecovery.AnAgentDiesWhileItLaunchesATask",
     "has not made durable before sending it",
     /*former_name=*/"an update is told before it is durable"},
    {Bug::kForwardAcknowledges, "an update that was sent needs no answer",
     "RandomFaults.MisbehavingFrameworksConverge", " updates of "},
    {Bug::kStreamsKept, "streams of updates are kept forever",
     "Load.ForMinutesGrowsNoQueue", "checkpointed streams; the limit is",
     /*former_name=*/"streams of updates are kept for ever"},
    {Bug::kExecutorsForgotten, "an agent takes its executors for dead",
     "AgentRecovery.ATaskSurvivesTheRestartOfItsAgent", "was killed by signal"},
    {Bug::kOrphanedContainersKept, "a restarted agent leaves orphans running",
     "Containers.OrphansAreDestroyedAndReleased", "while it runs"},
    {Bug::kFailedLaunchNotUndone, "a failed launch keeps what it has acquired",
     "Containers.FailedAndCancelledLaunchesAreUndone", " leaks the "},
    {Bug::kLaunchStepsNotRecovered,
     "a restarted agent releases nothing of earlier containers",
     "Containers.AgentCrashesAtEveryLaunchStep", " leaks the "},
    {Bug::kFirstLeaderForEver, "an agent stays with its first leader",
     "Failover.ATaskSurvivesTheDeathOfTheLeadingMaster",
     "all agents are registered"},
    {Bug::kOfferedIsAvailable, "what is in an offer is offered again",
     "RandomFaults.MisbehavingFrameworksConverge",
     "gives away more than agent"},
    {Bug::kUnreachableUncommitted,
     "tasks are unreachable before the registry says so",
     "Tasks.AreUnreachableAndComeBack",
     ", and its registry has it as admitted"},
    {Bug::kLaunchLossUnreported, "a lost launch is not reported",
     "Tasks.ALaunchIsLostOnItsWay", "no outcome was reported for",
     /*former_name=*/"a launch that is lost is not told"},
    {Bug::kSlowReaderKept, "a framework that does not read is not cut off",
     "Frameworks.ASlowReaderIsCutOff", "->connected()"},
    {Bug::kSubscribedUncommitted,
     "a framework is subscribed before the registry says so",
     "Failover.AnEndedFrameworkStaysEnded", "whose registry does not know it"},
    {Bug::kEndedRecovered,
     "what an agent still runs brings back a framework that has ended",
     "Failover.AnEndedFrameworkStaysEnded", "has ended, and is back with"},
    {Bug::kGoneReadmitted, "an agent that was marked gone may register again",
     "Failover.AnAgentThatIsGoneStaysGone", "was gone, and is registered with"},
    {Bug::kSilentAgentKept, "an agent that does not answer is waited for",
     "Services.KeepTheirCountWhileAgentsAreLostInTurn",
     " of 5 instances serve"},
    {Bug::kReturnedUnserved,
     "a framework that subscribes again is offered nothing",
     "Services.NoJobIsSkippedWhenTheLeaderDies", " s was skipped: no run"},
    // In these two, a run whose command succeeded gets another outcome. The
    // checker accepts any outcome that has a reason; the scenario does not.
    {Bug::kChronosLaunchBeforeDurable,
     "Chronos launches before its intent is durable",
     "Chronos.PowerLossDuringACommitRunsNothingTwice", "\"succeeded\") == 3"},
    {Bug::kChronosAckBeforeDurable,
     "Chronos acknowledges an update before it is durable",
     "Chronos.PowerLossDuringACommitRunsNothingTwice", "\"succeeded\") == 3"},
    {Bug::kChronosSkipsSilently, "Chronos does not record missed due times",
     "Chronos.OutageIsRecordedAsMissedRuns", "neither a run nor a reason"},
    {Bug::kSharesIgnored, "offers go in turn, regardless of shares",
     "Sharing.FollowsTheWeights", " has less",
     /*former_name=*/"offers go in turn, whatever somebody has"},
    {Bug::kLimitExceeded, "a role may have more than its limit",
     "Quota.IsHeldBackForItsRoleAndNotExceeded", "its limit is"},
    {Bug::kHeadroomGranted, "what a role is guaranteed is given to others",
     "Quota.IsHeldBackForItsRoleAndNotExceeded", "that others are guaranteed"},
    {Bug::kHeadroomWithheldFromOwner,
     "what is held back for a role is not offered",
     "Quota.IsHeldBackForItsRoleAndNotExceeded",
     "lacks of its guarantees for a while"},
    {Bug::kOldBallotCounts, "promises for an earlier ballot count", "Swarm.Log",
     "proposed another entry"},
    {Bug::kPendingKillDropped, "a kill for a disconnected agent is dropped",
     "Swarm.Cluster", "sent while its agent was away"},
    {Bug::kForeignOfferAccepted, "a framework may accept another's offer",
     "Swarm.Cluster", "gives away more than agent"},
    {Bug::kOperationBeforeDurable,
     "an operation is reported before it is durable",
     "Volumes.AreDurableWhenReported", "which it reported as created"},
    {Bug::kOperationBeforeDurable,
     "a reservation is reported before it is durable",
     "Operations.AReservationIsDurableWhenReported",
     "but its finished operations result in"},
    {Bug::kForwardAcknowledges, "the status of an operation is sent only once",
     "Operations.FeedbackWaitsForTheFramework", "has had no feedback"},
    {Bug::kVolumeSharedByTasks, "two tasks get one persistent volume",
     "Volumes.GoToOneTaskAtATime", "to two tasks"},
    {Bug::kDrainedAgentOffered, "a draining agent is offered",
     "Draining.KillsTasksAndStopsOffers", "on the deactivated agent"},
    {Bug::kTaskEventDropped,
     "events during the snapshot of SUBSCRIBE are dropped",
     "Events.FollowTheSnapshotWithoutAGap",
     "the operator event stream is inconsistent"},
    {Bug::kLinkNotAuthenticated, "a link needs no proof of its secret",
     "Links.ARogueAgentIsNeverAdmitted", "(rogue)->id().empty()"},
    {Bug::kHaproxyKeepsUnhealthy,
     "the HAProxy bridge keeps unhealthy instances",
     "MarathonHaproxy.AnUnhealthyInstanceIsWithdrawnWithinASecond",
     "but the healthy instances are"},
    {NamedBug("marathon.reservation_not_resized"),
     "Marathon does not fit a reservation to a changed definition",
     "MarathonVolumes.AnInstanceIsResizedWithItsData", "does not settle"},
    {NamedBug("marathon.starts_before_names"),
     "a deployment does not wait for the name servers",
     "MarathonDns.ADependentWaitsForTheNameOfItsDependency",
     "db-shop.marathon"},
    {NamedBug("marathon.frees_ports_at_once"),
     "a service port is assigned while its deletion can be undone",
     "Verification.APortIsNotAssignedWhileItsDeletionCanBeUndone", "== 10001"},
    {Bug::kMarathonLeavesVolume,
     "Marathon launches a resident instance on a new volume",
     "MarathonVolumes.InstancesReturnToTheirData",
     "leaves an existing one behind"},
    {Bug::kStoreUnfenced, "writes to ZooKeeper are not fenced",
     "Store.ZooKeeperRefusesTheWriteOfADeposedLeader",
     "a deposed leader has written"},
    {Bug::kStoreUnfenced, "reads from ZooKeeper are not fenced",
     "Store.ZooKeeperRefusesTheReadOfADeposedLeader",
     "a deposed leader has been confirmed"},
    {Bug::kReadWithoutQuorum, "Marathon answers a read without asking a quorum",
     "MarathonFaults.ReadsAreCurrentWithoutAWrite", "read != 404"},
    {Bug::kReadWithoutQuorum, "Chronos answers a read without asking a quorum",
     "Chronos.ReadsAreCurrentWithoutAWrite", "list().body != "},
    {Bug::kStoreTruncatesSnapshot, "truncation cuts into the snapshot",
     "Store.SurvivesAPowerLossOfAllInstancesAfterSnapshots",
     "its checksum is wrong"},
    {Bug::kMarathonAckBeforeDurable,
     "Marathon answers before a change is durable",
     "MarathonFaults.AnAcknowledgedChangeSurvivesAPowerLoss",
     " is lost; the leader"},
    {Bug::kMarathonOrphansKept, "Marathon leaves unknown tasks running",
     "MarathonFaults.TasksOfAReturningAgentAreKilledAsOrphans",
     "the orphan task"},
    {Bug::kMarathonIgnoresMinimumHealth,
     "an upgrade kills all old instances at once",
     "MarathonFaults.AnUpgradeSurvivesTheDeathOfTwoLeaders",
     "minimumHealthCapacity needs"},
    {Bug::kMarathonIgnoresOverCapacity,
     "an upgrade launches all new instances at once",
     "MarathonFaults.AnUpgradeSurvivesTheDeathOfTwoLeaders",
     "maximumOverCapacity allows"},
    {Bug::kMarathonIgnoresOverCapacity,
     "an upgrade does not stop at its canaries",
     "MarathonCanaries.TheHoldAndThePromotionSurviveFailovers",
     "before its promotion"},
    {NamedBug("framework.forgets_failed_launches"),
     "launches return to an agent on which they keep failing",
     "Placement.LaunchesAvoidAnAgentOnWhichTheyKeepFailing",
     "Succeeded(first)"},
    {NamedBug("master.suspicion_never_ends"),
     "an agent that answers again stays suspected", "Swarm.Marathon", "settle"},
    {Bug::kMarathonIgnoresConstraints, "Marathon ignores constraints",
     "MarathonFaults.ConstraintsHoldAcrossAFailover", "violates a constraint"},
    {Bug::kMarathonDeploymentNotResumed,
     "a new Marathon leader resumes no deployment",
     "MarathonFaults.AnUpgradeSurvivesTheDeathOfTwoLeaders", "has not ended"},
};

}  // namespace

const std::vector<Mutation>& Mutations() {
  static const auto& mutations =
      *new std::vector<Mutation>(std::begin(kMutations), std::end(kMutations));
  return mutations;
}

const Mutation* FindMutation(absl::string_view name) {
  for (const Mutation& mutation : Mutations()) {
    if (mutation.name == name ||
        (mutation.former_name != nullptr && mutation.former_name == name)) {
      return &mutation;
    }
  }
  return nullptr;
}

std::optional<std::string> ParseMutationFlag(absl::string_view argument) {
  if (absl::ConsumePrefix(&argument, "--mutation=") ||
      absl::ConsumePrefix(&argument, "--plant=")) {
    return std::string(argument);
  }
  return std::nullopt;
}

Verdict Hunt(const Mutation& mutation, uint64_t max_seeds) {
  const Scenario* scenario = FindScenario(mutation.story);
  if (scenario == nullptr) return {std::nullopt, "its scenario does not exist"};
  std::string other;
  for (uint64_t seed = 1; seed <= max_seeds; ++seed) {
    EnableMutation(mutation.bug);
    const Outcome outcome = Run(*scenario, seed);
    EnableMutation(Bug::kNone);
    if (!outcome.failure) continue;
    if (!absl::StrContains(outcome.cause, mutation.sees)) {
      other = absl::StrCat(", and seed ", seed,
                           " fails otherwise: ", FirstLine(outcome.cause));
      continue;
    }
    if (Run(*scenario, seed).failure) {
      return {std::nullopt,
              absl::StrCat("seed ", seed, " fails without the mutation, too")};
    }
    return {seed, FirstLine(outcome.cause)};
  }
  return {std::nullopt, absl::StrCat("survived ", max_seeds, " seeds", other)};
}

}  // namespace quorate::scenarios
