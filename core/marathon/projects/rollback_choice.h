// Decides what a rollback of an app, a pod or a project does. It changes
// nothing.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROLLBACK_CHOICE_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROLLBACK_CHOICE_H_

#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/marathon/projects/records/project.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

class Commits;
class Projects;

// Exactly one of these is set.
struct RollbackChoice {
  std::string deployment;
  std::string version;
  std::string operation = {};  // Of a commit.
};

// What a rollback to a version deploys.
struct Restoration {
  Catalog::Specs services;
  RevisionList revisions;
  VersionToRestore version = {VersionToRestore::kOneService};
};

class RollbackChooser {
 public:
  // It stands for the operation of a commit that has none at present.
  static constexpr char kNextCommit[] = "commit-next";

  // The first three arguments outlive this object.
  RollbackChooser(const State& state, const Projects& projects,
                  const Commits& commits, std::string id);

  // The project that `id` names, or that of its service. May be empty.
  const std::string& project_id() const { return project_id_; }
  std::set<std::string> RunningDeployments() const;
  // The operation of a commit that has yet to be submitted, or "".
  std::string CommitUnderWay() const;

  // For a rollback that names nothing.
  absl::StatusOr<RollbackChoice> Choose() const;
  // `version` comes from Choose, or from a list of the versions. With
  // `takes_instances`, an app or a pod gets the number in that definition.
  absl::StatusOr<Restoration> Find(const std::string& version,
                                   bool takes_instances) const;

 private:
  absl::Status CheckLastRollbackEnded() const;
  std::string PreviousVersionName() const;
  absl::Status NoVersion(const std::string& version) const;

  const State& state_;
  const Commits& commits_;
  const std::string id_;
  const RunSpecPtr app_;  // Null for a project.
  const std::string project_id_;
  const Project& project_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROLLBACK_CHOICE_H_
