// Rolls an app, a pod or a project back: undoes its running deployment, or else
// deploys an earlier version. Either way the result is a stored deployment.
// While a commit of the project is being built, a rollback only cancels that.
//
// A request that names its deployment or version can safely be repeated. One
// that names neither goes further back each time, so a client that retries
// first asks which it would be.

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/marathon/engine/deployments/rollback_target.h"
#include "core/marathon/engine/operations/operations.h"
#include "core/marathon/engine/projects/commits.h"
#include "core/marathon/engine/projects/projects.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/projects.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/requests/admission.h"
#include "core/marathon/requests/authorization.h"
#include "core/marathon/spec/modes.h"
#include "core/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

// Exactly one of these is set.
struct RollbackChoice {
  std::string deployment;
  std::string version;
  std::string operation = {};  // Of a commit.
};

std::string ProjectToRollBack(const Call& call) {
  const RunSpecPtr service = call.catalog().FindSpec(call.id);
  return service ? ProjectOf(service) : call.id;
}

// It stands for the operation of a commit that is not known yet.
constexpr char kNextCommit[] = "commit-next";

// The operation of the commit that has yet to be submitted, or "".
std::string CommitInBuild(const Call& call) {
  const std::string project = ProjectToRollBack(call);
  if (const records::Operation* commit =
          call.engine.commits().Building(project))
    return IdOf(*commit);
  return call.engine.commits().AwaitsHead(project) ? kNextCommit : "";
}

absl::Status NoVersionToRestore(const Call& call, const std::string& version) {
  return absl::NotFoundError(absl::StrCat(
      call.id,
      version.empty() ? " has no earlier definition"
                      : " has no version '" + version + "'",
      "; ", problems::Advice(problems::Remedy::kListVersions, call.id),
      " lists the versions"));
}

std::set<std::string> DeploymentsToUndo(const Call& call) {
  const Workload* workload = call.state().FindWorkload(call.id);
  if (workload != nullptr && !workload->deployment_id.empty())
    return {workload->deployment_id};
  return DeploymentsOf(call.state(), call.id);
}

// A service keeps its number of instances unless the two versions differ in it.
// A stopped project is started, as by any deployment.
Catalog::Specs RestoredServices(const Call& call, const Project& project,
                                const ProjectVersion& version) {
  const Catalog::Specs& current = project.Find(project.current)->services;
  Catalog::Specs services = version.services;
  for (auto& [id, spec] : services) {
    const RunSpecPtr live = call.catalog().FindSpec(id);
    int count = spec->instances;
    if (live && current.contains(id) && current.at(id)->instances == count)
      count = live->instances == 0 && project.stopped.contains(id)
                  ? project.stopped.at(id)
                  : live->instances;
    spec = ScaledTo(spec, count);
  }
  return services;
}

// Whether a definition of a service is known to be part of no version that has
// worked and that no rollback of the project has left. Nothing is known of the
// time before the oldest version that is kept.
bool IsInNoGoodVersion(const Call& call, const RunSpec& spec,
                       const Project& project) {
  if (project.versions.empty()) return false;
  const auto& [first, oldest] = *project.versions.begin();
  const bool knows_all =
      first == 1 && call.state().FindWorkload(spec.id)->created_at;
  const bool is_older = oldest.services.contains(spec.id) &&
                        spec.version < oldest.services.at(spec.id)->version;
  return (knows_all || !is_older) &&
         std::ranges::none_of(project.versions, [&](const auto& each) {
           const auto& [number, version] = each;
           const bool is_left = project.current > 0 && number > project.current;
           return !version.interrupted && !is_left &&
                  version.services.contains(spec.id) &&
                  !ConfigDiffers(*version.services.at(spec.id), spec);
         });
}

RunSpecPtr PreviousDefinition(const Call& call, const RunSpecPtr& spec) {
  const Workload& workload = *call.state().FindWorkload(call.id);
  const Project& project = call.engine.projects().Get(ProjectOf(spec));
  RunSpecPtr target = RollbackTargetOf(workload, *spec);
  // A file may have returned to the present definition after a failure.
  for (size_t left = workload.versions.size(); target && left > 0; --left) {
    if (ConfigDiffers(*target, *spec) &&
        !IsInNoGoodVersion(call, *target, project))
      return target;
    target = RollbackTargetOf(workload, *target);
  }
  return nullptr;
}

// Empty if there is none.
std::string PreviousVersion(const Call& call) {
  if (const RunSpecPtr spec = call.catalog().FindSpec(call.id)) {
    const RunSpecPtr target = PreviousDefinition(call, spec);
    return target ? FormatTimestamp(target->version) : "";
  }
  const Project& project = call.engine.projects().Get(call.id);
  const Catalog::Specs live = ServicesOf(call.catalog(), call.id);
  int64_t number = project.current;
  while (const ProjectVersion* version = project.Find(number)) {
    if (number != project.current &&
        !DifferingServices(RestoredServices(call, project, *version), live)
             .empty())
      return absl::StrCat(number);
    number = version->previous;
  }
  return "";
}

