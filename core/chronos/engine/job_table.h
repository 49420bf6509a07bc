// The leader's jobs and their mapping to the store:
//
//   framework_id       the ID that the master assigned
//   job/NAME           JobDefinition
//   state/NAME         JobState
//   run/NAME/NUMBER    Run
//   orphan/TASK_ID     the agent of a task that has no run and must be killed
//   former/NAME/TASK_ID  the Attempt of an orphan that has run under that name
//   restored           the store comes from a backup, and has had no leader

#ifndef QUORATE_CORE_CHRONOS_ENGINE_JOB_TABLE_H_
#define QUORATE_CORE_CHRONOS_ENGINE_JOB_TABLE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/chronos/engine/agenda.h"
#include "core/chronos/engine/job.h"
#include "core/coordination/store/store.h"

namespace quorate::chronos {

// Callers change a job in place and then call the matching Save method.
// TakeChanges serializes each saved record once, in its state at that time.
class JobTable {
 public:
  JobTable() = default;
  JobTable(const JobTable&) = delete;
  JobTable& operator=(const JobTable&) = delete;

  // Fills an empty table. DataLoss for a record that cannot be read, and
  // FailedPrecondition for a job whose time zone this host does not have.
  absl::Status Load(const store::State& state);
  store::Transaction TakeChanges();

  const std::map<std::string, Job>& jobs() const { return jobs_; }
  size_t bytes() const { return bytes_; }  // The sum of Job::bytes.
  // Null if there is no such job.
  Job* Find(const std::string& name);
  const Job* Find(const std::string& name) const;
  // The jobs that have `name` as a parent.
  const std::set<std::string>& ChildrenOf(const std::string& name) const;
  // How many links to a parent Define and Erase have added or removed.
  uint64_t link_changes() const { return link_changes_; }
  // Up to date with all Save calls so far.
  const Agenda& agenda();
  // `role_of` gets the name of a job without a role, whenever the job changes.
  using RoleOf = std::function<std::string(const std::string& name)>;
  void set_default_role(RoleOf role_of) { default_role_ = std::move(role_of); }

  // Creates the job or replaces its definition, which must compile.
  Job& Define(JobDefinition definition);
  // Removes the job with its runs. It must have no children.
  void Erase(Job& job);
  void SaveState(Job& job);
  void SaveRun(Job& job, const Run& run);
  // Moves a run in a final state to the history, of which `limit` runs remain.
  // Invalidates `run`.
  void Archive(Job& job, const Run& run, int limit);

  // Task ID to agent ID. These tasks belong to deleted jobs or lost runs.
  const std::map<std::string, std::string>& orphans() const { return orphans_; }
  // A job with this name has `attempt` as its Job::orphan, also if it is
  // created later.
  void AddOrphan(const std::string& name, const Attempt& attempt);
  // Records the TaskState of an orphan. Returns the job with its name, or null.
  const Job* SetOrphanState(const std::string& task_id,
                            const std::string& state);
  void RemoveOrphan(const std::string& task_id);

  // True once, if the table was loaded from a restored backup.
  bool TakeRestoredMark();

  // Empty before the first subscription.
  const std::string& framework_id() const { return framework_id_; }
  void set_framework_id(const std::string& id);

 private:
  struct FormerRun {
    std::string job;
    Attempt attempt;
  };

  absl::Status LoadJob(const store::State& state, const std::string& name,
                       const std::string& definition);
  absl::Status LoadFormerRuns(const store::State& state);
  void FindOrphanOf(const std::string& name);
  // Moves `job` in `children_` from its present parents to those of `next`.
  void Relink(const Job& job, const JobDefinition& next);
  void Measure(Job& job);

  std::map<std::string, Job> jobs_;
  size_t bytes_ = 0;
  std::map<std::string, std::set<std::string>> children_;
  uint64_t link_changes_ = 0;
  std::map<std::string, std::string> orphans_;
  // By task ID. Release 3.5 has stored none for its orphans.
  std::map<std::string, FormerRun> former_runs_;
  std::string framework_id_;
  bool restored_ = false;

  RoleOf default_role_;
  Agenda agenda_;
  std::set<std::string> unindexed_;

  store::Transaction changes_;
  std::set<std::string> unsaved_states_;
  std::set<std::pair<std::string, uint64_t>> unsaved_runs_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_JOB_TABLE_H_
