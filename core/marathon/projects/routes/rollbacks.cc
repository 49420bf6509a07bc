// Rolls an app, a pod or a project back: undoes its running deployment, or else
// deploys an earlier version. Either way the result is a stored deployment.
// While a commit of the project is being built, a rollback only cancels that.
//
// A request that names its deployment or version can safely be repeated. One
// that names neither goes further back each time, so a client that retries
// first asks which it would be.

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/requests/admission.h"
#include "core/definitions/spec/modes.h"
#include "core/marathon/engine/deployments/rollback_scope.h"
#include "core/marathon/http/authorization.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/operations/operations.h"
#include "core/marathon/operations/parts.h"
#include "core/marathon/projects/commits.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/rollback_choice.h"
#include "core/marathon/projects/routes/projects.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

RollbackChooser ChooserOf(const Call& call) {
  return {call.state(), call.projects.history, call.projects.commits, call.id};
}

Purpose PurposeToRollBack(const Call& call) {
  return PurposeOf(call, Purpose::Kind::kRollback,
                   ChooserOf(call).project_id());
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
  return ChooserOf(call).Choose();
}

absl::Status CheckRollbackKeepsData(const Call& call, const Change& change) {
  if (call.query.Flag("force") ||
      call.engine.options().volume_retention > io::Duration::zero())
    return absl::OkStatus();
  for (const auto& [id, entry] : change.specs) {
    if (entry.after || !HasPersistentVolumes(*entry.before)) continue;
    return client::Because(
        client::kLosesDataCode,
        absl::FailedPreconditionError(absl::StrCat(
            "the rollback deletes ", id,
            " and destroys its persistent volumes; add --force to do that")));
  }
  return absl::OkStatus();
}

// The change that undoes the deployment `id`. It is empty if a rollback of that
// deployment has begun already.
absl::StatusOr<Change> PlanUndo(const Call& call, const std::string& id) {
  if (!ChooserOf(call).RunningDeployments().contains(id)) {
    const DeploymentOutcome* outcome = call.state().FindOutcome(id);
    if (outcome != nullptr && !outcome->rollback_id.empty()) return Change();
    return client::Because(
        client::kSupersededCode,
        absl::NotFoundError(
            absl::StrCat("deployment ", id, " of ", call.id,
                         " is not running; roll back to a version instead")));
  }
  const DeploymentPlan& plan = *call.state().deployments.at(id).plan;
  if (!MayAllOf(call.caller, rights::Right::kDeploy, *plan.change))
    return rights::NotAuthorized(
        "the deployment also changes the apps of others; wait until it ends");
  if (!plan.rollback_of.empty() || call.operations.stored.IsRollback(id)) {
    return client::Because(client::kLockedCode,
                           absl::FailedPreconditionError(absl::StrCat(
                               "deployment ", id,
                               " is a rollback already; wait for it, or name a "
                               "VERSION with --force")));
  }
  RETURN_IF_ERROR(CheckChange(call, Inverse(*plan.change)));
  RETURN_IF_ERROR(CheckRollbackKeepsData(call, Inverse(*plan.change)));
  return Revert(call.catalog(), *plan.change, call.engine.NextVersion());
}

http::Response UndoDeployment(const Call& call, const std::string& id) {
  absl::StatusOr<Change> change = PlanUndo(call, id);
  if (!change.ok()) return ErrorResponse(change.status());
  if (call.query.Flag("dryRun")) {
    Admitted undo = {*std::move(change)};
    for (const auto& [app, clause] : DowngradesOf(call.state(), undo.change))
      undo.consequences.push_back(
          {Consequence::Kind::kData, app, clause + ".", kDowngradeCode});
    return DryRunResponse(call, undo);
  }
  if (const DeploymentOutcome* outcome = call.state().FindOutcome(id)) {
    http::Response response = ObjectResponse([&](ObjectWriter& out) {
      out.Put("deploymentId", outcome->rollback_id);
    });
    response.headers.Set("Marathon-Deployment-Id", outcome->rollback_id);
    return response;
  }
  return Acknowledge(call, call.engine.RollBack(id, PurposeToRollBack(call)));
}

// Deploys `wanted`, and removes the project's other services. A definition gets
// its former configuration back, so a migration does not run again. Only a
// new configuration can take over a running upgrade, though.
absl::StatusOr<Change> RestoreDefinitions(const Call& call,
                                          const EditContext& context,
                                          const Restoration& restoration) {
  const Catalog::Specs& wanted = restoration.services;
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
  for (const auto& [id, revision] : restoration.revisions)
    change->restored[id] = {revision};
  for (const auto& [id, entry] : change->specs) {
    // Scaling may have made another configuration of the earlier one.
    if (!entry.Restarts() ||
        IsIndexed(*entry.after) != IsIndexed(*wanted.at(id)) ||
        !(RunsOnce(*entry.after) ||
          call.state().FindWorkload(id)->deployment_id.empty()))
      continue;
    RestoreConfig(*wanted.at(id), *change);
  }
  return change;
}

