#include "core/marathon/projects/rollback_choice.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/marathon/engine/instances/summary.h"
#include "core/marathon/projects/commits.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/records/versions.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// A client sends the name of the chosen version back, so the name must tell a
// partial rollback from a request for the whole version.
constexpr char kPartialSuffix[] = "-partial";

// Two revisions may share a definition, and the list of versions names only
// that.
RevisionId RevisionNamed(const RevisionTree& tree, Version version) {
  for (const RevisionId id : RollbackTargetsOf(tree)) {
    if (tree.all.at(id).definition == version) return id;
  }
  return tree.RevisionAt(version);
}

}  // namespace

RollbackChooser::RollbackChooser(const State& state, const Projects& projects,
                                 const Commits& commits, std::string id)
    : state_(state),
      commits_(commits),
      id_(std::move(id)),
      app_(state.catalog.FindSpec(id_)),
      project_id_(app_ ? ProjectOf(app_) : id_),
      project_(projects.Get(project_id_)) {}

std::set<std::string> RollbackChooser::RunningDeployments() const {
  const Workload* workload = state_.FindWorkload(id_);
  if (workload != nullptr && !workload->deployment_id.empty())
    return {workload->deployment_id};
  return DeploymentsOf(state_, id_);
}

std::string RollbackChooser::CommitUnderWay() const {
  if (const records::Operation* commit = commits_.Building(project_id_))
    return IdOf(*commit);
  return commits_.IsDue(project_id_) ? kNextCommit : "";
}

// After a cancelled rollback, the next one would go two versions back.
absl::Status RollbackChooser::CheckLastRollbackEnded() const {
  for (const std::string& id :
       app_ ? std::set{id_} : ServiceIdsOf(state_.catalog, id_)) {
    if (state_.revisions.at(id).is_returning &&
        CountOutdated(*state_.FindWorkload(id), state_.catalog.FindSpec(id))
                .live > 0)
      return client::Because(
          client::kNotRunningCode,
          absl::FailedPreconditionError(absl::StrCat(
              "the last rollback did not finish; complete it with ",
              problems::Advice(problems::Remedy::kFinishRollback, id),
              ", or name a VERSION")));
  }
  return absl::OkStatus();
}

// Empty if there is none.
std::string RollbackChooser::PreviousVersionName() const {
  if (app_) {
    const RevisionTree& tree = state_.revisions.at(id_);
    const std::vector<RevisionId> targets = RollbackTargetsOf(tree);
    return !targets.empty() && DefinitionOf(state_, project_, id_, targets[0])
               ? FormatTimestamp(tree.all.at(targets[0]).definition)
               : "";
  }
  const std::optional<VersionToRestore> previous = PreviousVersion(
      project_, state_.revisions, ServiceIdsOf(state_.catalog, id_));
  return previous ? absl::StrCat(previous->number,
                                 previous->is_partial ? kPartialSuffix : "")
                  : "";
}

absl::StatusOr<RollbackChoice> RollbackChooser::Choose() const {
  const std::set<std::string> running = RunningDeployments();
  if (running.size() > 1) {
    return client::Because(
        client::kLockedCode,
        absl::FailedPreconditionError(absl::StrCat(
            id_, " has ", running.size(),
            " running deployments; roll their services back one by "
            "one, or name a VERSION with --force")));
  }
  if (!running.empty()) return RollbackChoice{.deployment = *running.begin()};
  if (const std::string commit = CommitUnderWay(); !commit.empty())
    return RollbackChoice{.operation = commit};
  RETURN_IF_ERROR(CheckLastRollbackEnded());
  const std::string previous = PreviousVersionName();
  if (previous.empty()) return NoVersion("");
  return RollbackChoice{.version = previous};
}

absl::StatusOr<Restoration> RollbackChooser::Find(const std::string& version,
                                                  bool takes_instances) const {
  Restoration found;
  if (app_) {
    const RevisionTree& tree = state_.revisions.at(id_);
    const Version time = ParseTimestamp(version).value_or(Version());
    const RevisionId revision = RevisionNamed(tree, time);
    const auto& kept = state_.FindWorkload(id_)->versions;
    RunSpecPtr spec = kept.contains(time) ? kept.at(time) : nullptr;
    if (!spec && revision != kNoRevision &&
        tree.all.at(revision).definition == time)
      spec = DefinitionOf(state_, project_, id_, revision);
    if (!spec || spec->body.index() != app_->body.index())
      return NoVersion(version);
    const int instances =
        revision == kNoRevision
            ? app_->instances
            : InstancesAfterRollback(tree, revision, app_->instances);
    found.services[id_] = takes_instances ? spec : ScaledTo(spec, instances);
    found.revisions[id_] = revision;
    return found;
  }
  absl::string_view number = version;
  found.version.is_partial = absl::ConsumeSuffix(&number, kPartialSuffix);
  if (!absl::SimpleAtoi(number, &found.version.number) ||
      project_.Find(found.version.number) == nullptr)
    return NoVersion(version);
  for (const auto& [id, service] :
       ServicesAfterRollback(project_, state_.revisions, found.version)) {
    const RunSpecPtr spec =
        service.revision == state_.revisions.at(id).head &&
                !state_.revisions.at(id).is_deleted
            ? state_.catalog.FindSpec(id)
            : DefinitionOf(state_, project_, id, service.revision);
    if (!spec) return NoVersion(version);
    found.services[id] = ScaledTo(spec, service.instances);
    found.revisions[id] = service.revision;
  }
  return found;
}

absl::Status RollbackChooser::NoVersion(const std::string& version) const {
  return client::Because(
      client::kNoVersionCode,
      absl::NotFoundError(absl::StrCat(
          id_,
          version.empty() ? " has no earlier definition"
                          : " has no version '" + version + "'",
          "; ", problems::Advice(problems::Remedy::kListVersions, id_),
          " lists the versions")));
}

}  // namespace quorate::marathon
