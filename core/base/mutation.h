// Mutations: deliberate bugs that prove that the simulator's checkers detect
// them. A production program links a definition of Mutated that returns false;
// only a test that depends on //core/base:enable_mutation can enable one.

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
  // A configuration takes effect as soon as it is accepted.
  kConfigOnAccept,
  // Votes of members that are not in the configuration are counted.
  kForeignVotes,
  // A vote that arrives twice is counted twice.
  kDuplicateVotes,
  // The quorum size is taken from --quorum instead of the configuration.
  kQuorumOfFlag,
  // The agent accepts commands of every epoch.
  kEpochIgnored,
  // The leader answers a read without a quorum's confirmation.
  kReadWithoutQuorum,
  // An accepted entry becomes learned even if its hash differs.
  kLearnedWithoutHash,
  // Truncation does not keep the configuration.
  kTruncationForgetsConfig,
  // A replica votes before its startup handshake is complete.
  kHandshakeSkipped,
  // A NOT_READY reply counts as a vote.
  kNotReadyCounts,
  // A truncated position counts as an empty one.
  kTruncatedIsNone,
  // The leader writes in a new configuration without its members' promises.
  kNoPromiseAfterConfig,
  // A configuration is proposed whose members have not answered.
  kConfigUnprepared,
  // A restarted proposer uses its last ballot again.
  kBallotReused,
  // The errors of LevelDB's iterators are ignored.
  kIteratorStatusIgnored,
  // A failed sync is retried, and the retry's result is trusted.
  kSyncRetried,
  // The superblock has one copy.
  kSingleSuperblock,
  // A wiped disk is formatted with the old member's id.
  kWipedKeepsId,
  // A damaged record counts as an empty position.
  kDamagedIsNone,
  // Recovery skips a damaged record without checking that it cannot have been
  // chosen.
  kNackTestSkipped,
  // A candidate skips the pre-vote.
  kNoPreVote,
  // A follower ignores its leader's heartbeats.
  kHeartbeatsIgnored,
  // An append is acknowledged as soon as it is proposed.
  kAckBeforeChosen,
  // Of appends that share a position only the first can be read.
  kBatchReadInPart,
  // Truncation takes one position more than it was asked to.
  kTruncatesMore,
  // A replica that starts waits for all members, not for a majority.
  kStartAwaitsAll,
  // The log gives no explanation when it halts.
  kHaltUnexplained,
  // Only one of two replicas on copies of one disk is notified of the clone.
  kOneCopyNotified,
  // A quarantined replica reports a new incarnation after each start.
  kQuarantinedGetsNewIncarnation,
  // The exit of a process on a copy of the leader's disk is taken for the
  // leader's exit.
  kCopyIsLeader,
  // A follower asks no other member for entries that its leader cannot serve.
  kOnlyLeaderAsked,
  // A leader's epoch is the number of times that it has campaigned.
  kEpochCounted,
  // The registry. An operation's outcome is computed from the state at the time
  // of the request, not from the state that it is applied to.
  kRegistryStale,
  // The agent. An update is forwarded before it is durable.
  kUpdateBeforeDurable,
  // The agent treats a forwarded update as acknowledged.
  kForwardAcknowledges,
  // Finished status update streams are kept forever.
  kStreamsKept,
  // A restarted agent assumes that its executors are dead.
  kExecutorsForgotten,
  // An agent stays with the first leader that it has detected.
  kFirstLeaderForEver,
  // The master. Its commands carry the epoch after its own.
  kEpochAhead,
  // Resources in an outstanding offer are offered again.
  kOfferedIsAvailable,
  // Tasks are reported unreachable before the registry has committed that.
  kUnreachableUncommitted,
  // The master does not ask about a task that its agent does not list.
  kLaunchLossUnreported,
  // A framework that does not read is not cut off.
  kSlowReaderKept,
  // A subscription is confirmed before the registry has committed it.
  kSubscribedUncommitted,
  // A task that an agent still runs revives a framework that has ended.
  kEndedRecovered,
  // An agent that was marked gone may register again.
  kGoneReadmitted,
  // The master waits forever for an agent that does not answer.
  kSilentAgentKept,
  // A framework that has subscribed again is offered nothing.
  kReturnedUnserved,
  // The allocator. Frameworks are served in turn, regardless of their shares.
  kSharesIgnored,
  // A role may have more than its limit.
  kLimitExceeded,
  // The headroom for a role's unmet guarantees is offered to other roles.
  kHeadroomGranted,
  // The headroom for a role is withheld from that role too.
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

// Returns the mutation called `name`. Unlike a new enumerator, a new name does
// not recompile every user of this header.
//
//   if (Mutated(NamedBug("agent.sync_skipped"))) return;
consteval Bug NamedBug(const char* name) {
  unsigned hash = 2166136261;  // FNV-1a.
  for (; *name != '\0'; ++name) hash = (hash ^ *name) * 16777619;
  // The high bit keeps the value apart from the enumerators.
  return static_cast<Bug>((hash >> 2) | (1U << 30));
}

// Returns whether `bug` is enabled in this process.
bool Mutated(Bug bug);

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_MUTATION_H_
