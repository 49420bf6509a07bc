// What `mesos events` and `mesos logs --previous` make of the history.

#ifndef QUORATE_CORE_CLI_WORKLOADS_EVENT_VIEWS_H_
#define QUORATE_CORE_CLI_WORKLOADS_EVENT_VIEWS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "core/protocol/client/events.h"

namespace quorate::cli {

// Accepts an age ("12h", "2d", "10mins"), a date with or without a time in
// `zone`, or RFC 3339. Otherwise InvalidArgument.
absl::StatusOr<absl::Time> ParseSince(const std::string& text, absl::Time now,
                                      absl::TimeZone zone);
// The same for another flag, such as "--until".
absl::StatusOr<absl::Time> ParseTimeFlag(const char* flag,
                                         const std::string& text,
                                         absl::Time now, absl::TimeZone zone);

// The name that the tasks of one launch share: "1a2b3c4d", "1a2b3c4d.2" for a
// later launch on the same volumes, or "DUE:ATTEMPT" for a job.
std::string ShortTaskName(const std::string& task_id);

std::vector<std::string> EventLines(
    const std::vector<client::PastEvent>& events, absl::TimeZone zone);

// Of the `ended` tasks of one app, pod or job, oldest first, those with the id
// or the short name `wanted`. If that is empty, those of the last launch.
std::vector<client::PastEvent> PreviousTasks(
    std::vector<client::PastEvent> ended, std::string wanted);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WORKLOADS_EVENT_VIEWS_H_
