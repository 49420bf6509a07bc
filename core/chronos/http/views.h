// The bodies of the API's responses. Those of a whole table show the jobs that
// `caller` may read.

#ifndef QUORATE_CORE_CHRONOS_HTTP_VIEWS_H_
#define QUORATE_CORE_CHRONOS_HTTP_VIEWS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/writer.h"
#include "core/chronos/engine/job_table.h"
#include "core/security/rights/caller.h"

namespace quorate::chronos {

// Writes successCount, lastError and so on into an open JSON object.
void WriteCounters(const Job& job, json::JsonWriter& out);

std::string JobJson(const Job& job);
std::string JobsJson(const std::vector<const Job*>& jobs);
// The top-level fields of `job` that posting `posted` would change.
absl::StatusOr<std::string> JobChangeJson(const Job& job,
                                          const JobDefinition& posted);
// If `recent` is not 0, each job lists the outcomes of that many runs.
std::string SummaryJson(const JobTable& table, size_t recent,
                        const rights::Caller& caller = {});
// The first `limit` due times of a schedule that has just been posted.
std::string PreviewJson(const Schedule& schedule, int limit);
std::string NextRunsJson(const Job& job, int limit);
// The newest `limit` runs, newest first.
std::string RunsJson(const Job& job, size_t limit,
                     absl::string_view url_prefix);

// Durations of recent successful runs in seconds, and the stored attempts.
std::string JobStatisticsJson(const Job& job);
// All jobs by one figure of their histogram, slowest first. InvalidArgument for
// an unknown figure.
absl::StatusOr<std::string> RankingJson(const JobTable& table,
                                        absl::string_view figure,
                                        const rights::Caller& caller = {});

std::string GraphDot(const JobTable& table, const rights::Caller& caller = {});
std::string GraphCsv(const JobTable& table, const rights::Caller& caller = {});

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_HTTP_VIEWS_H_
