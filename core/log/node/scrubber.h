// Scrubber reads every record once in each LogOptions::scrub_interval, so that
// damage on disk is found while other replicas still have a copy to repair it
// from.

#ifndef QUORATE_CORE_LOG_NODE_SCRUBBER_H_
#define QUORATE_CORE_LOG_NODE_SCRUBBER_H_

#include <cstdint>
#include <functional>

#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/local_replica.h"
#include "io/clock.h"

namespace quorate::log {

class Scrubber {
 public:
  // `settle` runs after each range of records has been checked.
  Scrubber(const io::Clock& clock, const LogOptions& options,
           LocalReplica& replica, const Applier& applier,
           std::function<void()> settle);

  // Checks the next range of records, if a pass is due or under way.
  void OnTick();

 private:
  const io::Clock& clock_;
  const LogOptions& options_;
  LocalReplica& replica_;
  const Applier& applier_;
  const std::function<void()> settle_;

  bool scrubbing_ = false;  // A range is being read.
  uint64_t next_ = 0;       // The pass continues here; 0 between passes.
  io::Instant last_pass_;   // The time at which the latest pass ended.
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_SCRUBBER_H_
