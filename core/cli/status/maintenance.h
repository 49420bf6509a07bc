// `mesos maintain`: edits the masters' maintenance schedule, which can only be
// replaced as a whole. All values are in the JSON of the masters' endpoints,
// and have passed client::Decode.

#ifndef QUORATE_CORE_CLI_STATUS_MAINTENANCE_H_
#define QUORATE_CORE_CLI_STATUS_MAINTENANCE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "io/clock.h"

namespace quorate::cli {

// The id of the machine that `word` names: as the schedule has it, or else the
// host name of an agent in `agents` (/slaves) with that name, id or address.
// NotFound otherwise, so that a typing error schedules nothing.
absl::StatusOr<json::Value> FindMachine(const std::string& word,
                                        const json::Value& schedule,
                                        const json::Value& agents);

// True if frameworks use resources of an agent on `machine`, or a new leader
// cannot tell yet.
bool IsInUse(const json::Value& machine, const json::Value& agents);

// Returns `schedule` without `machines`.
json::Value Unscheduled(const json::Value& schedule,
                        const json::Value::Array& machines);

// Returns `schedule` with `machines` moved to a window of their own.
json::Value Scheduled(const json::Value& schedule,
                      const json::Value::Array& machines, io::WallTime start,
                      std::optional<io::Duration> duration);

// `status` is the answer to /maintenance/status.
std::vector<std::string> ScheduleLines(const json::Value& schedule,
                                       const json::Value& status);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_STATUS_MAINTENANCE_H_
