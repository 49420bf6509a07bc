// What `mesos status` makes of the masters' list of problems.

#ifndef QUORATE_CORE_CLI_STATUS_PROBLEMS_H_
#define QUORATE_CORE_CLI_STATUS_PROBLEMS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/status/status_view.h"
#include "core/protocol/client/problems.h"
#include "io/clock.h"

namespace quorate::cli {

struct ProblemSummary {
  Health health = Health::kHealthy;
  Lines lines;
};

// A warning about an app or a job leaves the health as it is, and so does any
// problem of theirs without `apps_count`. Removes the details of `parts` that
// the result repeats.
ProblemSummary SummarizeProblems(
    const absl::StatusOr<client::Answer<client::ProblemList>>& list,
    io::WallTime now, bool apps_count, std::vector<Part>& parts);

// Adds a first part if `trial`, of the masters' list, says that the cluster is
// one. It omits the pauses of the projects and apps in `started`.
void AddTrial(const json::Value& trial, std::vector<Part>& parts,
              const std::set<std::string>& started = {});

// Names the apps of `crowded`, in Marathon's list. The health stays as it is.
void AddCrowdedApps(const std::vector<std::string>& crowded, Part& part);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_STATUS_PROBLEMS_H_
