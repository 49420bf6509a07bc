// The rules of the maintenance schedule. Pure.
//
// A machine is UP until it enters the schedule, DRAINING while it is in the
// schedule, and DOWN from START_MAINTENANCE to STOP_MAINTENANCE, which also
// takes it out of the schedule.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_SCHEDULE_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_SCHEDULE_H_

#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/coordination/registry/registry.pb.h"

namespace quorate::master {

using MachineIds = google::protobuf::RepeatedPtrField<mesos::v1::MachineID>;
using MaintenanceState = registry::Registry::Maintenance;

// The registry stores the whole schedule with each change.
inline constexpr size_t kMaxScheduleBytes = 3 << 20;

// Each returns the state after the call, or InvalidArgument.
absl::StatusOr<MaintenanceState> WithSchedule(
    const MaintenanceState& state, mesos::v1::maintenance::Schedule schedule);
absl::StatusOr<MaintenanceState> WithMachinesDown(const MaintenanceState& state,
                                                  MachineIds machines);
absl::StatusOr<MaintenanceState> WithMachinesUp(const MaintenanceState& state,
                                                MachineIds machines);

// The machines of a schedule, for looking up agents.
class MachineIndex {
 public:
  // Host name in lower case, and IP address. One of them may be empty.
  using Key = std::pair<std::string, std::string>;
  struct Machine {
    mesos::v1::MachineID id;
    mesos::v1::Unavailability unavailability;
    bool is_down = false;
  };

  MachineIndex() = default;
  explicit MachineIndex(const MaintenanceState& state);

  // The machine of an agent: every field of its id equals the agent's. Of
  // several, one that is down, or else the most specific. Null if none.
  const Machine* Find(const std::string& hostname, const std::string& ip) const;

  const std::map<Key, Machine>& machines() const { return machines_; }

 private:
  std::map<Key, Machine> machines_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_SCHEDULE_H_
