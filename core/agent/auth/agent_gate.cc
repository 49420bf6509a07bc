#include "core/agent/auth/agent_gate.h"

#include <glog/logging.h>

#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/agent/auth/ticket_guard.h"
#include "core/agent/state/model.h"
#include "core/protocol/api/executor.pb.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/nested_calls.h"
#include "core/security/auth/access_token.h"

namespace quorate::agent {
namespace {

using auth::Realm;
using auth::Refusal;
using http::Request;
using http::Responder;
using http::Response;

constexpr absl::string_view kBearer = "Bearer ";
constexpr char kOtherPurpose[] =
    "Not authorized: the ticket was issued for another purpose or task";

// As the handlers parse it.
bool Parse(const Request& request, google::protobuf::Message* call) {
  const std::optional<api::MediaType> type =
      api::NegotiateContentType(request.headers.Get("Content-Type")).type;
  return type && api::ParseBody(*type, request.body, call).ok();
}

// Takes the answer to a request whose outcome only the audit log wants.
class Discard final : public Responder::Sink {
 public:
  void Send(Response) override {}
  std::unique_ptr<http::Stream> StartStream(int, http::Headers,
                                            std::optional<uint64_t>) override {
    return nullptr;
  }
};

}  // namespace

AgentGate::AgentGate(auth::Security& security, Inventory inventory,
                     std::function<bool()> recovering)
    : security_(security),
      guard_(security.guard()),
      inventory_(std::move(inventory)),
      recovering_(std::move(recovering)) {}

void AgentGate::CheckRules(const http::Router& router) {
  for (const auto& [method, path] : router.routes()) {
    CHECK(FindRouteRule(path) != nullptr) << path << " has no access rule";
  }
}

Refusal AgentGate::CheckHead(const http::Router& router, Request head) {
  const std::optional<std::string> path = router.Match(head.path);
  if (path == kExecutorApiPath) return RequireToken(head);
  if (const auto claims = TokenOf(head); claims && path == kOperatorApiPath) {
    if (claims->ok() || !security_.config().authenticates())
      return std::nullopt;
    return guard_.RejectToken(head, claims->status());
  }
  // No public route reads a body, so sending one needs a login.
  const RouteRule* rule = path ? FindRouteRule(*path) : nullptr;
  const bool is_public = rule == nullptr || rule->realm == Realm::kPublic;
  std::optional<auth::Ticket> ticket;
  return Authenticate(is_public ? Realm::kCalls : rule->realm, head, ticket);
}

void AgentGate::Route(const http::Router& router, Request request,
                      Responder responder) {
  Refusal refusal;
  if (const std::optional<std::string> path = router.Match(request.path)) {
    const RouteRule* rule = FindRouteRule(*path);
    refusal = rule == nullptr ? guard_.RefuseUnlisted(request)
                              : CheckRoute(*rule, request, responder);
  }
  if (refusal) return responder.Send(*std::move(refusal));
  router.Route(std::move(request), std::move(responder));
}

Refusal AgentGate::AdmitInput(Request request,
                              const mesos::v1::ContainerID& container) {
  Call call;
  call.set_type(Call::ATTACH_CONTAINER_INPUT);
  *call.mutable_attach_container_input()->mutable_container_id() = container;
  // The attachment may last for hours, so it is recorded when it is admitted.
  Responder admitted(std::make_unique<Discard>());
  Refusal refusal = CheckCall(request, [&call] { return &call; }, admitted);
  admitted.Send({.status = 202});
  return refusal;
}

bool AgentGate::protects() const {
  return security_.config().authenticates() ||
         security_.settings().acls() != nullptr;
}

Refusal AgentGate::Authenticate(Realm realm, Request& request,
                                std::optional<auth::Ticket>& ticket) {
  if (tickets_ == nullptr || realm == Realm::kPublic ||
      !auth::TicketTextOf(request)) {
    Refusal refusal = guard_.Authenticate(realm, request);
    if (!refusal || refusal->status != 401 || security_.config().credentials)
      return refusal;
    // A browser must not ask its user for a password.
    return auth::Unauthorized(
        "Bearer",
        "This agent takes only tickets of the leading master; use `mesos`, or "
        "the master's routes below /ui/agent");
  }
  absl::StatusOr<auth::Ticket> verified = tickets_->Authenticate(request);
  if (verified.ok()) {
    ticket = *std::move(verified);
    return std::nullopt;
  }
  // The realm may be open to anonymous callers.
  if (!guard_.Authenticate(realm, request)) return std::nullopt;
  return guard_.RejectToken(request, verified.status());
}

std::optional<absl::StatusOr<auth::ExecutorClaims>> AgentGate::TokenOf(
    const Request& request) const {
  const std::string header = request.headers.Get("Authorization").value_or("");
  if (!absl::StartsWithIgnoreCase(header, kBearer) ||
      auth::AccessTokenOf(request) || auth::TicketTextOf(request)) {
    return std::nullopt;
  }
  return auth::VerifyToken(
      security_.config().token_key,
      absl::StripAsciiWhitespace(
          absl::string_view(header).substr(kBearer.size())));
}

Refusal AgentGate::CheckRoute(const RouteRule& rule, Request& request,
                              Responder& responder) {
  if (rule.path == kExecutorApiPath) {
    if (auto refusal = guard_.CheckSite(request)) return refusal;
    return CheckExecutorApi(request);
  }
  Call call;
  if (rule.path == kOperatorApiPath) {
    return CheckCall(
        request, [&] { return Parse(request, &call) ? &call : nullptr; },
        responder);
  }
  std::optional<auth::Ticket> ticket;
  if (auto refusal = Authenticate(rule.realm, request, ticket)) return refusal;
  if (ticket && !TicketCovers(ticket->purpose, rule))
    return guard_.Deny(request, kOtherPurpose);
  if (rule.realm == Realm::kReadWrite) {
    if (auto refusal = guard_.CheckSite(request)) return refusal;
  }
  auth::RequestShares& shares =
      absl::StartsWith(rule.path, "/files/download") ? downloads_ : reads_;
  if (auto refusal =
          shares.Admit(auth::LoginParty(request), request, responder)) {
    return refusal;
  }
  auth::Intent intent{.action = request.method, .object = request.path};
  if (rule.call) {
    call.set_type(*rule.call);
    if (const auto path = request.query.find("path");
        path != request.query.end()) {
      call.mutable_read_file()->set_path(path->second);
    }
    intent = OperatorIntent(inventory_, *FindCallRule(*rule.call), call);
    if (ticket && ticket->granted &&
        ticket->purpose == auth::Ticket::Purpose::kLogs &&
        call.read_file().path() == ticket->container &&
        absl::StartsWith(rule.path, "/files/"))
      intent.needs.clear();
  }
  if (intent.changes && !request.query.empty()) {
    intent.details["query"] =
        request.target.substr(request.target.find('?') + 1);
  }
  if (!rule.endpoint.empty()) {
    intent.needs = {{auth::Action::kGetEndpoint, std::string(rule.endpoint)}};
  }
  return guard_.Authorize(request, std::move(intent), responder);
}

Refusal AgentGate::RequireToken(const Request& request) {
  if (!security_.config().executors) return std::nullopt;
  const auto claims = TokenOf(request);
  if (!claims) {
    return auth::Unauthorized("Bearer",
                              "This request needs the token in the variable "
                              "MESOS_EXECUTOR_AUTHENTICATION_TOKEN");
  }
  if (!claims->ok()) return guard_.RejectToken(request, claims->status());
  return std::nullopt;
}

Refusal AgentGate::CheckExecutorApi(const Request& request) {
  if (!security_.config().executors) return std::nullopt;
  const auto claims = TokenOf(request);
  if (!claims || !claims->ok()) return RequireToken(request);
  const auto& [framework_id, executor_id, container_id] = **claims;
  mesos::v1::executor::Call call;
  if (!Parse(request, &call)) return std::nullopt;
  const Executor* executor =
      inventory_.workload.FindExecutor(framework_id, executor_id);
  if (call.framework_id().value() != framework_id ||
      call.executor_id().value() != executor_id ||
      (executor != nullptr && executor->run->container_id != container_id)) {
    return guard_.Deny(request,
                       "Not authorized: the token is that of another executor");
  }
  return std::nullopt;
}

Refusal AgentGate::CheckCall(Request& request,
                             const std::function<const Call*()>& parse,
                             Responder& responder) {
  if (const auto claims = TokenOf(request); claims && claims->ok()) {
    if (auto refusal = guard_.CheckSite(request)) return refusal;
    if (!protects()) return std::nullopt;
    return CheckExecutorCall(request, **claims, parse());
  } else if (claims && security_.config().authenticates()) {
    return guard_.RejectToken(request, claims->status());
  }
  std::optional<auth::Ticket> ticket;
  if (auto refusal = Authenticate(Realm::kCalls, request, ticket)) {
    return refusal;
  }
  if (auto refusal = guard_.CheckSite(request)) return refusal;
  if (auto refusal =
          calls_.Admit(auth::LoginParty(request), request, responder)) {
    return refusal;
  }
  const Call* call = parse();
  if (call == nullptr || !call->has_type()) return std::nullopt;
  const CallRule* rule = FindCallRule(call->type());
  if (rule == nullptr) return guard_.RefuseUnlisted(request);
  auth::Intent intent = OperatorIntent(inventory_, *rule, *call);
  if (security_.config().authenticates()) {
    intent.objection =
        request.headers.Has(api::kNetworkOnlyHeader)
            ? "Not authorized: only an executor may run a program of the host"
            : ContainerObjection(inventory_, *call);
  }
  if (!ticket) {
    guard_.WatchStream(request, responder);
  } else if (!TicketCovers(*ticket, *call)) {
    intent.objection = kOtherPurpose;
  } else if (ticket->purpose == auth::Ticket::Purpose::kExec) {
    if (ticket->granted) intent.needs.clear();
    tickets_->WatchSession(*ticket, responder);
  }
  return guard_.Authorize(request, std::move(intent), responder);
}

// An executor's own calls are routine, so only refusals are recorded.
Refusal AgentGate::CheckExecutorCall(const Request& request,
                                     const auth::ExecutorClaims& claims,
                                     const Call* call) {
  if (call == nullptr) return std::nullopt;
  if (recovering_()) {
    return Response::Text(503, "Agent has not finished recovery");
  }
  const std::string objection = ExecutorObjection(
      inventory_, claims, *call, request.headers.Has(api::kNetworkOnlyHeader));
  if (objection.empty()) return std::nullopt;
  security_.audit().Write({"executor:" + claims.container_id, request.peer.ip,
                           Call::Type_Name(call->type()), "", 403});
  return Response::Text(403, objection);
}

}  // namespace quorate::agent
