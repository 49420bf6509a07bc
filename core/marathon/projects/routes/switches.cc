// Stops, starts and restarts a project, or some of its services.

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/draft.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/json/field.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/routes/projects.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

absl::StatusOr<Catalog::Specs> AllServices(const Call& call) {
  Catalog::Specs all = ServicesOf(call.catalog(), call.id);
  if (!all.empty()) return all;
  return absl::NotFoundError(
      absl::StrCat("There is no project '", call.id, "'"));
}

// The list `key` of the URL and of the body, which is optional.
absl::StatusOr<std::set<std::string>> ListOf(const Call& call,
                                             const char* key) {
  ASSIGN_OR_RETURN(
      const json::Value body,
      ParseDocument(call.request.body.empty() ? "{}" : call.request.body));
  Problems problems;
  const Field root(body, problems);
  std::set<std::string> names = ReadServiceList(call, root, key);
  if (!problems.empty()) return problems.ToStatus();
  return names;
}

absl::StatusOr<Catalog::Specs> NamedServices(const Call& call) {
  ASSIGN_OR_RETURN(const Catalog::Specs all, AllServices(call));
  ASSIGN_OR_RETURN(const auto names, ListOf(call, "service"));
  Catalog::Specs named;
  for (const std::string& name : names) {
    const auto found = all.find(ResolveId(name, call.id));
    if (found == all.end())
      return absl::NotFoundError(absl::StrCat("The project ", call.id,
                                              " has no service '", name, "'"));
    named.insert(*found);
  }
  if (!named.empty()) return named;
  return absl::InvalidArgumentError("Name each service with ?service=");
}

// 0 if its file asks for no instances, and it has never had any.
int InstancesBeforeStop(const Call& call, const std::string& id) {
  const InstanceCounts& stopped = call.projects.history.Get(call.id).stopped;
  return stopped.contains(id) ? stopped.at(id)
                              : call.state().revisions.at(id).current().ran;
}

InstanceCounts NoInstancesFor(const Catalog::Specs& services) {
  InstanceCounts counts;
  for (const auto& [id, spec] : services) counts[id] = 0;
  return counts;
}

// The numbers for the stopped ones among `named` and, as in Compose, among all
// that they depend on.
InstanceCounts InstancesToStart(const Call& call, const Catalog::Specs& named) {
  const Catalog::Specs all = ServicesOf(call.catalog(), call.id);
  InstanceCounts counts;
  std::set<std::string> seen;
  std::vector<std::string> pending;
  for (const auto& [id, spec] : named) pending.push_back(id);
  while (!pending.empty()) {
    const std::string id = std::move(pending.back());
    pending.pop_back();
    if (!all.contains(id) || !seen.insert(id).second ||
        (!named.contains(id) && call.state().revisions.at(id).StaysStopped()))
      continue;
    const RunSpec& spec = *all.at(id);
    pending.insert(pending.end(), spec.dependencies.begin(),
                   spec.dependencies.end());
    if (spec.instances == 0)
      counts[id] =
          std::max(InstancesBeforeStop(call, id), named.contains(id) ? 1 : 0);
  }
  return counts;
}

std::string HowToStart(const Call& call) {
  std::string advice;
  for (const auto& [id, spec] : ServicesOf(call.catalog(), call.id)) {
    if (spec->instances > 0 || RunsOnce(*spec)) continue;
    if (call.projects.history.Get(call.id).stopped.contains(id))
      return "; use " +
             problems::Advice(problems::Remedy::kStartProject, call.id);
    advice =
        "; use " + problems::Advice(problems::Remedy::kScaleStoppedService, id);
  }
  return advice;
}

Intent IntentToSwitch(const Call& call, Purpose::Kind kind) {
  Intent intent = IntentOf(call);
  intent.purpose = PurposeOf(call, kind, call.id);
  intent.verify = call.query.Flag("verify", true);
  return intent;
}

http::Response ScaleServices(const Call& call, const InstanceCounts& counts,
                             const Intent& intent,
                             const Render& render = DeploymentResult) {
  return Deploy(
      call,
      [&](const EditContext& context) {
        return Scale(context.catalog, counts, context.version);
      },
      render, intent);
}

