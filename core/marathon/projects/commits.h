// Deploys each commit of a source, and each pasted file, as a stored operation:
//
//   BUILD    The follower fetches and builds, and then submits the project. An
//            attempt that fails here has changed no service, and is repeated.
//   DEPLOY   The deployment runs, whatever becomes of the follower. Then ports
//            and jobs get their verdicts, and the log its last lines.
//
// An operation accepts one submission, in the transaction that stores its
// deployment, so no failover repeats a migration. Whatever ends an attempt
// early also changes the source's `request`, which shuts its follower's work
// out.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_COMMITS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_COMMITS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/operations/operations.h"
#include "core/marathon/projects/sources.h"

namespace quorate::marathon {

class ProjectJobs;
class Projects;

class Commits {
 public:
  using Source = records::Source;
  using Operation = records::Operation;

  static constexpr int kMaxAttempts = 9;

  // What a follower says about its work on a request.
  struct Report {
    int64_t request = 0;
    std::optional<Source::State> state;
    std::optional<std::string> commit;
    // The commit that it replaces. The report is stale if that has changed.
    std::optional<std::string> after;
    std::optional<std::string> log;
    int64_t skipped_lines = 0;
    std::optional<std::string> fetch_error;
    std::optional<std::string> known_hosts;
    std::optional<std::string> submodules;
    std::optional<std::string> head;  // The branch's, if that is news.
  };

  // All arguments outlive this object.
  Commits(Context& context, Sources& sources, StoredOperations& operations,
          const Projects& projects, const ProjectJobs& jobs);
  void Recover();
  // Marathon's store has just been restored from a backup. This follows
  // Recover.
  void OnRestored();

  // Stores `source`, and has its latest commit deployed as `wish` says.
  void Request(const std::string& id, Source source,
               const Source::Progress& wish = {});
  // The source exists. A report on an earlier attempt changes nothing.
  void OnReport(const std::string& id, const Report& report);
  // The change is a commit's own, or else it overrules the commits of each
  // project in which it defines, stops or removes a service.
  void OnRequest(const Submitted& submitted);
  // A user has changed the project, so no commit that was asked for before may
  // still be submitted. Neither needs a source.
  void Overrule(const std::string& id);
  // The same, also for a commit that the follower has yet to notice.
  void OverruleAllPushes(const std::string& id);
  // A user has deployed files, so a pasted file that is not deployed has no
  // further use. It needs no source.
  void OnFilesOfUser(const std::string& id);
  // No commit begins until the project has been started, or a user asks for
  // one.
  void SetPaused(const std::string& id, bool is_paused);
  // `mesos stop` has stopped the project, which no commit may start again.
  void OnStop(const std::string& id);
  void OnDeploymentEnded(const DeploymentPlan& plan);

  // These are null unless the project has such an operation.
  const Operation* Running(const std::string& id) const;
  const Operation* Building(const std::string& id) const;
  // A user has asked for the branch's head, which is not known yet.
  bool AwaitsHead(const std::string& id) const;
  // Whether a commit would be built without another push: one that a user has
  // asked for, one that waits for its turn, or one with attempts left.
  bool IsDue(const std::string& id) const;
  // The source exists. Empty while no commit is known.
  std::string NewestCommit(const std::string& id) const;
  // Whether a rollback still waits for the follower to look at the branch.
  bool IsOverruling(const Source& source) const;
  // Whether a newer commit should wait for the running deployment.
  bool IsBusy(const std::string& id) const;
  bool IsRolledBack(const std::string& id) const;
  static bool WillRetry(const Source& source);
  // The last line of a failed build's log says why it has failed.
  static absl::Status FailureIn(absl::string_view log);
  // Whether `report` begins a commit that was never reported as the head. Only
  // a follower of a release before 3.5 does that. Its process can outlive any
  // number of upgrades, and knows neither pauses nor rollbacks.
  static bool OmitsHead(const Source& source, const Report& report);
  // Whether a head that the backup does not know waits for a user's request.
  static bool WaitsAfterRestore(const Source& source);
  // The services that wait at their canaries.
  std::vector<std::string> HeldServices(const std::string& id) const;

 private:
  void OnSubmitted(const std::string& id, const std::string& deployment_id);
  void OnRollback(const std::string& id);
  void PlanAgain(const std::string& id);
  void Begin(const std::string& id, Source& source, const std::string& commit);
  // The commit that a pause has interrupted is then not repeated after it.
  void ForgetCutShort(const std::string& id);
  // Whether `mesos start` would still start a service.
  bool HasStoppedService(const std::string& id) const;
  void OnHead(Source& source, const std::string& head) const;
  void OnBuildEnded(const std::string& id, Source& source, bool has_succeeded);
  absl::StatusOr<bool> RunStep(Operation& operation);
  absl::StatusOr<bool> Confirm(const Operation& operation);
  void RecordVersion(Operation& operation, Source& source) const;
  void CancelRunning(const std::string& id, const std::string& reason);
  void RetryLater(const std::string& id, const Source& source);
  void Save(const std::string& id, Source& source);

  Context& context_;
  Sources& sources_;
  StoredOperations& operations_;
  const Projects& projects_;
  const ProjectJobs& jobs_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_COMMITS_H_
