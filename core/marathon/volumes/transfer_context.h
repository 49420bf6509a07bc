// The parts of the engine that transfers use.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_TRANSFER_CONTEXT_H_
#define QUORATE_CORE_MARATHON_VOLUMES_TRANSFER_CONTEXT_H_

#include <chrono>
#include <cstdint>

#include "core/marathon/engine/context/context.h"
#include "io/random.h"

namespace quorate::scheduler {
class CallQueue;
class Killer;
}  // namespace quorate::scheduler

namespace quorate::marathon {

class Inquiries;
class NamedVolumes;
class OfferDemand;
class Reservations;
class Tracker;

inline int64_t EpochSeconds(io::WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch())
      .count();
}

struct TransferContext {
  io::Instant Now() const { return engine.clock.Now(); }
  int64_t WallSeconds() const { return EpochSeconds(engine.clock.WallNow()); }

  Context& engine;
  scheduler::CallQueue& calls;
  Inquiries& inquiries;
  scheduler::Killer& killer;
  OfferDemand& demand;
  Tracker& tracker;
  Reservations& reservations;
  NamedVolumes& named;
  io::Random& keys;  // Unlike engine.random, it cannot be predicted from ids.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_TRANSFER_CONTEXT_H_
