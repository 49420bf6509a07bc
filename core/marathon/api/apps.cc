#include "core/marathon/http/views/apps.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/requests/label_selector.h"
#include "core/definitions/requests/spec_edits.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/projects.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

AppEmbeds EmbedsOf(const Call& call, bool in_detail) {
  AppEmbeds embeds;
  embeds.counts = embeds.deployments = true;
  embeds.tasks = embeds.last_failure = in_detail;
  for (const std::string& embed : call.query.All("embed")) embeds.Add(embed);
  return embeds;
}

http::Response AppList(const Call& call, absl::string_view key,
                       const std::vector<RunSpecPtr>& apps,
                       const AppEmbeds& embeds) {
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach(key, apps, [&](const RunSpecPtr& app, ObjectWriter& item) {
      WriteAppInfo(call.state(), *app, embeds, call.clock.WallNow(), item);
    });
  });
}

bool PassesFilter(const Call& call, absl::string_view parameter,
                  absl::string_view text) {
  const std::optional<std::string> part = call.query.Last(parameter);
  return !part || absl::StrContains(absl::AsciiStrToLower(text),
                                    absl::AsciiStrToLower(*part));
}

UpdateMode ModeOf(const Call& call) {
  if (call.request.method == "PATCH") return UpdateMode::kPatch;
  return call.query.Flag("partialUpdate", true) ? UpdateMode::kMerge
                                                : UpdateMode::kReplace;
}

int ReplicasBeforeStop(const Call& call, const RunSpecPtr& service) {
  const Project& project = call.projects.history.Get(ProjectOf(service));
  const ProjectVersion* version = project.Find(project.current);
  int replicas = 0;
  if (project.stopped.contains(call.id)) {
    replicas = project.stopped.at(call.id);
  } else if (version != nullptr && version->services.contains(call.id)) {
    replicas = version->services.at(call.id)->instances;
  }
  return std::max(replicas, 1);
}

}  // namespace

http::Response ListApps(const Call& call) {
  const absl::StatusOr<LabelSelector> selector =
      LabelSelector::Parse(call.query.Last("label").value_or(""));
  if (!selector.ok()) return ErrorResponse(selector.status());
  std::vector<RunSpecPtr> apps = AppsBelow(call, call.id);
  std::erase_if(apps, [&](const RunSpecPtr& app) {
    return !PassesFilter(call, "id", app->id) ||
           !PassesFilter(call, "cmd", app->app()->cmd) ||
           !selector->Matches(app->labels);
  });
  return AppList(call, "apps", apps, EmbedsOf(call, /*in_detail=*/false));
}

http::Response ListAppsOfGroup(const Call& call) {
  if (call.catalog().FindGroup(call.id) == nullptr) {
    return ErrorResponse(GroupNotFound(call.id));
  }
  return AppList(call, "*", AppsBelow(call, call.id),
                 EmbedsOf(call, /*in_detail=*/true));
}

http::Response GetApp(const Call& call) {
  const absl::StatusOr<RunSpecPtr> app = FindApp(call);
  if (!app.ok()) return ErrorResponse(app.status());
  return ObjectResponse([&](ObjectWriter& out) {
    ObjectWriter object = out.Object("app");
    WriteAppInfo(call.state(), **app, EmbedsOf(call, /*in_detail=*/true),
                 call.clock.WallNow(), object);
  });
}

http::Response PostApp(const Call& call) {
  RunSpec as_sent;
  return Deploy(
      call,
      [&](const EditContext& context) -> absl::StatusOr<Change> {
        RETURN_IF_ERROR(AffectDefinition(call, call.body));
        return CreateApp(context, call.body, &as_sent);
      },
      [&](const Submitted& submitted) {
        http::Response response = ObjectResponse([&](ObjectWriter& out) {
          WriteCreatedApp(as_sent, submitted.deployment_id, out);
        });
        response.status = 201;
        response.headers.Set("Location", absl::StrCat("/v2/apps", as_sent.id));
        return response;
      });
}

http::Response PutApp(const Call& call) {
  const bool existed = FindApp(call).ok();
  return Deploy(
      call,
      [&](const EditContext& context) {
        return UpdateApp(context, call.id, call.body, ModeOf(call));
      },
      [&](const Submitted& submitted) {
        http::Response response = DeploymentResult(submitted);
        if (existed) return response;
        response.status = 201;
        response.headers.Set("Location", absl::StrCat("/v2/apps", call.id));
        return response;
      });
}

http::Response PutApps(const Call& call) {
  return Deploy(call,
                [&](const EditContext& context) -> absl::StatusOr<Change> {
                  for (const json::Value& app : call.body.items()) {
                    RETURN_IF_ERROR(AffectDefinition(call, app));
                  }
                  return UpdateApps(context, call.body, ModeOf(call));
                });
}

http::Response DeleteApp(const Call& call) {
  if (const auto app = FindApp(call); !app.ok()) {
    return ErrorResponse(app.status());
  }
  return Deploy(
      call,
      [&](const EditContext& context) {
        return Remove(context.catalog, call.id, context.version);
      },
      DeploymentResult, /*force_by_default=*/true);
}

// As in Docker, restarting a service that is stopped starts it.
http::Response RestartApp(const Call& call) {
  const absl::StatusOr<RunSpecPtr> app = FindApp(call);
  if (!app.ok()) return ErrorResponse(app.status());
  return Deploy(call, [&](const EditContext& context) {
    if ((*app)->instances == 0 && PoliciesOf(**app).restart_starts_it)
      return Scale(context.catalog,
                   InstanceCounts{{call.id, ReplicasBeforeStop(call, *app)}},
                   context.version);
    return Restart(context.catalog, call.id, context.version);
  });
}

http::Response ListAppVersions(const Call& call) {
  const absl::StatusOr<RunSpecPtr> app = FindApp(call);
  if (!app.ok()) return ErrorResponse(app.status());
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("versions", VersionsOf(call.state(), **app));
  });
}

http::Response GetAppVersion(const Call& call) {
  absl::StatusOr<RunSpecPtr> app = FindApp(call);
  if (app.ok()) app = FindNamedVersion(call, **app);
  if (!app.ok()) return ErrorResponse(app.status());
  return ObjectResponse(
      [&](ObjectWriter& out) { WriteVersionedSpec(**app, out); });
}

}  // namespace quorate::marathon::handlers