// After a cancelled rollback, the next one would go two versions back.
absl::Status CheckLastRollbackEnded(const Call& call) {
  Catalog::Specs specs = ServicesOf(call.catalog(), call.id);
  if (const RunSpecPtr own = call.catalog().FindSpec(call.id))
    specs[call.id] = own;
  for (const auto& [id, spec] : specs) {
    for (const auto& [key, each] :
         call.state().FindWorkload(id)->instances.all()) {
      if (each.decommissioned ||
          each.spec->last_config_change_at <= spec->last_config_change_at)
        continue;
      return absl::FailedPreconditionError(
          absl::StrCat("the last rollback did not finish; complete it with ",
                       problems::Advice(problems::Remedy::kFinishRollback, id),
                       ", or name a VERSION"));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<RollbackChoice> ChooseRollback(const Call& call) {
  if (const auto operation = call.query.Last("operation"))
    return RollbackChoice{.operation = *operation};
  const auto deployment = call.query.Last("deployment");
  const auto version = call.query.Last("version");
  if ((deployment && version) || deployment == "" || version == "")
    return absl::InvalidArgumentError(
        "Name one deployment or one version, or leave both parameters out");
  if (deployment || version)
    return RollbackChoice{deployment.value_or(""), version.value_or("")};
  const std::set<std::string> running = DeploymentsToUndo(call);
  if (running.size() > 1) {
    return absl::FailedPreconditionError(
        absl::StrCat(call.id, " has ", running.size(),
                     " running deployments; roll their services back one by "
                     "one, or name a VERSION with --force"));
  }
  if (!running.empty()) return RollbackChoice{.deployment = *running.begin()};
  if (const std::string commit = CommitInBuild(call); !commit.empty())
    return RollbackChoice{.operation = commit};
  RETURN_IF_ERROR(CheckLastRollbackEnded(call));
  const std::string previous = PreviousVersion(call);
  if (previous.empty()) return NoVersionToRestore(call, "");
  return RollbackChoice{.version = previous};
}

absl::Status CheckRollbackKeepsData(const Call& call, const Change& change) {
  if (call.query.Flag("force") ||
      call.engine.options().volume_retention > io::Duration::zero())
    return absl::OkStatus();
  for (const auto& [id, entry] : change.specs) {
    if (entry.after || !HasPersistentVolumes(*entry.before)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the rollback deletes ", id,
        " and destroys its persistent volumes; add --force to do that"));
  }
  return absl::OkStatus();
}

// The change that undoes the deployment `id`. It is empty if a rollback of that
// deployment has begun already.
absl::StatusOr<Change> PlanUndo(const Call& call, const std::string& id) {
  if (!DeploymentsToUndo(call).contains(id)) {
    const DeploymentOutcome* outcome = call.state().FindOutcome(id);
    if (outcome != nullptr && !outcome->rollback_id.empty()) return Change();
    return absl::NotFoundError(
        absl::StrCat("deployment ", id, " of ", call.id,
                     " is not running; roll back to a version instead"));
  }
  const DeploymentPlan& plan = *call.state().deployments.at(id).plan;
  if (!MayAllOf(call.caller, rights::Right::kDeploy, *plan.change))
    return rights::NotAuthorized(
        "the deployment also changes the apps of others; wait until it ends");
  if (!plan.rollback_of.empty() || call.engine.operations().IsRollback(id)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "deployment ", id,
        " is a rollback already; wait for it, or name a VERSION with --force"));
  }
  RETURN_IF_ERROR(CheckChange(call, Inverse(*plan.change)));
  RETURN_IF_ERROR(CheckRollbackKeepsData(call, Inverse(*plan.change)));
  return Revert(call.catalog(), *plan.change, call.engine.NextVersion());
}

http::Response UndoDeployment(const Call& call, const std::string& id) {
  absl::StatusOr<Change> change = PlanUndo(call, id);
  if (!change.ok()) return ErrorResponse(change.status());
  if (call.query.Flag("dryRun"))
    return DryRunResponse(call, {*std::move(change)});
  if (const DeploymentOutcome* outcome = call.state().FindOutcome(id)) {
    http::Response response = ObjectResponse([&](ObjectWriter& out) {
      out.Put("deploymentId", outcome->rollback_id);
    });
    response.headers.Set("Marathon-Deployment-Id", outcome->rollback_id);
    return response;
  }
  const std::string project = ProjectToRollBack(call);
  const absl::StatusOr<Submitted> submitted = call.engine.RollBack(id);
  if (submitted.ok()) {
    call.engine.operations().TrackRollback(call.id, submitted->deployment_id);
    call.engine.commits().OnRollback(project);
  }
  return Acknowledge(call, submitted);
}

