#include "core/marathon/http/views/pods.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/field.h"
#include "core/definitions/json/write.h"
#include "core/definitions/requests/spec_edits.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/tasks.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

std::vector<RunSpecPtr> AllPods(const Call& call) {
  std::vector<RunSpecPtr> pods;
  for (const auto& [id, spec] : call.catalog().specs()) {
    if (spec->pod() && call.Reads(id)) pods.push_back(spec);
  }
  return pods;
}

http::Response Definition(const absl::StatusOr<RunSpecPtr>& pod) {
  if (!pod.ok()) return ErrorResponse(pod.status());
  return http::Response::Json(SpecToJson(**pod));
}

// True if the request wipes `id`, and that is a reservation of its pod.
bool Wipes(const Call& call, const std::string& id) {
  const auto it = call.state().reservations.find(id);
  return call.query.Flag("wipe") && it != call.state().reservations.end() &&
         it->second.spec_id == call.id &&
         it->second.goal != Reservation::Goal::kRelease;
}

// NotFound unless all of `ids` are instances of the pod in the path. The result
// omits those that do not run and are only to be wiped.
absl::StatusOr<Instances> FindInstances(const Call& call,
                                        const std::set<std::string>& ids) {
  if (const auto pod = FindPod(call); !pod.ok()) return pod.status();
  const InstanceSet& all = call.state().FindWorkload(call.id)->instances;
  Instances instances;
  for (const std::string& id : ids) {
    const Instance* instance = all.Find(id);
    if (instance == nullptr && Wipes(call, id)) continue;
    if (instance == nullptr || !instance->spec->pod()) {
      return absl::NotFoundError(
          absl::StrCat("Instance '", id, "' does not exist"));
    }
    instances.push_back(instance);
  }
  return instances;
}

}  // namespace

http::Response ListPods(const Call& call) {
  return ArrayResponse(
      AllPods(call),
      [](const RunSpecPtr& pod, ObjectWriter& out) { WriteSpec(*pod, out); });
}

http::Response GetPod(const Call& call) { return Definition(FindPod(call)); }

http::Response PostPod(const Call& call) {
  return Deploy(
      call,
      [&](const EditContext& context) -> absl::StatusOr<Change> {
        RETURN_IF_ERROR(AffectDefinition(call, call.body));
        return CreatePod(context, call.body);
      },
      [](const Submitted& submitted) {
        const auto& [id, entry] = *submitted.change->specs.begin();
        http::Response response = Definition(entry.after);
        response.status = 201;
        response.headers.Set("Location", absl::StrCat("/v2/pods", id));
        return response;
      });
}

http::Response PutPod(const Call& call) {
  return Deploy(
      call,
      [&](const EditContext& context) {
        return UpdatePod(context, call.id, call.body);
      },
      [&](const Submitted& submitted) {
        const auto& changed = submitted.change->specs;
        return Definition(changed.contains(call.id) ? changed.at(call.id).after
                                                    : FindPod(call));
      });
}

http::Response DeletePod(const Call& call) {
  if (const auto pod = FindPod(call); !pod.ok()) {
    return ErrorResponse(pod.status());
  }
  return Deploy(
      call,
      [&](const EditContext& context) {
        return Remove(context.catalog, call.id, context.version);
      },
      [](const Submitted&) { return EmptyResponse(202); });
}

http::Response ListPodStatuses(const Call& call) {
  return ArrayResponse(
      AllPods(call), [&](const RunSpecPtr& pod, ObjectWriter& out) {
        WritePodStatus(call.state(), *pod, call.clock.WallNow(), out);
      });
}

http::Response GetPodStatus(const Call& call) {
  const absl::StatusOr<RunSpecPtr> pod = FindPod(call);
  if (!pod.ok()) return ErrorResponse(pod.status());
  return ObjectResponse([&](ObjectWriter& out) {
    WritePodStatus(call.state(), **pod, call.clock.WallNow(), out);
  });
}

http::Response ListPodVersions(const Call& call) {
  const absl::StatusOr<RunSpecPtr> pod = FindPod(call);
  if (!pod.ok()) return ErrorResponse(pod.status());
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartArray();
  for (Version version : VersionsOf(call.state(), **pod)) {
    writer.String(FormatTimestamp(version));
  }
  writer.EndArray();
  return http::Response::Json(std::move(text));
}

http::Response GetPodVersion(const Call& call) {
  const absl::StatusOr<RunSpecPtr> pod = FindPod(call);
  const auto version = pod.ok() ? FindNamedVersion(call, **pod) : pod;
  if (!version.ok() || call.query.Last("embed") != "versionInfo")
    return Definition(version);
  return ObjectResponse([&](ObjectWriter& out) {
    WriteSpec(**version, out);
    WriteVersionInfo(**version, out);
  });
}

http::Response KillPodInstances(const Call& call) {
  Problems problems;
  std::vector<std::string> ids;
  Field(call.body, problems).Read(ids);
  if (!problems.empty())
    return ErrorResponse(problems.ToStatus("Invalid JSON"));
  const absl::StatusOr<Instances> instances =
      FindInstances(call, {ids.begin(), ids.end()});
  if (!instances.ok()) return ErrorResponse(instances.status());
  http::Response response = ArrayResponse(*instances, WritePodInstance);
  if (call.query.Flag("wipe")) call.engine.Wipe(ids);
  call.engine.Kill(*instances);
  return response;
}

http::Response KillPodInstance(const Call& call) {
  const absl::StatusOr<Instances> instances = FindInstances(call, {call.name});
  if (!instances.ok()) return ErrorResponse(instances.status());
  http::Response response = ObjectResponse([&](ObjectWriter& out) {
    if (!instances->empty()) return WritePodInstance(instances->front(), out);
    out.Put("id", call.name).Put("status", "TERMINAL");
  });
  if (call.query.Flag("wipe")) call.engine.Wipe({call.name});
  call.engine.Kill(*instances);
  return response;
}

}  // namespace quorate::marathon::handlers
