// Whether a job fits its team's shares of what Chronos holds for all teams
// (core/base/budget/shares.h).

#ifndef QUORATE_CORE_CHRONOS_HTTP_SHARES_H_
#define QUORATE_CORE_CHRONOS_HTTP_SHARES_H_

#include <cstddef>

#include "absl/status/status.h"
#include "core/chronos/engine/job_table.h"
#include "core/security/rights/caller.h"

namespace quorate::chronos {

inline constexpr size_t kMaxBytesOfAllJobs = 256 << 20;
// Without each job's first unfinished run, which is always admitted.
inline constexpr size_t kMaxFurtherRuns = 10'000;

// ResourceExhausted if storing `job` exceeds a share of the number of jobs or
// of their memory.
absl::Status CheckShares(const rights::Caller& caller, const JobTable& table,
                         const JobDefinition& job);

// ResourceExhausted if a team's request to run `job` exceeds its share of
// kMaxFurtherRuns.
absl::Status CheckRunShare(const rights::Caller& caller, const JobTable& table,
                           const Job& job);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_HTTP_SHARES_H_
