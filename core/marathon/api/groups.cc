#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/requests/group_edits.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/authorization.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/event_stream.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/apps.h"

namespace quorate::marathon::handlers {
namespace {

// Shows the group as it would be after `change`. Empty if it would not exist.
std::optional<http::Response> Show(const Call& call, Change change) {
  change =
      HidingOthers(call.caller, call.catalog(), std::move(change), call.id);
  const Overlay tree(call.catalog(), change);
  const GroupSpec* group = tree.FindGroup(call.id);
  if (group == nullptr) return std::nullopt;
  const std::vector<std::string> named = call.query.All("embed");
  GroupEmbeds embeds;
  embeds.groups = embeds.apps = embeds.pods = named.empty();
  for (const std::string& embed : named) embeds.Add(embed);
  return ObjectResponse([&](ObjectWriter& out) {
    WriteGroupInfo(call.state(), tree, *group, embeds, call.clock.WallNow(),
                   out);
  });
}

// Deploys `edit`, and reports its rejection on the event stream.
http::Response DeployGroup(const Call& call, const RequestEdit& edit,
                           const Render& render = DeploymentResult) {
  const absl::Status allowed = Affect(call, TargetGroup(call.id, call.body));
  if (!allowed.ok()) return ErrorResponse(allowed);
  return Deploy(
      call,
      [&](const EditContext& context) {
        absl::StatusOr<Change> change = edit(context);
        if (change.ok() || call.query.Flag("dryRun")) return change;
        call.events.Publish(
            "group_change_failed", call.clock.WallNow(),
            [&](ObjectWriter& out) {
              out.Put("groupId", call.id).Put("version", context.version);
              out.Put("reason", change.status().message());
            },
            AudienceFor(rights::Right::kRead, TargetGroup(call.id, call.body)));
        return change;
      },
      render);
}

}  // namespace

http::Response GetGroup(const Call& call) {
  std::optional<http::Response> response = Show(call, Change());
  return response ? *std::move(response)
                  : ErrorResponse(GroupNotFound(call.id));
}

http::Response PostGroup(const Call& call) {
  return DeployGroup(
      call,
      [&](const EditContext& context) {
        return CreateGroup(context, call.id, call.body);
      },
      [&](const Submitted& submitted) {
        http::Response response = DeploymentResult(submitted);
        response.status = 201;
        response.headers.Set(
            "Location",
            absl::StrCat("/v2/groups", TargetGroup(call.id, call.body)));
        return response;
      });
}

http::Response PutGroup(const Call& call) {
  return DeployGroup(call, [&](const EditContext& context) {
    return UpdateGroup(context, call.id, call.body);
  });
}

http::Response PatchGroup(const Call& call) {
  return DeployGroup(call, [&](const EditContext& context) {
    return marathon::PatchGroup(context, call.id, call.body);
  });
}

http::Response DeleteGroup(const Call& call) {
  return DeployGroup(call, [&](const EditContext& context) {
    return marathon::DeleteGroup(context, call.id);
  });
}

http::Response ListGroupVersions(const Call& call) {
  const GroupSpec* group = call.catalog().FindGroup(call.id);
  if (group == nullptr) return ErrorResponse(GroupNotFound(call.id));
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartArray().String(FormatTimestamp(group->version));
  for (const ChangePtr& change : std::views::reverse(call.state().changes)) {
    const auto entry = change->groups.find(call.id);
    if (entry == change->groups.end()) continue;
    // Older entries belong to a deleted group that had the same id.
    if (!entry->second.after) break;
    if (change->version < group->version) {
      writer.String(FormatTimestamp(change->version));
    }
  }
  writer.EndArray();
  return http::Response::Json(std::move(text));
}

http::Response GetGroupVersion(const Call& call) {
  const std::optional<Version> version = ParseTimestamp(call.name);
  std::optional<http::Response> response;
  if (const GroupSpec* group = call.catalog().FindGroup(call.id);
      group != nullptr && group->version == version) {
    response = Show(call, Change());
  } else if (version) {
    if (std::optional<Change> since = ChangesSince(call.state(), *version)) {
      response = Show(call, Inverse(*std::move(since)));
    }
  }
  if (response) return *std::move(response);
  return MessageResponse(
      404, absl::StrCat("Group '", call.id, "' does not exist in version ",
                        call.name));
}

http::Response RestoreGroupVersion(const Call& call) {
  const json::Value body = json::Parse(ObjectText([&](ObjectWriter& out) {
                             out.Put("version", call.name);
                           })).value();
  return DeployGroup(call, [&](const EditContext& context) {
    return UpdateGroup(context, call.id, body);
  });
}

}  // namespace quorate::marathon::handlers
