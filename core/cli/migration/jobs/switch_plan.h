// Plans the switch of jobs from one Chronos to another; pure functions.
//
// Jobs switch one connected graph at a time, when none of them runs or is about
// to, in four steps:
//
//   1. Post each job to the target, disabled. A refusal here stops nothing.
//   2. Disable the jobs in the source, parents first.
//   3. Enable them in the target, children first, with the source's schedule.
//   4. Remove the marks from the source.
//
// A job is never enabled on both sides. Steps 1 and 2 append a mark to its
// description, which tells it from a job that its owner has disabled. All state
// is thus in the two servers, and a plan made after a crash, in either
// direction, completes the work.

#ifndef QUORATE_CORE_CLI_MIGRATION_JOBS_SWITCH_PLAN_H_
#define QUORATE_CORE_CLI_MIGRATION_JOBS_SWITCH_PLAN_H_

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/json/value.h"
#include "io/clock.h"

namespace quorate::migration {

using JobsByName = std::map<std::string, json::Value>;

// These are false for null, which stands for a job that does not exist.
bool IsEnabled(const json::Value& job);
// True if a switch of the job has begun and not ended.
bool IsMarked(const json::Value& job);

// The jobs that run or wait for an offer, by the text of GET /graph/csv.
std::set<std::string> BusyJobs(absl::string_view graph_csv);

struct JobSnapshot {
  io::WallTime time;  // Before the first read.
  JobsByName source;
  JobsByName target;
  std::set<std::string> busy;  // In the source; read after its jobs.
};

// The names of jobs that dependencies connect on either side, parents first.
using JobGraph = std::vector<std::string>;
std::vector<JobGraph> JobGraphsOf(const JobSnapshot& snapshot);

struct SwitchRules {
  // No job may be due within this time, or within half its period if that is
  // less. It must exceed the difference between the hosts' clocks.
  io::Duration margin = std::chrono::minutes(1);
  // Whether to switch although a job runs or waits for some of its parents.
  bool force = false;
};

struct JobWrite {
  bool to_target = false;
  json::Value job;
};

// A plan without a reason to wait and without writes means that all is done.
struct SwitchPlan {
  std::string waits_for;
  std::vector<JobWrite> writes;  // Each must succeed before the next.
  // A later write needs a new snapshot, because a run could overtake it.
  io::WallTime deadline = io::WallTime::max();
};

SwitchPlan PlanSwitch(const JobSnapshot& snapshot, const JobGraph& graph,
                      const SwitchRules& rules, io::WallTime now);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_JOBS_SWITCH_PLAN_H_
