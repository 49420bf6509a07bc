// What the master takes from outside, at most. Bodies and frames are bounded
// before they come here (core/http, core/wire).

#ifndef QUORATE_CORE_MASTER_STATE_LIMITS_H_
#define QUORATE_CORE_MASTER_STATE_LIMITS_H_

#include <cstddef>

#include "io/clock.h"

namespace quorate::master {

inline constexpr io::Duration kHeartbeatInterval = std::chrono::seconds(15);

// A subscriber that has left that much unread is disconnected: it subscribes
// again and reconciles. Whoever reads gets far more at once: the states of
// 500,000 tasks, or offers of 100,000 agents.
inline constexpr size_t kMaxSubscriberQueueBytes = 256 << 20;
// One that reads nothing from one heartbeat to the next may leave this much.
inline constexpr size_t kMaxIdleQueueBytes = 32 << 20;

inline constexpr size_t kMaxFrameworks = 20000;
// Whose ids nobody may use any more: of more than are shown to operators.
inline constexpr size_t kMaxEndedFrameworks = 10000;
// The registry and each of its changes hold such a description whole.
inline constexpr size_t kMaxInfoBytes = 1 << 20;
// A TaskInfo, with its executor and their data. It has to fit, with the
// framework's description, into one message to the agent.
inline constexpr size_t kMaxTaskBytes = 8 << 20;
// All frameworks that have not ended, together: every master keeps them in
// memory and in its log.
inline constexpr size_t kMaxFrameworkBytes = 64 << 20;
// Each text that is kept of a framework that has ended.
inline constexpr size_t kMaxEndedTextBytes = 255;
// What the registry could not take is tried again after that.
inline constexpr io::Duration kRegistryRetry = std::chrono::seconds(5);
inline constexpr size_t kMaxRolesPerFramework = 1000;
inline constexpr size_t kMaxCapabilitiesPerFramework = 100;
// Of roles. The registry holds them, and each change of many is one entry.
inline constexpr size_t kMaxWeights = 10000;
inline constexpr double kMinWeight = 1e-6;
inline constexpr double kMaxWeight = 1e9;
inline constexpr size_t kMaxQuotas = 5000;
inline constexpr int kMaxQuotaResources = 16;
inline constexpr size_t kMaxQuotaResourceBytes = 64;
// Changes of weights and quotas that wait for the registry.
inline constexpr size_t kMaxRoleChanges = 100;
// With quotas, a new leader waits for that many of its agents, or so long,
// before it makes offers.
inline constexpr size_t kQuotaRecoveryPercent = 80;
inline constexpr io::Duration kQuotaRecoveryTimeout = std::chrono::minutes(10);
inline constexpr size_t kMaxAgents = 100000;
inline constexpr size_t kMaxResourcesPerAgent = 10000;
inline constexpr size_t kMaxAttributesPerAgent = 1000;
inline constexpr size_t kMaxUnregisteredLinks = 20000;
inline constexpr size_t kMaxUnreachableTasksPerFramework = 1000;
// Of one task, as shown to operators; the newest are kept.
inline constexpr int kMaxStatusesPerTask = 100;
inline constexpr size_t kMaxStreamIdBytes = 128;
inline constexpr size_t kMaxIdBytes = 255;

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_LIMITS_H_
