// The resources and persistent volumes that are reserved for one instance of a
// resident app or pod. A reservation outlives its tasks: each launch on it
// makes an Instance with the same id and the next incarnation.
//
// The record is stored before one ACCEPT reserves, creates and launches.
// Marathon asks for no feedback on these operations. It compares each later
// offer with the record and sends what is missing, which both resizes a
// reservation and repairs a lost operation.

#ifndef QUORATE_CORE_MARATHON_STATE_RESERVATION_H_
#define QUORATE_CORE_MARATHON_STATE_RESERVATION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/marathon/state/instance.h"
#include "core/marathon/state/volume_copy.h"
#include "io/clock.h"

namespace quorate::marathon {

struct Reservation {
  // The numbers are stored.
  enum class Goal : uint8_t {
    kRun = 0,      // Counts toward the app's `instances`.
    kKeep = 1,     // The app was scaled down, or deleted; see `expires_at`.
    kRelease = 2,  // Its volumes are to be destroyed. This goal is final.
  };

  std::string id;  // The instance id, which also labels the resources.
  std::string spec_id;
  std::string role;
  // The ReservationShape of its latest launch.
  std::string shape;
  AgentPtr agent;
  io::WallTime created_at;
  Goal goal = Goal::kRun;
  int incarnation = 0;  // The number of launches.
  // The volumes are known to exist, and a task may have written to them.
  bool has_data = false;
  // The latest definition that it has served. Stored only while it is retained,
  // and null for one that an earlier leader has released.
  RunSpecPtr spec;

  // Null unless the reservation was adopted from another cluster.
  std::shared_ptr<const VolumeIds> volume_ids;
  // The reservation was not in use in that cluster, so its data may be stale,
  // and it is the last to run. A launch clears this.
  bool spare = false;

  // Set while its app is deleted: the time at which it will be released.
  std::optional<io::WallTime> expires_at;
  // What the agent has reserved may differ from `shape`.
  bool resized = false;
  // An operator has marked its agent as gone. The host may still return.
  bool agent_gone = false;

  // A move or a restore gives the data a new reservation. Only the current one
  // counts as its app's. The numbers are stored.
  enum class Copy : uint8_t { kCurrent = 0, kIncomplete = 1, kReplaced = 2 };
  Copy copy = Copy::kCurrent;
  std::string origin;  // The first reservation of its data, if that is another.
  std::string hold;    // Why no task may start on it now. Not stored.
  int index = 0;       // The Instance::index of all launches on it.
  // As in VolumeCopy. If set, the reservation stays beyond `expires_at`.
  bool has_later_writes = false;
  std::vector<VolumeCopy::Gap> gaps = {};  // As in VolumeCopy.

  const std::string& series() const { return origin.empty() ? id : origin; }
  bool retained() const { return expires_at.has_value(); }
  // True while its agent belongs to another cluster, and so has no id.
  bool away() const { return agent->id.empty(); }
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_RESERVATION_H_
