// Records the history: the revisions of all apps and pods, and the versions of
// Compose projects. It feeds the pure transitions of records/changes.h and
// records/versions.h, and stores their results.
//
// A project is settled whenever its deployments have all ended, whichever
// routes asked for them. Its record begins when one of its services should run,
// and ends with the last service.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_PROJECTS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_PROJECTS_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/projects/outcomes.h"
#include "core/marathon/projects/records/project.h"
#include "core/marathon/volumes/file_store.h"

namespace quorate::marathon {

// The running deployments that change a service of `project`.
std::set<std::string> DeploymentsOf(const State& state,
                                    const std::string& project);

// The definition of a revision of `id`, or null if it is no longer kept.
RunSpecPtr DefinitionOf(const State& state, const Project& project,
                        const std::string& id, RevisionId revision);

class Projects {
 public:
  // Both arguments outlive this object.
  Projects(Context& context, FileStore& files);

  // DataLoss if a record cannot be decoded.
  absl::Status Load(const store::State& stored);
  // The records may be converted between Load and Recover, which stores them.
  std::map<std::string, Project>& loaded() { return projects_; }
  void Recover();

  // Empty for an id without a record.
  const Project& Get(const std::string& id) const;

  // See EngineListener. OnRequest gets the submitted changes with a requester.
  void OnChange(const Change& change);
  void OnRequest(const Change& change);

  // A change does not carry the files that it was made from, so they come here
  // in the turn of its submission. `origins` are those of the sent services.
  void ProposeFiles(const std::string& id, VersionFiles source,
                    const ServiceOrigins& origins);
  // The same for files that define the services as they are. It does nothing
  // while one of them is being deployed.
  void ReplaceFiles(const std::string& id, VersionFiles source,
                    const ServiceOrigins& origins);

  // Makes the stop of these services of `id` last, in the turn of its
  // submission. With `is_separate`, a start of the whole project skips them.
  void KeepStopped(const std::string& id, const std::set<std::string>& services,
                   bool is_separate);

  void OnDeploymentEnded(const DeploymentPlan& plan,
                         DeploymentOutcome::Result result);
  // Records the versions that this turn has completed.
  void Flush();
  // Flush calls `observer` for each project that may have changed.
  using Observer = std::function<void(const std::string& id, const Project&)>;
  void set_observer(Observer observer) { observer_ = std::move(observer); }

  void CheckInvariants(const store::State& stored, Invariants& check) const;

 private:
  void NoteService(const std::string& id);
  void Settle(const std::string& id);
  void CompleteVersion(const std::string& id, ProjectVersion& version);
  void DropVersions(const std::string& id);
  void ForgetIfUnused(const std::string& id);
  void Save(const std::string& id);

  Context& context_;
  const FileStore& files_;
  RevisionOutcomes outcomes_;
  std::map<std::string, Project> projects_;
  // Flush looks at these projects, and at these apps and pods, which may have
  // been deleted.
  std::set<std::string> due_;
  std::set<std::string> deleted_;
  Observer observer_ = [](const std::string&, const Project&) {};
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_PROJECTS_H_
