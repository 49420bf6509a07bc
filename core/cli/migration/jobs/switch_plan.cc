#include "core/cli/migration/jobs/switch_plan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "core/base/json/copy.h"
#include "core/base/text/text.h"
#include "core/chronos/job/job_reader.h"
#include "core/cli/migration/definitions.h"
#include "core/protocol/client/jobs.h"

namespace quorate::migration {
namespace {

using std::chrono::milliseconds;

// Servers store it, so it must never change.
constexpr char kMark[] = " [paused by mesos migrate jobs]";

enum class JobMode { kEnabled, kMarked, kDisabled };

const json::Value& FindJob(const JobsByName& jobs, const std::string& name) {
  static const auto* const kNone = new json::Value;
  const auto found = jobs.find(name);
  return found == jobs.end() ? *kNone : found->second;
}

client::Job Decoded(const json::Value& job) {
  return client::As<client::Job>(job);
}

json::Value InMode(const json::Value& job, JobMode mode) {
  std::string description =
      absl::StrReplaceAll(Decoded(job).description, {{kMark, ""}});
  if (mode == JobMode::kMarked) description += kMark;
  return With(With(job, "description", json::Value(std::move(description))),
              "disabled", json::Value(mode != JobMode::kEnabled));
}

// The next two due times, as the target would compute them. A job that it
// cannot read has none, and is refused in step 1.
std::vector<io::WallTime> DueTimesOf(const json::Value& job, io::WallTime now) {
  const auto definition = chronos::ReadJob(
      json::ToText(PortableJob(job)), {},
      std::chrono::floor<milliseconds>(now.time_since_epoch()).count());
  if (!definition.ok()) return {};
  const auto schedule = chronos::ScheduleOf(*definition).value();
  if (!schedule) return {};
  std::vector<io::WallTime> times;
  for (const chronos::Millis due : schedule->Preview(schedule->Begin(), 2)) {
    // The clock's type ends in 2262.
    times.push_back(
        now + std::min<milliseconds>(
                  milliseconds(due) -
                      std::chrono::floor<milliseconds>(now.time_since_epoch()),
                  std::chrono::years(100)));
  }
  return times;
}

absl::Time TimeIn(const std::string& text) {
  absl::Time time;
  return absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)
             ? time
             : absl::InfinitePast();
}

// The target would not know which parents have already succeeded.
bool WaitsForSomeParents(const client::Job& job, const JobsByName& jobs) {
  const std::vector<std::string>& parents = job.parents;
  const absl::Time ended =
      std::max(TimeIn(job.last_success), TimeIn(job.last_error));
  return parents.size() > 1 &&
         std::ranges::any_of(parents, [&](const std::string& parent) {
           return TimeIn(Decoded(FindJob(jobs, parent)).last_success) > ended;
         });
}

// Chronos 2, whose jobs have `async`, advances a schedule up to a minute before
// the run, and drops that run if the job is disabled meanwhile.
bool MayHaveHiddenRun(const json::Value& job,
                      const std::vector<io::WallTime>& due,
                      io::WallTime read_at, io::Duration margin) {
  if (!Decoded(job).of_chronos_2 || due.size() < 2) return false;
  const io::Duration ahead = (due[0] - read_at) - (due[1] - due[0]);
  return ahead > io::Duration::zero() &&
         ahead <= std::max<io::Duration>(margin, std::chrono::minutes(1));
}

// Sets `waits_for` and `deadline`.
void AwaitQuiet(const JobSnapshot& snapshot, const JobGraph& graph,
                const SwitchRules& rules, io::WallTime now, SwitchPlan& plan) {
  // The missing parent may be one that has been disabled in step 2.
  const bool resumes = std::ranges::any_of(graph, [&](const std::string& name) {
    return IsMarked(FindJob(snapshot.source, name));
  });
  for (const std::string& name : graph) {
    const auto wait = [&](absl::string_view reason) {
      plan.waits_for = absl::StrCat(text::Escaped(name), " ", reason);
    };
    if (!rules.force && snapshot.busy.contains(name)) {
      return wait("is running or queued");
    }
    const json::Value& job = FindJob(snapshot.source, name);
    if (!IsEnabled(job)) continue;
    if (IsEnabled(FindJob(snapshot.target, name))) {
      return wait(
          "is enabled on both sides; disable one, or check that --chronos "
          "names the new Chronos");
    }
    if (!rules.force && !resumes &&
        WaitsForSomeParents(Decoded(job), snapshot.source)) {
      return wait("waits for some of its parents");
    }
    const std::vector<io::WallTime> due = DueTimesOf(job, snapshot.time);
    if (due.empty()) continue;
    if (!rules.force &&
        MayHaveHiddenRun(job, due, snapshot.time, rules.margin)) {
      return wait("has a run pending, which --force would drop");
    }
    io::Duration margin = rules.margin;
    if (due.size() > 1) {
      margin = std::min<io::Duration>(margin, (due[1] - due[0]) / 2);
    }
    if (due[0] - now <= margin) return wait("is about to run");
    plan.deadline = std::min<io::WallTime>(plan.deadline, due[0] - margin / 2);
  }
}

std::vector<JobWrite> WritesFor(const JobSnapshot& snapshot,
                                const JobGraph& graph) {
  std::vector<JobWrite> stage, disable, enable, unmark;
  for (const std::string& name : graph) {
    const json::Value& source = FindJob(snapshot.source, name);
    const json::Value& target = FindJob(snapshot.target, name);
    const bool leaves = IsEnabled(source) || IsMarked(source);
    if (target.is_null() || IsEnabled(source)) {
      stage.push_back(
          {true, InMode(PortableJob(source),
                        leaves ? JobMode::kMarked : JobMode::kDisabled)});
    }
    if (IsEnabled(source)) {
      disable.push_back({false, InMode(source, JobMode::kMarked)});
    }
    if (leaves && !IsEnabled(target)) {
      enable.push_back({true, InMode(PortableJob(source), JobMode::kEnabled)});
    } else if (IsMarked(target)) {
      enable.push_back({true, InMode(target, JobMode::kEnabled)});
    }
    if (leaves) unmark.push_back({false, InMode(source, JobMode::kDisabled)});
  }
  stage.insert(stage.end(), disable.begin(), disable.end());
  stage.insert(stage.end(), enable.rbegin(), enable.rend());
  stage.insert(stage.end(), unmark.begin(), unmark.end());
  return stage;
}

// By the source's dependencies. Jobs in a cycle, which no Chronos accepts, and
// those that only the target has come last.
JobGraph SortParentsFirst(const std::set<std::string>& names,
                          const JobsByName& source) {
  std::map<std::string, std::vector<std::string>> children;
  std::map<std::string, size_t> missing;
  JobGraph sorted;
  for (const std::string& name : names) {
    const auto parents = Decoded(FindJob(source, name)).parents;
    for (const std::string& parent : parents) {
      children[parent].push_back(name);
    }
    missing[name] = source.contains(name) ? parents.size() : 1;
    if (missing[name] == 0) sorted.push_back(name);
  }
  for (size_t i = 0; i < sorted.size(); ++i) {
    for (const std::string& child : children[sorted[i]]) {
      if (--missing[child] == 0) sorted.push_back(child);
    }
  }
  for (const auto& [name, count] : missing) {
    if (count > 0) sorted.push_back(name);
  }
  return sorted;
}

}  // namespace

