// Limits on what the master accepts from outside. HTTP bodies and link frames
// are bounded earlier, in core/base/http and core/protocol/wire.

#ifndef QUORATE_CORE_MASTER_STATE_LIMITS_H_
#define QUORATE_CORE_MASTER_STATE_LIMITS_H_

#include <cstddef>

#include "io/clock.h"

namespace quorate::master {

inline constexpr io::Duration kHeartbeatInterval = std::chrono::seconds(15);

// A subscriber that has left this much unread is disconnected, and then
// subscribes again and reconciles. The limit is high because even a healthy
// subscriber may be sent the states of 500,000 tasks, or offers of 100,000
// agents, at once.
inline constexpr size_t kMaxSubscriberQueueBytes = 256 << 20;
// The limit on the queue of a subscriber that reads nothing between two
// heartbeats.
inline constexpr size_t kMaxIdleQueueBytes = 32 << 20;

inline constexpr size_t kMaxFrameworks = 20000;
// The number of ended frameworks whose ids cannot be reused. This is more than
// operators are shown.
inline constexpr size_t kMaxEndedFrameworks = 10000;
// The size of a FrameworkInfo or an AgentInfo. The registry, and each operation
// that changes one, holds it whole.
inline constexpr size_t kMaxInfoBytes = 1 << 20;
// The size of a TaskInfo, including its executor and their data. It must fit
// into one message to the agent together with the FrameworkInfo.
inline constexpr size_t kMaxTaskBytes = 8 << 20;
// The total size of the FrameworkInfos of all frameworks that have not ended.
// Every master keeps them in memory and in its log.
inline constexpr size_t kMaxFrameworkBytes = 64 << 20;
// The size of each string that is kept for a framework that has ended.
inline constexpr size_t kMaxEndedTextBytes = 255;
// The delay before a write that the registry did not accept is retried.
inline constexpr io::Duration kRegistryRetry = std::chrono::seconds(5);
inline constexpr size_t kMaxRolesPerFramework = 1000;
inline constexpr size_t kMaxCapabilitiesPerFramework = 100;
// Limits on the weights and quotas of roles. The registry holds them, and a
// change to many roles is one log entry.
inline constexpr size_t kMaxWeights = 10000;
inline constexpr double kMinWeight = 1e-6;
inline constexpr double kMaxWeight = 1e9;
inline constexpr size_t kMaxQuotas = 5000;
inline constexpr int kMaxQuotaResources = 16;
inline constexpr size_t kMaxQuotaResourceBytes = 64;
// The number of weight and quota changes that may wait for the registry.
inline constexpr size_t kMaxRoleChanges = 100;
// If any role has a quota, a new leader makes no offers until this share of its
// agents has reregistered, or this timeout has passed.
inline constexpr size_t kQuotaRecoveryPercent = 80;
inline constexpr io::Duration kQuotaRecoveryTimeout = std::chrono::minutes(10);
inline constexpr size_t kMaxAgents = 100000;
inline constexpr size_t kMaxResourcesPerAgent = 10000;
inline constexpr size_t kMaxAttributesPerAgent = 1000;
inline constexpr size_t kMaxUnregisteredLinks = 20000;
inline constexpr size_t kMaxUnreachableTasksPerFramework = 1000;
// The number of statuses per task that operators see. The newest are kept.
inline constexpr int kMaxStatusesPerTask = 100;
inline constexpr size_t kMaxStreamIdBytes = 128;
inline constexpr size_t kMaxIdBytes = 255;
// The exact size of the UUID of a status update.
inline constexpr size_t kUpdateUuidBytes = 16;

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_LIMITS_H_
