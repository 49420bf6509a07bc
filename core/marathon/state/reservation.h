// The resources and persistent volumes that are reserved for one instance of a
// resident app or pod. A reservation outlives its tasks: each launch on it
// makes an Instance with the same id and the next incarnation.

#ifndef QUORATE_CORE_MARATHON_STATE_RESERVATION_H_
#define QUORATE_CORE_MARATHON_STATE_RESERVATION_H_

#include <cstdint>
#include <memory>
#include <string>

#include "core/marathon/state/instance.h"
#include "io/clock.h"

namespace quorate::marathon {

struct Reservation {
  // The numbers are stored.
  enum class Goal : uint8_t {
    kRun = 0,      // It is one of the app's `instances`.
    kKeep = 1,     // The app was scaled down; scaling up uses it again.
    kRelease = 2,  // Its volumes are to be destroyed. This goal is final.
  };

  std::string id;  // The instance id, which also labels the resources.
  std::string spec_id;
  std::string role;
  // See ReservationShape. It is stored for earlier releases, and never
  // compared.
  std::string shape;
  AgentPtr agent;
  io::WallTime created_at;
  Goal goal = Goal::kRun;
  int incarnation = 0;  // The number of launches.
  // The volumes are known to exist, and a task may have written to them.
  bool has_data = false;
  // The latest definition that it has served. Not stored, and null for one that
  // an earlier leader has released.
  RunSpecPtr spec;

  // Null unless the reservation was adopted from another cluster.
  std::shared_ptr<const VolumeIds> volume_ids;
  // It was not in use in that cluster, so its data may be stale, and it is the
  // last to run. A launch clears this.
  bool spare = false;

  // True while its agent belongs to another cluster, and so has no id.
  bool away() const { return agent->id.empty(); }
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_RESERVATION_H_
