// LogNode has one periodic timer, the tick. Its parts derive their own periods
// from the tick with these functions.

#ifndef QUORATE_CORE_LOG_NODE_TICK_H_
#define QUORATE_CORE_LOG_NODE_TICK_H_

#include <algorithm>

#include "core/log/log_node.h"
#include "io/clock.h"

namespace quorate::log {

inline io::Duration TickInterval(const LogOptions& options) {
  return std::min(options.heartbeat_interval, options.retry_interval);
}

// Whether an action that repeats every `interval` and last ran at `latest`
// would be overdue at the next tick, and must therefore run in this one.
inline bool IsDueThisTick(const LogOptions& options, io::Instant now,
                          io::Instant latest, io::Duration interval) {
  return now + TickInterval(options) > latest + interval;
}

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_TICK_H_
