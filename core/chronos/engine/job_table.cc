#include "core/chronos/engine/job_table.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/chronos/job/older_records.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

constexpr char kFrameworkIdKey[] = "framework_id";
constexpr char kJobPrefix[] = "job/";
constexpr char kStatePrefix[] = "state/";
constexpr char kOrphanPrefix[] = "orphan/";
constexpr char kFormerPrefix[] = "former/";

std::string RunPrefix(const std::string& name) {
  return absl::StrCat("run/", name, "/");
}

std::string RunKey(const std::string& name, uint64_t number) {
  return absl::StrCat(RunPrefix(name), number);
}

std::string FormerRunKey(const std::string& name, const std::string& task_id) {
  return absl::StrCat(kFormerPrefix, name, "/", task_id);
}

absl::Status Unreadable(absl::string_view key) {
  return absl::DataLossError(
      absl::StrCat("the stored record ", Quoted(key),
                   " is missing or unreadable; restore a backup"));
}

}  // namespace

absl::Status JobTable::Load(const store::State& state) {
  if (const auto id = state.find(kFrameworkIdKey); id != state.end()) {
    framework_id_ = id->second;
  }
  restored_ = state.contains(store::kRestoredKey);
  for (const auto& [key, value] : store::WithPrefix(state, kOrphanPrefix)) {
    orphans_.emplace(absl::StripPrefix(key, kOrphanPrefix), value);
  }
  for (const auto& [key, value] : store::WithPrefix(state, kJobPrefix)) {
    RETURN_IF_ERROR(
        LoadJob(state, std::string(absl::StripPrefix(key, kJobPrefix)), value));
  }
  for (const auto& [parent, children] : children_) {
    if (!jobs_.contains(parent)) return Unreadable(kJobPrefix + parent);
  }
  return LoadFormerRuns(state);
}

absl::Status JobTable::LoadFormerRuns(const store::State& state) {
  for (const auto& [key, value] : store::WithPrefix(state, kFormerPrefix)) {
    Attempt attempt;
    if (!attempt.ParseFromString(value)) return Unreadable(key);
    // A leader of 3.5 removes only the orphan's own record.
    if (!orphans_.contains(attempt.task_id())) {
      changes_.Delete(key);
      continue;
    }
    const absl::string_view rest = absl::StripPrefix(key, kFormerPrefix);
    const std::string name(rest.substr(0, rest.find('/')));
    former_runs_[attempt.task_id()] = {name, attempt};
    FindOrphanOf(name);
  }
  return absl::OkStatus();
}

absl::Status JobTable::LoadJob(const store::State& state,
                               const std::string& name,
                               const std::string& definition) {
  Job& job = jobs_[name];
  if (!job.definition.ParseFromString(definition) || job.name() != name) {
    return Unreadable(kJobPrefix + name);
  }
  ConvertOlderJob(job.definition);
  const auto stored = state.find(kStatePrefix + name);
  if (stored == state.end() || !job.state.ParseFromString(stored->second)) {
    return Unreadable(kStatePrefix + name);
  }
  for (const auto& [key, value] : store::WithPrefix(state, RunPrefix(name))) {
    Run run;
    if (!run.ParseFromString(value) ||
        (run.state() == Run::RUNNING && run.attempts().empty())) {
      return Unreadable(key);
    }
    auto& runs = IsFinal(run.state()) ? job.history : job.open_runs;
    runs[run.number()].Swap(&run);
  }
  if (const absl::Status compiled = job.Compile(); !compiled.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot load the stored job ", name, ": ", compiled.message(),
        "; install the same tzdata on all Chronos hosts"));
  }
  for (const std::string& parent : job.definition.parents()) {
    children_[parent].insert(name);
  }
  Measure(job);
  unindexed_.insert(name);
  return absl::OkStatus();
}

store::Transaction JobTable::TakeChanges() {
  for (const std::string& name : std::exchange(unsaved_states_, {})) {
    changes_.Put(kStatePrefix + name, jobs_.at(name).state.SerializeAsString());
  }
  for (const auto& [name, number] : std::exchange(unsaved_runs_, {})) {
    changes_.Put(RunKey(name, number),
                 jobs_.at(name).open_runs.at(number).SerializeAsString());
  }
  return std::exchange(changes_, {});
}

Job* JobTable::Find(const std::string& name) {
  const auto found = jobs_.find(name);
  return found == jobs_.end() ? nullptr : &found->second;
}

const Job* JobTable::Find(const std::string& name) const {
  const auto found = jobs_.find(name);
  return found == jobs_.end() ? nullptr : &found->second;
}

const std::set<std::string>& JobTable::ChildrenOf(
    const std::string& name) const {
  static const auto* const kNone = new std::set<std::string>;
  const auto found = children_.find(name);
  return found == children_.end() ? *kNone : found->second;
}

const Agenda& JobTable::agenda() {
  for (const std::string& name : std::exchange(unindexed_, {})) {
    Job& job = jobs_.at(name);
    job.role = job.definition.role();
    if (job.role.empty() && default_role_) job.role = default_role_(name);
    agenda_.Update(job);
  }
  return agenda_;
}

