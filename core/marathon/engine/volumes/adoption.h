// Checks a reservation that another Marathon has made, and makes its record.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_ADOPTION_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_ADOPTION_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/marathon/state/state.h"
#include "core/resources/resources.h"
#include "io/clock.h"

namespace quorate::marathon {

struct Adoption {
  std::string instance_id;  // "shop_db.instance-<uuid>"
  std::string hostname;
  std::string agent_id;  // Empty if the agent is not yet in this cluster.
  bool spare = false;    // See Reservation.
  Resources resources;   // All that is reserved for the instance.
};

// The record to store: a new one with the goal kKeep, or the one in `state`
// with what `adoption` adds to it. Errors are those of Engine::Adopt.
absl::StatusOr<Reservation> RecordFor(const Adoption& adoption,
                                      const State& state, io::WallTime now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_ADOPTION_H_
