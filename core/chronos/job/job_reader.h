// Reads and validates the JSON form of a job.

#ifndef QUORATE_CORE_CHRONOS_JOB_JOB_READER_H_
#define QUORATE_CORE_CHRONOS_JOB_JOB_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/chronos/job/job.pb.h"
#include "core/chronos/job/json_field.h"
#include "core/chronos/job/options.h"
#include "core/protocol/schedules/schedule.h"

namespace quorate::chronos {

inline constexpr size_t kMaxJobBytes = 1 << 20;
// Leaves room for the rest of a task ID, which has at most 255 bytes.
inline constexpr size_t kMaxNameBytes = 200;

// The counters that a job brings along from another Chronos.
struct PostedCounters {
  int64_t successes = 0;
  int64_t errors = 0;
  int64_t errors_since_last_success = 0;
  Millis last_success = 0;  // 0 for never.
  Millis last_error = 0;
};

// Applies `defaults`. A job with neither schedule nor parents runs once, `now`.
// Unknown fields and the counters are ignored. Whether
// the parents exist is not checked. InvalidArgument, with the field's path.
absl::StatusOr<JobDefinition> ReadJob(absl::string_view json,
                                      const JobDefaults& defaults, Millis now);

// Reads `document` as ReadJob does, and records what that takes from it.
absl::Status TraceJob(const json::Value& document, json::ReadTrace& trace);

// Reads the counters of a document that ReadJob has accepted. InvalidArgument,
// with the field's path.
absl::StatusOr<PostedCounters> ReadCounters(absl::string_view json);

// Absent for a dependent job. A stored definition fails only if this host does
// not have its time zone.
absl::StatusOr<std::optional<Schedule>> ScheduleOf(const JobDefinition& job);

// Parses an epsilon: a period of at least one second.
absl::StatusOr<Millis> ParseEpsilon(absl::string_view text);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_JOB_JOB_READER_H_
