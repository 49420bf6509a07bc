// All faults of the simulated world. A fault is counted when it takes effect,
// not when it is requested: a partition when it delays a segment, a torn write
// when a power loss tears one. A counter of zero means that the run did not
// have the fault.

#ifndef QUORATE_SIM_WORLD_FAULTS_H_
#define QUORATE_SIM_WORLD_FAULTS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace quorate::sim {

enum class Fault {
  // Network.
  kSegmentStalled,      // by a cut link or by loss, until it was repeated
  kConnectionReset,     // while both ends were healthy
  kConnectionHalfOpen,  // one end is gone, the other does not know
  kConnectionBroken,    // stalled for longer than TCP tolerates
  kFirstBytesLost,      // of a new connection, with the connection
  kLatencySpike,
  kSlowLink,     // a segment waited for the link's bandwidth
  kLateLink,     // a segment took longer than over other links
  kClog,         // a segment waited for a link that carries nothing for a while
  kOneWayCut,    // a segment was stalled by a cut of one direction only
  kLinkFlapped,  // a cut that was too short to break a connection
  kAddressReused,  // by another program than a client meant
  // Clocks.
  kClockOffset,  // a program read a wrong wall clock
  kClockJump,
  kClockDrift,
  kClockFrozen,     // a program read a stopped wall clock
  kAllClocksWrong,  // several hosts were off by the same amount
  kSuspend,         // a host slept, and its monotonic clock stood still
  // Processes.
  kKill,
  kPause,     // something waited for the process to be resumed
  kZombie,    // a process that was paused for long runs again
  kSlowLoop,  // a callback ran later than it was due
  kDiesAtDiskCall,
  kSecondProcess,  // on a directory that is in use
  kOtherFlags,     // a restart with other flags
  kUpgrade,        // a restart with another protocol version
  kPowerLoss,
  kRackPowerLoss,  // several hosts at one instant
  // Disks.
  kUnsyncedWriteLost,
  kUnsyncedWriteTorn,
  kUnsyncedWriteReordered,  // a later one was kept
  kNameLost,                // a change of a directory
  kWriteLost,               // though its sync succeeded
  kWriteMisdirected,
  kBitFlipped,
  kSectorZeroed,
  kSectorStale,
  kReadFailed,
  kWriteFailed,
  kSyncFailed,
  kDiskFull,
  kAllDisksFull,  // on several hosts at the same time
  kDiskStall,
  kDiskWiped,
  kDiskRolledBack,  // of a replica of the log
  kDiskCloned,
  kAgentDiskRolledBack,
  kAgentDiskCloned,
  // ZooKeeper.
  kSessionExpired,
  kSessionMoved,     // to another server
  kReplyLost,        // of an operation that was carried out
  kWatchLate,        // delivered after the next connection
  kStaleRead,        // from a server that lags
  kEnsembleHalted,   // no majority of servers
  kEphemeralLinger,  // a node outlived its process
  kAccessDenied,
  kEnsembleRolledBack,
  kSequenceOverflow,  // the number of a new node is negative
  // Agents and containers.
  kContainerKilled,  // out of memory, or by an external signal
  kExitStatusLost,   // how a container ended is not known
  kContainerStuck,   // signals have no effect for a while
  kContainerRemoveBusy,
  kForkFailed,
  kPidReused,
  kExecutorSlow,
  kExecutorRepeats,
  kExecutorGarbage,
  kHostRebooted,
  // Operators.
  kWrongQuorum,
  kExtraMaster,
  kReplacedReturns,
  kWrongPath,  // two clusters meet
  kDeadHostAdded,
  kMembersChanged,  // of a log that is in use
  kForced,          // a new generation of a log
  // Frameworks.
  kFrameworkReconnects,
  kSubscribedTwice,
  kStaleOfferAccepted,
  kUnknownAcknowledged,
  kSlowConsumer,
  kCallFlood,
  kTaskIdReused,
  kCount,
};

constexpr size_t kFaults = static_cast<size_t>(Fault::kCount);

// Returns a name such as "power-loss". Names never change, because replay
// commands contain them.
const char* NameOf(Fault fault);

class FaultCounts {
 public:
  void Add(Fault fault, uint64_t times = 1) {
    counts_[static_cast<size_t>(fault)] += times;
  }
  void Add(const FaultCounts& other);
  uint64_t of(Fault fault) const { return counts_[static_cast<size_t>(fault)]; }
  uint64_t total() const;
  // Lists the faults that took effect: "kill 3, power-loss 1".
  std::string ToString() const;

 private:
  std::array<uint64_t, kFaults> counts_{};
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_FAULTS_H_