// Deploys `wanted`, and removes the project's other services. A definition gets
// its former configuration time back, so a migration does not run again. Only a
// new configuration can take over a running upgrade, though.
absl::StatusOr<Change> RestoreDefinitions(const Call& call,
                                          const EditContext& context,
                                          const Catalog::Specs& wanted) {
  Admission admission(context);
  for (const auto& [id, spec] : ServicesOf(context.catalog, call.id)) {
    if (!wanted.contains(id)) admission.draft().RemoveSpec(id);
  }
  for (const auto& [id, earlier] : wanted) {
    RunSpec spec = *earlier;
    admission.Admit(spec, id);
    if (RunsOnce(spec) && !IsScheduled(spec) && spec.instances > 0 &&
        !context.catalog.FindSpec(id))
      context.notes->warnings[id].emplace_back(
          "It had been removed, so it runs again, on the present data");
  }
  absl::StatusOr<Change> change = std::move(admission).Finish();
  RETURN_IF_ERROR(change.status());
  RETURN_IF_ERROR(CheckRollbackKeepsData(call, *change));
  for (auto& [id, entry] : change->specs) {
    // Scaling may have made another configuration of the earlier one.
    if (!entry.Restarts() ||
        IsIndexed(*entry.after) != IsIndexed(*wanted.at(id)) ||
        !(RunsOnce(*entry.after) ||
          call.state().FindWorkload(id)->deployment_id.empty()))
      continue;
    auto spec = std::make_shared<RunSpec>(*entry.after);
    spec->last_config_change_at = wanted.at(id)->last_config_change_at;
    entry.after = std::move(spec);
  }
  return change;
}

http::Response RestoreEarlierVersion(const Call& call,
                                     const std::string& name) {
  const RunSpecPtr app = call.catalog().FindSpec(call.id);
  const Project& project = call.engine.projects().Get(call.id);
  int64_t number = 0;
  const ProjectVersion* version =
      !app && absl::SimpleAtoi(name, &number) ? project.Find(number) : nullptr;
  const auto edit = [&](const EditContext& context) -> absl::StatusOr<Change> {
    if (version != nullptr)
      return RestoreDefinitions(call, context,
                                RestoredServices(call, project, *version));
    RunSpecPtr earlier =
        context.find_version(call.id, ParseTimestamp(name).value_or(Version()));
    if (!earlier) return NoVersionToRestore(call, name);
    if (call.query.Flag("keepInstances", true))
      earlier = ScaledTo(earlier, app->instances);
    return RestoreDefinitions(call, context, {{call.id, earlier}});
  };
  Intent intent = IntentOf(call);
  intent.verify = call.query.Flag("verify", true);
  intent.client_guards_volumes = false;
  intent.is_rollback = true;
  if (version != nullptr) {
    ProjectIntent& whole = intent.project.emplace();
    for (const auto& [id, spec] : ServicesOf(call.catalog(), call.id)) {
      if (!version->services.contains(id)) whole.orphans.insert(id);
    }
  }
  return Deploy(
      call, edit,
      [&](const Submitted& submitted) {
        if (!app) call.engine.projects().OnRollback(call.id, number);
        if (const std::string id = ProjectOf(app); !id.empty())
          call.engine.projects().OnRollback(id, Project::kOneService);
        call.engine.operations().TrackRollback(call.id,
                                               submitted.deployment_id);
        call.engine.commits().OnRollback(ProjectToRollBack(call));
        return DeploymentResult(submitted);
      },
      intent);
}

// If the build has just ended, the answer names the deployment to undo instead.
http::Response CancelBuild(const Call& call, const std::string& id) {
  const std::string project = ProjectToRollBack(call);
  const records::Operation* commit =
      id == kNextCommit ? call.engine.commits().Running(project) : nullptr;
  for (const auto& [number, each] : call.engine.operations().all()) {
    if (IdOf(each) == id && each.has_commit() && each.subject() == project)
      commit = &each;
  }
  if (commit == nullptr && id != kNextCommit)
    return MessageResponse(404,
                           "?operation= must name a commit of the project");
  const std::string deployment = commit != nullptr ? commit->deployment() : "";
  if (deployment.empty() && !call.query.Flag("dryRun"))
    call.engine.commits().Overrule(project);
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("operation", id).PutIfSet("deployment", deployment);
  });
}

}  // namespace

http::Response GetRollback(const Call& call) {
  const absl::StatusOr<RollbackChoice> choice = ChooseRollback(call);
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutIfSet("obstacle", choice.status().message());
    if (!choice.ok()) return;
    out.PutIfSet("deployment", choice->deployment);
    out.PutIfSet("version", choice->version);
    if (CommitInBuild(call).empty()) return;
    out.Put("operation", CommitInBuild(call));
    out.PutIfSet(
        "commit",
        call.engine.sources().Find(ProjectToRollBack(call))->record.commit());
    // The command of 3.3 shows this, and later ones cancel the commit.
    if (!choice->operation.empty())
      out.Put(
          "obstacle",
          "a commit is being built; cancel its operation, or name a VERSION");
  });
}

http::Response PostRollback(const Call& call) {
  const absl::StatusOr<RollbackChoice> choice = ChooseRollback(call);
  if (!choice.ok()) return ErrorResponse(choice.status());
  if (!choice->operation.empty()) return CancelBuild(call, choice->operation);
  return choice->version.empty() ? UndoDeployment(call, choice->deployment)
                                 : RestoreEarlierVersion(call, choice->version);
}

}  // namespace quorate::marathon::handlers
