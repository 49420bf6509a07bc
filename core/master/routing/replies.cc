#include "core/master/routing/replies.h"

#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/master/routing/classic_calls.h"
#include "core/protocol/client/codes.h"

namespace quorate::master {

std::function<void(const absl::Status&)> ReplyWithOutcome(
    http::Responder responder, int success) {
  auto shared = std::make_shared<http::Responder>(std::move(responder));
  return [shared, success](const absl::Status& outcome) {
    if (outcome.ok()) return shared->Send({.status = success});
    int status = 503;
    if (absl::IsFailedPrecondition(outcome)) status = 409;
    if (absl::IsInvalidArgument(outcome) || absl::IsAlreadyExists(outcome)) {
      status = 400;
    }
    auto refusal = http::Response::Text(status, outcome.message());
    client::SendCodes(outcome, refusal);
    shared->Send(std::move(refusal));
  };
}

std::optional<std::string> NamedStamp(const http::Request& request) {
  const auto named = request.query.find("ifVersion");
  if (named == request.query.end()) return std::nullopt;
  return named->second;
}

std::string StampOfContent(const std::string& content) {
  if (content.empty()) return "none";
  return absl::BytesToHexString(crypto::Sha256(content).substr(0, 8));
}

absl::Status CheckStamp(const std::optional<std::string>& named,
                        const std::string& stamp, const std::string& subject,
                        const std::string& change) {
  if (!named || *named == stamp) return absl::OkStatus();
  return client::WithCodes(absl::FailedPreconditionError(absl::StrCat(
                               subject, " has changed meanwhile: ", change)),
                           {"stale", "version=" + stamp});
}

bool EmbedsStamps(const http::Request& request) {
  const auto embed = request.query.find("embed");
  return embed != request.query.end() && embed->second == "stamp";
}

void AddClassicRoute(Dispatch& dispatch, std::string path, std::string help,
                     Dispatch::OperatorHandler handler) {
  dispatch.AddRoute(
      {"POST", std::move(path), Scope::kLeader, std::move(help)},
      [handler = std::move(handler)](const http::Request& request,
                                     http::Responder responder) {
        const auto call = ClassicCall(request);
        if (!call.ok()) {
          return ReplyWithOutcome(std::move(responder))(call.status());
        }
        handler(request, *call, api::MediaType::kJson, std::move(responder));
      });
}

}  // namespace quorate::master
