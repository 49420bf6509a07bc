#include "core/master/http/operator_routes.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/master/http/operator_api.h"
#include "core/master/offers/role_views.h"
#include "core/master/routing/calls.h"
#include "core/master/routing/dispatch.h"
#include "core/master/routing/replies.h"
#include "core/protocol/api/media.h"
#include "core/security/auth/view_filter.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;
using mesos::v1::master::Call;

// Of "/quota/eng" or "/master/quota/eng".
std::string RoleIn(absl::string_view path) {
  constexpr absl::string_view kBefore = "/quota/";
  path.remove_prefix(path.find(kBefore) + kBefore.size());
  return std::string(absl::StripSuffix(path, "/"));
}

// The bodies of /weights and /quota are JSON, whatever their Content-Type says.
absl::Status ParseWeights(absl::string_view body, Call* call) {
  // The JSON reader skips a byte-order mark only at the start of a document.
  const absl::string_view list = absl::StripPrefix(body, "\xEF\xBB\xBF");
  return api::ParseBody(api::MediaType::kJson,
                        absl::StrCat(R"({"weight_infos":)", list, "}"),
                        call->mutable_update_weights());
}

absl::Status ParseTeardown(absl::string_view body, Call* call) {
  ASSIGN_OR_RETURN(const http::Target form,
                   http::ParseTarget(absl::StrCat("/?", body)));
  const auto id = form.query.find("frameworkId");
  if (id == form.query.end()) {
    return absl::InvalidArgumentError(
        "Expecting 'frameworkId=value' in the body");
  }
  call->mutable_teardown()->mutable_framework_id()->set_value(id->second);
  return absl::OkStatus();
}

void Change(OperatorApi& operators, Call::Type type, const Request& request,
            Responder responder) {
  if (type == Call::TEARDOWN) {
    if (auto refusal = RequirePost(request)) {
      return responder.Send(*std::move(refusal));
    }
  }
  const absl::StatusOr<Call> call = OperatorRouteCall(type, request);
  if (!call.ok()) {
    responder.Send(Response::Text(400, call.status().message()));
  } else if (type == Call::TEARDOWN) {
    operators.TearDown(call->teardown().framework_id().value(),
                       std::move(responder));
  } else if (type == Call::UPDATE_WEIGHTS) {
    operators.UpdateWeights(request, call->update_weights().weight_infos(),
                            std::move(responder));
  } else if (type == Call::SET_QUOTA) {
    operators.SetQuota(call->set_quota().quota_request(), std::move(responder));
  } else {
    operators.RemoveQuota(call->remove_quota().role(), std::move(responder));
  }
}

}  // namespace

absl::StatusOr<Call> OperatorRouteCall(Call::Type type,
                                       const Request& request) {
  Call call;
  call.set_type(type);
  absl::Status parsed;
  if (type == Call::TEARDOWN) {
    parsed = ParseTeardown(request.body, &call);
  } else if (type == Call::UPDATE_WEIGHTS) {
    parsed = ParseWeights(request.body, &call);
  } else if (type == Call::SET_QUOTA) {
    parsed = api::ParseBody(api::MediaType::kJson, request.body,
                            call.mutable_set_quota()->mutable_quota_request());
  } else {
    call.mutable_remove_quota()->set_role(RoleIn(request.path));
  }
  if (!parsed.ok()) return parsed;
  return call;
}

void AddOperatorRoutes(const Context& context, OperatorApi& operators,
                       Dispatch& dispatch) {
  const auto change = [&](const char* method, const char* path,
                          const char* help, Call::Type type) {
    dispatch.AddRoute({method, path, Scope::kLeader, help},
                      [&operators, type](Request request, Responder responder) {
                        Change(operators, type, request, std::move(responder));
                      });
  };
  change("*", "/teardown",
         "POST `frameworkId=ID` to remove a framework and kill its tasks.",
         Call::TEARDOWN);
  change("PUT", "/weights",
         "Sets the weights of roles from a JSON array of `WeightInfo`.",
         Call::UPDATE_WEIGHTS);
  change("POST", "/quota", "Sets a role's quota from a JSON `QuotaRequest`.",
         Call::SET_QUOTA);
  change("DELETE", "/quota/*", "Removes the quota of the role in the path.",
         Call::REMOVE_QUOTA);
  dispatch.AddRoute(
      {"GET", "/weights", Scope::kLeader, "The weights other than 1."},
      [&context](Request request, Responder responder) {
        responder.Send(
            Response::Json(WeightsJson(context, auth::ViewFilter(request))));
      });
  dispatch.AddRoute(
      {"GET", "/quota", Scope::kLeader, "The quotas of all roles."},
      [&context](Request request, Responder responder) {
        responder.Send(
            Response::Json(QuotaJson(context, auth::ViewFilter(request))));
      });
  dispatch.AddRoute(
      {"*", "/roles", Scope::kLeader,
       "Each role with its weight, quota, resources and frameworks."},
      [&context](Request request, Responder responder) {
        responder.Send(Response::Json(RolesJson(
            context, auth::ViewFilter(request), EmbedsStamps(request))));
      });
}

}  // namespace quorate::master