// As in Docker, restarting a service that is stopped starts it.
http::Response RestartEach(const Call& call, const Catalog::Specs& services) {
  Intent intent = IntentOf(call);
  intent.verify = call.query.Flag("verify", true);
  return Deploy(
      call,
      [&](const EditContext& context) -> absl::StatusOr<Change> {
        Draft draft(context.catalog, context.version);
        for (const auto& [id, spec] : services) {
          RunSpec next = *spec;
          if (spec->instances > 0) {
            next.config = context.version;
          } else {
            next.instances = std::max(InstancesBeforeStop(call, id), 1);
          }
          RETURN_IF_ERROR(draft.Restore(std::move(next)));
        }
        return std::move(draft).Finish();
      },
      DeploymentResult, intent);
}

}  // namespace

http::Response StopProject(const Call& call) {
  const absl::StatusOr<Catalog::Specs> services = AllServices(call);
  if (!services.ok()) return ErrorResponse(services.status());
  return ScaleServices(call, NoInstancesFor(*services),
                       IntentToSwitch(call, Purpose::Kind::kStop));
}

http::Response KeepStopped(const Call& call) {
  // A body without a list must not stop the whole project.
  const bool is_separate =
      call.query.Last("service").has_value() ||
      (!call.request.body.empty() && call.request.body != "{}");
  const absl::StatusOr<Catalog::Specs> services =
      is_separate ? NamedServices(call) : AllServices(call);
  if (!services.ok()) return ErrorResponse(services.status());
  Intent intent = IntentToSwitch(
      call, is_separate ? Purpose::Kind::kEdit : Purpose::Kind::kStop);
  std::set<std::string> ids;
  for (const auto& [id, spec] : *services) {
    ids.insert(id);
    // The request has an effect although the service is stopped already.
    intent.changes_version |=
        !call.state().revisions.at(id).StaysStopped() ||
        (is_separate &&
         call.projects.history.Get(call.id).stopped.contains(id));
  }
  return ScaleServices(
      call, NoInstancesFor(*services), intent, [&](const Submitted& submitted) {
        call.projects.history.KeepStopped(call.id, ids, is_separate);
        return DeploymentResult(submitted);
      });
}

http::Response StartProject(const Call& call) {
  const absl::StatusOr<Catalog::Specs> services = AllServices(call);
  if (!services.ok()) return ErrorResponse(services.status());
  InstanceCounts counts = call.projects.history.Get(call.id).stopped;
  std::erase_if(counts, [&](const auto& each) {
    return !services->contains(each.first) ||
           services->at(each.first)->instances > 0;
  });
  if (counts.empty() && HasNoInstances(*services)) {
    return ErrorResponse(client::Because(
        client::kNotFoundCode, absl::FailedPreconditionError(absl::StrCat(
                                   "The services of ", call.id,
                                   " were stopped one by one; name those "
                                   "that should start"))));
  }
  return ScaleServices(call, counts,
                       IntentToSwitch(call, Purpose::Kind::kStart));
}

// Only the start of a whole project has Purpose::Kind::kStart, which lets the
// commits go on even if it starts nothing.
http::Response StartServices(const Call& call) {
  const absl::StatusOr<Catalog::Specs> services = NamedServices(call);
  if (!services.ok()) return ErrorResponse(services.status());
  return ScaleServices(call, InstancesToStart(call, *services),
                       IntentToSwitch(call, Purpose::Kind::kEdit));
}

http::Response RestartProject(const Call& call) {
  absl::StatusOr<Catalog::Specs> services = AllServices(call);
  if (!services.ok()) return ErrorResponse(services.status());
  std::erase_if(*services, [](const auto& each) {
    return each.second->instances == 0 || RunsOnce(*each.second);
  });
  if (services->empty())
    return ErrorResponse(client::Because(
        client::kNotRunningCode,
        absl::FailedPreconditionError(absl::StrCat(
            "No service of ", call.id, " runs", HowToStart(call)))));
  const auto spared = ListOf(call, "except");
  if (!spared.ok()) return ErrorResponse(spared.status());
  for (const std::string& id : *spared) services->erase(id);
  return RestartEach(call, *services);
}

http::Response RestartServices(const Call& call) {
  const absl::StatusOr<Catalog::Specs> services = NamedServices(call);
  return services.ok() ? RestartEach(call, *services)
                       : ErrorResponse(services.status());
}

}  // namespace quorate::marathon::handlers
