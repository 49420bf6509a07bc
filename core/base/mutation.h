// Planted bugs: deliberate mistakes that prove that the simulator's checkers
// bite. A production program links the definition that answers false; only a
// test that depends on //core/base:enable_mutation can plant one.

#ifndef QUORATE_CORE_BASE_MUTATION_H_
#define QUORATE_CORE_BASE_MUTATION_H_

namespace quorate {

enum class Bug {
  kNone,
  // The replicated log. Accepting a write does not raise the promise.
  kAcceptKeepsPromise,
  // A promise is answered before it is durable.
  kPromiseBeforeDurable,
  // A write is answered before the record is durable.
  kWriteAckBeforeDurable,
  // A large write is answered before its identifiers are durable.
  kAckBeforeIdentifier,
  // A configuration counts from when it is accepted.
  kConfigOnAccept,
  // Votes of members that are not in the configuration are counted.
  kForeignVotes,
  // A vote that arrives twice is counted twice.
  kDuplicateVotes,
  // The quorum is what --quorum says.
  kQuorumOfFlag,
  // The agent obeys every epoch.
  kEpochIgnored,
  // A read is answered by a leader that has not asked anybody.
  kReadWithoutQuorum,
  // What is accepted becomes learned whatever its hash is.
  kLearnedWithoutHash,
  // Truncation does not keep the configuration.
  kTruncationForgetsConfig,
  // Votes are given before the handshake after a start is over.
  kHandshakeSkipped,
  // A refusal counts as a vote.
  kNotReadyCounts,
  // A truncated position counts as an empty one.
  kTruncatedIsNone,
  // A new configuration is written to without its promises.
  kNoPromiseAfterConfig,
  // A configuration is proposed whose members have not answered.
  kConfigUnprepared,
  // A restarted proposer uses its last ballot again.
  kBallotReused,
  // The errors of LevelDB's iterators are ignored.
  kIteratorStatusIgnored,
  // A failed sync is tried again, and then believed.
  kSyncRetried,
  // The superblock has one copy.
  kSingleSuperblock,
  // A wiped disk is formatted with the old member's id.
  kWipedKeepsId,
  // A damaged record is an empty one.
  kDamagedIsNone,
  // A damaged record is passed over without asking who could have it.
  kNackTestSkipped,
  // A candidate does not ask first.
  kNoPreVote,
  // A follower does not notice that it hears its leader.
  kHeartbeatsIgnored,
  // An append is answered when it is proposed.
  kAckBeforeChosen,
  // Of appends that share a position only the first can be read.
  kBatchReadInPart,
  // Truncation takes one position more than it was asked to.
  kTruncatesMore,
  // A replica that starts waits for all members, not for a majority.
  kStartAwaitsAll,
  // Nobody says what the log waits for.
  kHaltUnexplained,
  // Of two copies of a disk one is told that it is one.
  kOneCopyNotified,
  // A quarantined replica tells of each of its starts as of a new life.
  kQuarantinedGetsNewIncarnation,
  // The end of a process on a copy of the leader's disk is that of the leader.
  kCopyIsLeader,
  // A follower looks for nobody else when its leader cannot give what it lacks.
  kOnlyLeaderAsked,
  // The epoch of a leader is how often it has stood for election.
  kEpochCounted,
  // The registry. A change is answered by the state at the time when it was
  // asked for, not by that which it met.
  kRegistryStale,
  // The agent. An update is forwarded before it is durable.
  kUpdateBeforeDurable,
  // Whoever forwards an update takes it for acknowledged.
  kForwardAcknowledges,
  // Streams of updates that are over are kept for ever.
  kStreamsKept,
  // A restarted agent takes its executors for dead.
  kExecutorsForgotten,
  // An agent stays with the first leader that it has heard of.
  kFirstLeaderForEver,
  // The master. It commands in the epoch after its own.
  kEpochAhead,
  // What is in an offer is offered again.
  kOfferedIsAvailable,
  // Tasks are unreachable before the registry says so.
  kUnreachableUncommitted,
  // Nobody asks for a task that its agent does not list.
  kLaunchLossUnreported,
  // A framework that does not read is not cut off.
  kSlowReaderKept,
  // A framework is subscribed before the registry says so.
  kSubscribedUncommitted,
  // What an agent still runs brings back a framework that has ended.
  kEndedRecovered,
  // An agent that was marked gone may register again.
  kGoneReadmitted,
  // An agent that does not answer is waited for, for ever.
  kSilentAgentKept,
  // A framework that has subscribed again is offered nothing.
  kReturnedUnserved,
  // The allocator. Everybody is served in turn, whatever they have.
  kSharesIgnored,
  // A role may have more than its limit.
  kLimitExceeded,
  // What a role lacks of its guarantees is given to others.
  kHeadroomGranted,
  // What is held back for a role is held back from it, too.
  kHeadroomWithheldFromOwner,
  // Marathon. A change is acknowledged before it is durable.
  kMarathonAckBeforeDurable,
  // Tasks that belong to no instance are left running.
  kMarathonOrphansKept,
  // An upgrade kills old instances regardless of minimumHealthCapacity.
  kMarathonIgnoresMinimumHealth,
  // An upgrade launches new instances regardless of maximumOverCapacity.
  kMarathonIgnoresOverCapacity,
  // Placement ignores constraints.
  kMarathonIgnoresConstraints,
  // A new leader does not resume the stored deployments.
  kMarathonDeploymentNotResumed,
  // The framework store. Writes to ZooKeeper are not fenced.
  kStoreUnfenced,
  // The journal is truncated at the end of a snapshot, not at its beginning.
  kStoreTruncatesSnapshot,
  // Containers. A restarted agent leaves orphaned containers running.
  kOrphanedContainersKept,
  // The launch steps are not undone after a failed launch.
  kFailedLaunchNotUndone,
  // A restarted agent does not let the launch steps release what they hold.
  kLaunchStepsNotRecovered,
  // Chronos. A task is sent before the intent to launch it is durable.
  kChronosLaunchBeforeDurable,
  // An update is acknowledged before its effect is durable.
  kChronosAckBeforeDurable,
  // Due times that passed during an outage are not recorded.
  kChronosSkipsSilently,
  // The log counts replies to an earlier ballot toward the current one.
  kOldBallotCounts,
  // The master drops a kill that arrives while the agent is disconnected.
  kPendingKillDropped,
  // The master lets a framework accept another framework's offer.
  kForeignOfferAccepted,
  // The agent reports an operation as finished before it is durable.
  kOperationBeforeDurable,
  // The master lets two tasks use one persistent volume that is not shared.
  kVolumeSharedByTasks,
  // The master keeps offering the resources of a draining agent.
  kDrainedAgentOffered,
  // The operator event stream omits updates that arrive during its snapshot.
  kTaskEventDropped,
  // An internal link is accepted without a valid proof of its secret.
  kLinkNotAuthenticated,
  // The HAProxy bridge keeps unhealthy instances in their backends.
  kHaproxyKeepsUnhealthy,
  // Marathon relaunches a resident instance away from its persistent volume.
  kMarathonLeavesVolume,
};

// Whether `bug` is planted in this process.
bool Mutated(Bug bug);

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_MUTATION_H_