Intent IntentToRestore(const Call& call,
                       const absl::StatusOr<Restoration>& restoration) {
  Intent intent = IntentOf(call);
  intent.verify = call.query.Flag("verify", true);
  intent.purpose = PurposeToRollBack(call);
  if (restoration.ok()) intent.purpose.target = restoration->version;
  intent.changes_version =
      restoration.ok() && restoration->version.number > 0 &&
      restoration->version.number != call.projects.history.Get(call.id).current;
  // A service's own rollback passes the checks of its project too.
  if (!ChooserOf(call).project_id().empty()) intent.project.emplace();
  for (const std::string& id : ServiceIdsOf(call.catalog(), call.id)) {
    if (restoration.ok() && !restoration->services.contains(id))
      intent.project->orphans.insert(id);
  }
  return intent;
}

RequestEdit EditToRestore(const Call& call,
                          const absl::StatusOr<Restoration>& restoration) {
  return [&](const EditContext& context) -> absl::StatusOr<Change> {
    RETURN_IF_ERROR(restoration.status());
    return RestoreDefinitions(call, context, *restoration);
  };
}

http::Response RestoreEarlierVersion(const Call& call,
                                     const std::string& name) {
  const absl::StatusOr<Restoration> restoration =
      ChooserOf(call).Find(name, !call.query.Flag("keepInstances", true));
  return Deploy(call, EditToRestore(call, restoration), DeploymentResult,
                IntentToRestore(call, restoration));
}

// If the build has just ended, the answer names the deployment to undo instead.
http::Response CancelBuild(const Call& call, const std::string& id) {
  const std::string project = ChooserOf(call).project_id();
  const records::Operation* commit =
      id == RollbackChooser::kNextCommit
          ? call.projects.commits.Running(project)
          : nullptr;
  // Its deployment has ended, and the request means the commit that follows.
  if (commit != nullptr && call.projects.commits.IsDue(project) &&
      !call.state().deployments.contains(commit->deployment()))
    commit = nullptr;
  for (const auto& [number, each] : call.operations.stored.all()) {
    if (IdOf(each) == id && each.has_commit() && each.subject() == project)
      commit = &each;
  }
  if (commit == nullptr && id != RollbackChooser::kNextCommit)
    return MessageResponse(404,
                           "?operation= must name a commit of the project");
  const std::string deployment = commit != nullptr ? commit->deployment() : "";
  if (deployment.empty() && !call.query.Flag("dryRun"))
    call.projects.commits.OverruleAllPushes(project);
  answers::RollbackChoice out;
  out.set_operation(id);
  out.set_deployment(deployment);
  return AnswerResponse(out);
}

}  // namespace

bool CanRestoreEarlierVersion(const Call& reader, const std::string& id) {
  // The answer is the same for every reader, whatever its rights.
  std::set<std::string> affected;
  const Call call{.engine = reader.engine,
                  .volumes = reader.volumes,
                  .operations = reader.operations,
                  .projects = reader.projects,
                  .ingress = reader.ingress,
                  .steps = reader.steps,
                  .events = reader.events,
                  .warnings = reader.warnings,
                  .shell = reader.shell,
                  .clock = reader.clock,
                  .rules = reader.rules,
                  .request = reader.request,
                  .caller = rights::Caller(),
                  .affected = affected,
                  .query = reader.query,
                  .id = id};
  const RollbackChooser chooser = ChooserOf(call);
  const absl::StatusOr<RollbackChoice> choice = chooser.Choose();
  if (!choice.ok() || choice->version.empty()) return false;
  const absl::StatusOr<Restoration> restoration =
      chooser.Find(choice->version, false);
  return Admit(call, EditToRestore(call, restoration),
               IntentToRestore(call, restoration))
      .ok();
}

http::Response GetRollback(const Call& call) {
  const absl::StatusOr<RollbackChoice> choice = ChooseRollback(call);
  answers::RollbackChoice out;
  out.set_obstacle(std::string(choice.status().message()));
  *out.mutable_codes() = answers::Strings(client::CausesOf(choice.status()));
  if (!choice.ok()) return AnswerResponse(out);
  out.set_deployment(choice->deployment);
  out.set_version(choice->version);
  const RollbackChooser chooser = ChooserOf(call);
  if (chooser.CommitUnderWay().empty()) return AnswerResponse(out);
  out.set_operation(chooser.CommitUnderWay());
  out.set_commit(call.projects.commits.NewestCommit(chooser.project_id()));
  // The command cancels the commit, and then asks again.
  if (!choice->operation.empty())
    out.set_obstacle(
        "a commit is being built; cancel its operation, or name a VERSION");
  return AnswerResponse(out);
}

http::Response PostRollback(const Call& call) {
  const absl::StatusOr<RollbackChoice> choice = ChooseRollback(call);
  if (!choice.ok()) return ErrorResponse(choice.status());
  if (!choice->operation.empty()) return CancelBuild(call, choice->operation);
  return choice->version.empty() ? UndoDeployment(call, choice->deployment)
                                 : RestoreEarlierVersion(call, choice->version);
}

}  // namespace quorate::marathon::handlers
