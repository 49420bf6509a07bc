#include "core/master/accounts/requests.h"

#include <utility>

#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "core/master/routing/protected_changes.h"
#include "core/security/auth/security.h"
#include "core/security/auth/strict_json.h"
#include "core/security/rights/accounts/account_view.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

constexpr size_t kMaxAccountBodyBytes = 64 << 10;

absl::Status ReadAccountRequest(const Context& context, const RouteInfo& route,
                                AccountRequest& request) {
  if (context.accounts->rules() == nullptr || request.caller.empty()) {
    return absl::FailedPreconditionError(
        "Users, teams and registry logins need a login, and masters with "
        "--credentials and --rights; `mesos init` sets these up");
  }
  if (route.method == "GET") return absl::OkStatus();
  const std::string prefix(absl::StripSuffix(route.path, "*"));
  const std::string& path = request.http.path;
  if (const size_t at = path.find(prefix); at != std::string::npos)
    request.name = path.substr(at + prefix.size());
  const std::string& text = request.http.body;
  if (text.size() > kMaxAccountBodyBytes)
    return absl::OutOfRangeError("The body may have 64 KiB");
  const auto body = auth::ParseStrictJson(text.empty() ? "{}" : text);
  RETURN_IF_ERROR(body.status());
  if (!body->is_object())
    return absl::InvalidArgumentError("The body must be a JSON object");
  request.body = *body;
  return absl::OkStatus();
}

}  // namespace

std::string AccountRequest::Parameter(const std::string& key) const {
  const auto found = http.query.find(key);
  return found == http.query.end() ? "" : found->second;
}

void AccountRequest::RefuseIfError(const absl::Status& status) {
  if (status.ok()) return;
  responder.Send(absl::IsPermissionDenied(status)
                     ? http::Response::Text(403, status.message())
                     : ErrorResponse(status));
}

void AddAccountRoute(Dispatch& dispatch, Context& context,
                     const RouteInfo& route,
                     std::function<absl::Status(AccountRequest&)> handle) {
  dispatch.AddRoute(
      route, [&context, route, handle = std::move(handle)](
                 const http::Request& given, http::Responder responder) {
        if (auto refusal = context.security->guard().Authorize(
                given,
                {.action = given.method,
                 .object = given.target,
                 .changes = route.method != "GET"},
                responder)) {
          return responder.Send(*std::move(refusal));
        }
        const auto request =
            std::make_shared<AccountRequest>(given, std::move(responder));
        const absl::Status read = ReadAccountRequest(context, route, *request);
        request->RefuseIfError(read.ok() ? handle(*request) : read);
      });
}

http::Response ChangeResponse(const std::string& message,
                              const std::string& password) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("message").String(message);
  if (!password.empty()) out.Key("password").String(password);
  out.EndObject();
  http::Response response = http::Response::Json(std::move(text));
  response.headers.Set("Cache-Control", "no-store");
  return response;
}

}  // namespace quorate::master
