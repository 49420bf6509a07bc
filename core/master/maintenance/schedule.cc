#include "core/master/maintenance/schedule.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/protocol/api/json.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::MachineID;
using mesos::v1::maintenance::Schedule;
using mesos::v1::maintenance::Window;
using Key = MachineIndex::Key;

constexpr size_t kMaxHostnameBytes = 255;

absl::Status Invalid(absl::string_view message) {
  return absl::InvalidArgumentError(message);
}

absl::Status Invalid(const MachineID& id, absl::string_view problem) {
  return Invalid(
      absl::StrCat("Machine '", api::MessageToJson(id), "' ", problem));
}

Key KeyOf(const MachineID& id) { return {id.hostname(), id.ip()}; }

// In the one spelling that agents' addresses have.
bool IsIpv4(absl::string_view ip) {
  const std::vector<absl::string_view> parts = absl::StrSplit(ip, '.');
  return parts.size() == 4 &&
         std::all_of(parts.begin(), parts.end(), [](absl::string_view part) {
           uint32_t byte = 0;
           return absl::SimpleAtoi(part, &byte) && byte <= 255 &&
                  absl::StrCat(byte) == part;
         });
}

// Puts host names in lower case and adds the machines to `seen`.
absl::Status Normalize(MachineIds& machines, std::set<Key>& seen) {
  if (machines.empty()) return Invalid("List of machines is empty");
  for (MachineID& id : machines) {
    id.DiscardUnknownFields();
    if (id.hostname().size() > kMaxHostnameBytes ||
        id.ip().size() > kMaxHostnameBytes) {
      return Invalid("A machine's 'hostname' or 'ip' is longer than 255 bytes");
    }
    if (id.hostname().empty() && id.ip().empty()) {
      return Invalid("A machine needs a 'hostname', an 'ip' or both");
    }
    if (id.has_hostname()) absl::AsciiStrToLower(id.mutable_hostname());
    if (!id.ip().empty() && !IsIpv4(id.ip())) {
      return Invalid(id, "has an 'ip' that is not an IPv4 address");
    }
    if (!seen.insert(KeyOf(id)).second) {
      return Invalid(id, "appears more than once");
    }
  }
  return absl::OkStatus();
}

// Requires that each machine is scheduled, and is down or not as `down` says.
absl::StatusOr<std::set<Key>> Select(const MaintenanceState& state,
                                     MachineIds& machines, bool down) {
  std::set<Key> keys;
  RETURN_IF_ERROR(Normalize(machines, keys));
  const MachineIndex index(state);
  for (const MachineID& id : machines) {
    const auto known = index.machines().find(KeyOf(id));
    if (known == index.machines().end()) {
      return Invalid(id, "is not part of a maintenance schedule");
    }
    if (known->second.is_down == down) continue;
    return Invalid(
        id, down ? "is not in DOWN mode and cannot be brought up; to cancel "
                   "its maintenance, post a schedule without it"
                 : "is not in DRAINING mode and cannot be brought down");
  }
  return keys;
}

void Erase(MachineIds& machines, const std::set<Key>& keys) {
  machines.erase(std::remove_if(machines.begin(), machines.end(),
                                [&keys](const MachineID& id) {
                                  return keys.count(KeyOf(id)) > 0;
                                }),
                 machines.end());
}

}  // namespace

absl::StatusOr<MaintenanceState> WithSchedule(const MaintenanceState& state,
                                              Schedule schedule) {
  schedule.DiscardUnknownFields();
  if (schedule.ByteSizeLong() > kMaxScheduleBytes) {
    return Invalid(absl::StrCat("The schedule is larger than ",
                                kMaxScheduleBytes >> 20,
                                " MiB; schedule fewer machines at a time"));
  }
  std::set<Key> seen;
  for (Window& window : *schedule.mutable_windows()) {
    RETURN_IF_ERROR(Normalize(*window.mutable_machine_ids(), seen));
    if (window.unavailability().duration().nanoseconds() < 0) {
      return Invalid("'unavailability.duration' must not be negative");
    }
  }
  for (const MachineID& id : state.down()) {
    if (seen.count(KeyOf(id)) > 0) continue;
    return Invalid(id,
                   "is down and cannot be removed from the schedule; bring it "
                   "up with /machine/up");
  }
  MaintenanceState after = state;
  *after.mutable_schedule() = std::move(schedule);
  return after;
}

absl::StatusOr<MaintenanceState> WithMachinesDown(const MaintenanceState& state,
                                                  MachineIds machines) {
  ASSIGN_OR_RETURN(const auto keys, Select(state, machines, /*down=*/false));
  MaintenanceState after = state;
  after.mutable_down()->MergeFrom(machines);
  return after;
}

absl::StatusOr<MaintenanceState> WithMachinesUp(const MaintenanceState& state,
                                                MachineIds machines) {
  ASSIGN_OR_RETURN(const auto keys, Select(state, machines, /*down=*/true));
  MaintenanceState after;
  *after.mutable_down() = state.down();
  Erase(*after.mutable_down(), keys);
  for (Window window : state.schedule().windows()) {
    Erase(*window.mutable_machine_ids(), keys);
    if (window.machine_ids().empty()) continue;
    *after.mutable_schedule()->add_windows() = std::move(window);
  }
  return after;
}

MachineIndex::MachineIndex(const MaintenanceState& state) {
  for (const Window& window : state.schedule().windows()) {
    for (const MachineID& id : window.machine_ids()) {
      machines_[KeyOf(id)] = {id, window.unavailability()};
    }
  }
  for (const MachineID& id : state.down()) {
    machines_.at(KeyOf(id)).is_down = true;
  }
}

const MachineIndex::Machine* MachineIndex::Find(const std::string& hostname,
                                                const std::string& ip) const {
  if (machines_.empty()) return nullptr;
  const std::string host = absl::AsciiStrToLower(hostname);
  const Machine* found = nullptr;
  for (const Key& key : {Key(host, ip), Key(host, ""), Key("", ip)}) {
    const auto known = machines_.find(key);
    if (known == machines_.end()) continue;
    if (known->second.is_down) return &known->second;
    if (found == nullptr) found = &known->second;
  }
  return found;
}

}  // namespace quorate::master
