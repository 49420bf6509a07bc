#include "core/master/routing/replies.h"

#include <memory>
#include <utility>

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
