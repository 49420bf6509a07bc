// Decides which of two histories goes on, when an operator's mistake has made
// two: a directory was copied, a snapshot restored, a master started with
// default flags, or a log forced twice. Paxos cannot, because each history has
// a majority by its own count.
//
// The history that people use goes on; usage.h records that. Length decides
// only where the records are equal or missing. A declared copy never goes on
// beside its original. A history that has stopped for missing changes gives way
// to a member that has them, unless users have changed it too.
//
// Both replicas apply Judge to their own claim and the other's latest Hello.
// Every field by which a replica gives way only grows while a process runs, and
// a replica that gives way stops growing. So however old the Hellos are, two
// replicas never give way to each other.

#ifndef QUORATE_CORE_LOG_PAXOS_RIVALRY_H_
#define QUORATE_CORE_LOG_PAXOS_RIVALRY_H_

#include <cstdint>

#include "core/log/paxos/types.h"

namespace quorate::log {

// The reason of the configuration with which a force or a restore begins.
inline constexpr char kForcedReason[] = "mesos-log force";

// What a process says about itself.
struct Claim {
  MemberStatus status = ACTIVE;
  uint32_t generation = 0;
  uint64_t incarnation = 0;
  uint64_t boot_nonce = 0;
  Standing standing;
  // Another log of its host decides. A process knows this only of itself.
  bool follows_host = false;
};
// `message` is a Hello.
Claim ClaimOf(const LogMessage& message);

enum class Relation {
  // The first two have the same cluster and generation.
  kCopy,  // The same member id, and no entry is known to differ.
  kFork,  // They have learned different entries.
  kOtherGeneration,
  kOtherCluster,
};

enum class Ruling {
  kGoOn,
  kHold,        // Keep the lead for a moment, but propose nothing.
  kWait,        // Do not vote while the rival's claim stands.
  kGiveWay,     // Take no part in the log again.
  kQuarantine,  // Follow the log, but never vote again.
};

// Returns what the replica that claims `mine` must do. Neither replica is
// replaying.
Ruling Judge(Relation relation, const Claim& mine, const Claim& rival);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_PAXOS_RIVALRY_H_