Job& JobTable::Define(JobDefinition definition) {
  Job& job = jobs_[definition.name()];
  Relink(job, definition);
  job.definition = std::move(definition);
  const absl::Status compiled = job.Compile();
  CHECK(compiled.ok()) << compiled;
  Measure(job);
  changes_.Put(kJobPrefix + job.name(), job.definition.SerializeAsString());
  SaveState(job);
  FindOrphanOf(job.name());
  return job;
}

void JobTable::Measure(Job& job) {
  bytes_ -= job.bytes;
  job.bytes = SizeOf(job.definition, job.constraints);
  bytes_ += job.bytes;
}

// The lists are sorted, so a change of one parent leaves both ends equal.
void JobTable::Relink(const Job& job, const JobDefinition& next) {
  const auto& before = job.definition.parents();
  const auto& after = next.parents();
  auto [gone, added] =
      std::mismatch(before.begin(), before.end(), after.begin(), after.end());
  const auto [gone_end, added_end] =
      std::mismatch(before.rbegin(), std::make_reverse_iterator(gone),
                    after.rbegin(), std::make_reverse_iterator(added));
  for (; gone != gone_end.base(); ++gone, ++link_changes_) {
    std::set<std::string>& siblings = children_.at(*gone);
    siblings.erase(job.name());
    if (siblings.empty()) children_.erase(*gone);
  }
  for (; added != added_end.base(); ++added, ++link_changes_)
    children_[*added].insert(next.name());
}

void JobTable::Erase(Job& job) {
  const std::string name = job.name();
  CHECK(!children_.contains(name)) << name;
  bytes_ -= job.bytes;
  Relink(job, JobDefinition());
  for (const auto* runs : {&job.open_runs, &job.history}) {
    for (const auto& [number, run] : *runs) {
      unsaved_runs_.erase({name, number});
      changes_.Delete(RunKey(name, number));
    }
  }
  changes_.Delete(kJobPrefix + name);
  changes_.Delete(kStatePrefix + name);
  unsaved_states_.erase(name);
  unindexed_.erase(name);
  agenda_.Remove(name);
  jobs_.erase(name);
}

void JobTable::SaveState(Job& job) {
  unsaved_states_.insert(job.name());
  unindexed_.insert(job.name());
}

void JobTable::SaveRun(Job& job, const Run& run) {
  unsaved_runs_.emplace(job.name(), run.number());
  unindexed_.insert(job.name());
}

void JobTable::Archive(Job& job, const Run& run, int limit) {
  CHECK(IsFinal(run.state()));
  const uint64_t number = run.number();
  unsaved_runs_.erase({job.name(), number});
  unindexed_.insert(job.name());
  changes_.Put(RunKey(job.name(), number), run.SerializeAsString());
  auto node = job.open_runs.extract(number);
  // Evicting first keeps the outcome of a long run, although the runs that were
  // skipped while it ran have higher numbers.
  while (!job.history.empty() && job.history.size() >= limit) {
    changes_.Delete(RunKey(job.name(), job.history.begin()->first));
    job.history.erase(job.history.begin());
  }
  job.history.insert(std::move(node));
}

void JobTable::FindOrphanOf(const std::string& name) {
  Job* job = Find(name);
  if (job == nullptr) return;
  job->orphan.reset();
  for (const auto& [task_id, former] : former_runs_) {
    if (former.job == name && (!job->orphan || IsOnSilentHost(former.attempt)))
      job->orphan = former.attempt;
  }
  unindexed_.insert(name);
}

void JobTable::AddOrphan(const std::string& name, const Attempt& attempt) {
  const std::string& task_id = attempt.task_id();
  orphans_[task_id] = attempt.agent_id();
  changes_.Put(kOrphanPrefix + task_id, attempt.agent_id());
  former_runs_[task_id] = {name, attempt};
  changes_.Put(FormerRunKey(name, task_id), attempt.SerializeAsString());
  FindOrphanOf(name);
}

const Job* JobTable::SetOrphanState(const std::string& task_id,
                                    const std::string& state) {
  const auto found = former_runs_.find(task_id);
  if (found == former_runs_.end()) return nullptr;
  auto& [name, attempt] = found->second;
  if (attempt.state() != state) {
    attempt.set_state(state);
    changes_.Put(FormerRunKey(name, task_id), attempt.SerializeAsString());
    FindOrphanOf(name);
  }
  return Find(name);
}

void JobTable::RemoveOrphan(const std::string& task_id) {
  if (orphans_.erase(task_id) > 0) changes_.Delete(kOrphanPrefix + task_id);
  if (const auto former = former_runs_.extract(task_id)) {
    changes_.Delete(FormerRunKey(former.mapped().job, task_id));
    FindOrphanOf(former.mapped().job);
  }
}

bool JobTable::TakeRestoredMark() {
  if (!std::exchange(restored_, false)) return false;
  changes_.Delete(std::string(store::kRestoredKey));
  return true;
}

void JobTable::set_framework_id(const std::string& id) {
  framework_id_ = id;
  changes_.Put(kFrameworkIdKey, id);
}

}  // namespace quorate::chronos
