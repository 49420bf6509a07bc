// Stores the versions of Compose projects.
//
// A project gets a version whenever its deployments have all ended and have
// left other definitions, whichever routes asked for them. A deployment that is
// rolled back thus leaves none. A new leader applies the same rule to every
// project, which takes in whatever a release without projects has deployed.
// The record of a project begins when one of its services should run, so that
// an import leaves no partial versions. It ends with the last service.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PROJECTS_PROJECTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_PROJECTS_PROJECTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/marathon/engine/context.h"
#include "core/marathon/engine/projects/project.h"
#include "core/marathon/engine/volumes/file_store.h"

namespace quorate::marathon {

// The running deployments that change a service of `project`.
std::set<std::string> DeploymentsOf(const State& state,
                                    const std::string& project);

class Projects {
 public:
  // The current version and the one before it always stay. Older ones go when
  // there are more than this, when the project's versions exceed this part of
  // --max_definition_bytes, and when their uploads have made room for others.
  static constexpr size_t kMaxVersions = 10;
  static constexpr size_t kPartOfDefinitionBytes = 16;

  // Both arguments outlive this object.
  Projects(Context& context, FileStore& files);

  // DataLoss if a record cannot be decoded.
  absl::Status Load(const store::State& stored);
  void Recover();

  // Empty for an id without a record.
  const Project& Get(const std::string& id) const;

  // Each follows the submission of its change, in the same turn.
  // OnRequest is for the changes of all routes. `origins` are those of the
  // services that the request defines.
  void OnRequest(const Change& change, const std::string& user);
  void OnDeploy(const std::string& id, const Change& change,
                const std::string& user, VersionFiles source,
                const ServiceOrigins& origins);
  // The files define the services as they are. It does nothing while one of
  // them is being deployed.
  void OnSameFiles(const std::string& id, VersionFiles source,
                   const ServiceOrigins& origins);
  void OnStop(const std::string& id, const Change& change);
  void OnRollback(const std::string& id, int64_t version);

  void OnDeploymentEnded(const DeploymentPlan& plan,
                         DeploymentOutcome::Result result);
  // Records the versions that this turn has completed.
  void Flush();
  // Flush calls `observer` for each project that may have changed.
  using Observer = std::function<void(const std::string& id, const Project&)>;
  void set_observer(Observer observer) { observer_ = std::move(observer); }

 private:
  void Settle(const std::string& id, bool interrupted);
  void AddVersion(const std::string& id, Catalog::Specs services,
                  bool interrupted);
  void DropVersions(const std::string& id);
  void Save(const std::string& id);

  Context& context_;
  const FileStore& files_;
  std::map<std::string, Project> projects_;
  // The projects that Flush looks at, and whether the last deployment of each
  // has ended without success.
  std::map<std::string, bool> due_;
  Observer observer_ = [](const std::string&, const Project&) {};
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PROJECTS_PROJECTS_H_