bool IsEnabled(const json::Value& job) {
  return job.is_object() && !Decoded(job).disabled;
}

bool IsMarked(const json::Value& job) {
  return absl::StrContains(Decoded(job).description, kMark);
}

std::set<std::string> BusyJobs(absl::string_view graph_csv) {
  std::set<std::string> busy;
  for (absl::string_view line :
       absl::StrSplit(graph_csv, absl::ByAnyChar("\r\n"))) {
    const std::vector<absl::string_view> fields = absl::StrSplit(line, ',');
    if (fields.size() == 4 && fields[0] == "node" && fields[3] != "idle") {
      busy.emplace(fields[1]);
    }
  }
  return busy;
}

std::vector<JobGraph> JobGraphsOf(const JobSnapshot& snapshot) {
  std::map<std::string, std::vector<std::string>> neighbours;
  for (const JobsByName* jobs : {&snapshot.source, &snapshot.target}) {
    for (const auto& [name, job] : *jobs) {
      neighbours.try_emplace(name);
      for (const std::string& parent : Decoded(job).parents) {
        if (!jobs->contains(parent)) continue;
        neighbours[name].push_back(parent);
        neighbours[parent].push_back(name);
      }
    }
  }
  std::vector<JobGraph> graphs;
  while (!neighbours.empty()) {
    std::set<std::string> names;
    std::vector<std::string> found = {neighbours.begin()->first};
    while (!found.empty()) {
      const auto entry = neighbours.extract(found.back());
      found.pop_back();
      if (entry.empty()) continue;
      names.insert(entry.key());
      found.insert(found.end(), entry.mapped().begin(), entry.mapped().end());
    }
    graphs.push_back(SortParentsFirst(names, snapshot.source));
  }
  return graphs;
}

SwitchPlan PlanSwitch(const JobSnapshot& snapshot, const JobGraph& graph,
                      const SwitchRules& rules, io::WallTime now) {
  SwitchPlan plan{.writes = WritesFor(snapshot, graph)};
  if (!plan.writes.empty()) AwaitQuiet(snapshot, graph, rules, now, plan);
  if (!plan.waits_for.empty()) plan.writes.clear();
  return plan;
}

}  // namespace quorate::migration
