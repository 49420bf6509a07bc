#include "core/master/http/master_gate.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/recordio.h"
#include "core/master/auth/access_table.h"
#include "core/master/http/operator_intent.h"
#include "core/master/state/context.h"
#include "core/master/state/limits.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/security/auth/security.h"

namespace quorate::master {
namespace {

using auth::Intent;
using auth::Realm;
using http::Request;
using http::Response;
using mesos::v1::FrameworkInfo;
using OperatorCall = mesos::v1::master::Call;
using SchedulerCall = mesos::v1::scheduler::Call;

// As in Mesos, a framework that may not subscribe gets an ERROR event. Its
// client library would repeat a request that fails with 403 forever.
Response ErrorEvent(const Request& request, const std::string& message) {
  const api::MediaType type =
      api::NegotiateAccept(request.headers.GetJoined("Accept"))
          .type.value_or(api::MediaType::kJson);
  mesos::v1::scheduler::Event event;
  event.set_type(mesos::v1::scheduler::Event::ERROR);
  event.mutable_error()->set_message(message);
  Response response =
      Response::Ok(http::EncodeRecord(api::SerializeBody(type, event)),
                   api::MediaTypeName(type));
  response.headers.Set("Mesos-Stream-Id",
                       "00000000-0000-0000-0000-000000000000");
  response.headers.Set("Connection", "close");
  return response;
}

void AddRoles(const FrameworkInfo& info, auth::Needs* needs) {
  for (const std::string& role : info.roles()) {
    needs->push_back({auth::Action::kRegisterFramework, role});
  }
  if (info.roles().empty() || info.has_role()) {
    needs->push_back({auth::Action::kRegisterFramework, info.role()});
  }
}

// Fills in the caller's principal, or refuses another one.
Gate::Refusal BindPrincipal(const Request& request, FrameworkInfo& info) {
  if (!request.principal) return std::nullopt;
  if (info.principal().empty()) info.set_principal(*request.principal);
  if (info.principal() == *request.principal) return std::nullopt;
  return Response::Text(
      400, absl::StrCat("Authenticated principal '", *request.principal,
                        "' does not match the principal in the FrameworkInfo"));
}

// Without authentication, the ACLs apply to the principal that a framework
// claims.
Request AsClaimed(const Request& request, const FrameworkInfo& info,
                  auth::Security& security) {
  Request claimed;
  claimed.peer = request.peer;
  if (!info.principal().empty()) claimed.principal = info.principal();
  if (const auto& acls = security.settings().acls(); acls != nullptr) {
    claimed.approver =
        std::make_shared<const auth::Approver>(acls, claimed.principal);
  }
  return claimed;
}

Gate::Refusal CheckSubscribe(Context& context, const Request& request,
                             FrameworkInfo& info, http::Responder& responder) {
  if (auto refusal = BindPrincipal(request, info)) return refusal;
  Intent intent{.action = "SUBSCRIBE",
                .object = absl::StrCat(info.name(), " ", info.id().value()),
                .changes = true};
  AddRoles(info, &intent.needs);
  // A framework without a principal may gain one, but not an arbitrary one.
  const Framework* known = context.cluster.FindFramework(info.id().value());
  if (known != nullptr && known->info.principal() != info.principal()) {
    AddRoles(known->info, &intent.needs);
    intent.needs.push_back({auth::Action::kRunTask, known->info.user()});
    if (!known->info.principal().empty()) {
      intent.objection = "The principal of a framework must not change";
    }
  }
  auth::HttpGuard& guard = context.security->guard();
  if (auto refusal =
          guard.Authorize(AsClaimed(request, info, *context.security),
                          std::move(intent), responder)) {
    return ErrorEvent(request, refusal->body);
  }
  guard.WatchSubscription(request, responder);
  return std::nullopt;
}

// An agent needs `reserve_resources` for the static reservations in its own
// --resources, which must not let it reserve other machines. A principal that
// may also unreserve is an operator's as well.
Intent LimitAgents(const Context& context, const Request& request,
                   Intent intent) {
  if (intent.action != "RESERVE_RESOURCES" || !request.principal ||
      request.approver == nullptr ||
      request.approver->Allows(auth::Action::kUnreserveResources,
                               *request.principal)) {
    return intent;
  }
  if (std::ranges::any_of(context.registry->state().agent_principals(),
                          [&](const auto& tied) {
                            return tied.second == *request.principal;
                          })) {
    intent.objection =
        "Not authorized: an agent's principal reserves only through the "
        "agent's own --resources";
  }
  return intent;
}

Gate::Refusal RequireSmallBody(const Request& head) {
  // A renewal may report the flags of all of a host's daemons.
  const uint64_t max_bytes =
      head.target == "/join/renew" ? 512 << 10 : 16 << 10;
  uint64_t bytes = 0;
  if (!head.headers.Has("Transfer-Encoding") &&
      !head.headers.Has("Content-Encoding") &&
      absl::SimpleAtoi(head.headers.Get("Content-Length").value_or(""),
                       &bytes) &&
      bytes <= max_bytes) {
    return std::nullopt;
  }
  return Response::Text(
      413,
      absl::StrCat(
          "This route takes a plain body with a Content-Length of at most ",
          max_bytes));
}

// The other routes that take a change serve timers and sessions, or pass the
// request on.
bool IsForUsersChanges(const RouteRule& rule) {
  constexpr absl::string_view kOthers[] = {
      "/images/*",         "/ui/backup-schedule", "/ui/chronos/*",
      "/ui/marathon/*",    "/ui/session",         "/ui/terminal",
      "/ui/terminal/input"};
  return rule.realm == Realm::kReadWrite &&
         std::ranges::count(kOthers, rule.path) == 0;
}

// A change that was admitted just before the disks filled cannot be taken back.
// Its client is told so, instead of waiting until there is space.
class HoldingSink final : public http::Responder::Sink {
 public:
  HoldingSink(http::Responder inner, std::shared_ptr<void> held)
      : inner_(std::move(inner)), held_(std::move(held)) {}

  void AnswerIfStuck(io::Clock& clock,
                     const std::function<std::string()>& obstacle) {
    constexpr io::Duration kInterval = std::chrono::seconds(2);
    stuck_check_ = clock.RunAfter(kInterval, [this, &clock, obstacle] {
      const std::string cause = obstacle();
      if (cause.empty()) return AnswerIfStuck(clock, obstacle);
      Send(Response::Text(503,
                          cause + ". The request may still take effect then"));
    });
  }

  void Send(Response response) override {
    stuck_check_.Cancel();
    if (!std::exchange(answered_, true)) inner_.Send(std::move(response));
  }
  std::unique_ptr<http::Stream> StartStream(
      int status, http::Headers headers,
      std::optional<uint64_t> length) override {
    stuck_check_.Cancel();
    return inner_.StartStream(status, std::move(headers), length);
  }
  std::unique_ptr<http::Stream> StartDocument(int status,
                                              http::Headers headers) override {
    stuck_check_.Cancel();
    return inner_.StartDocument(status, std::move(headers));
  }

 private:
  http::Responder inner_;
  const std::shared_ptr<void> held_;
  bool answered_ = false;
  io::Timer stuck_check_;
};

}  // namespace

void MasterGate::NoteUserRequest(const std::string& request,
                                 http::Responder& responder) const {
  if (!begin_user_request) return;
  auto sink = std::make_unique<HoldingSink>(std::move(responder),
                                            begin_user_request(request));
  sink->AnswerIfStuck(context_.clock(), write_obstacle);
  responder = http::Responder(std::move(sink));
}

MasterGate::MasterGate(Context& context)
    : context_(context),
      scheduler_calls_("open calls of schedulers", kMaxFrameworks),
      others_(
          "open requests",
          std::max<size_t>(
              1000, context.options.max_operator_event_stream_subscribers)) {}

auth::RequestShares& MasterGate::SharesFor(absl::string_view path) {
  if (path == "/api/v1/scheduler") return scheduler_calls_;
  if (absl::StartsWith(path, "/files/download")) return downloads_;
  // These carry event streams, and the frameworks have shares of their own.
  if (path == "/ui/marathon/*" || path == "/ui/chronos/*") return others_;
  return absl::StartsWith(path, "/ui/") && path != "/ui/events" ? page_reads_
                                                                : others_;
}

bool HasHookBody(const Request& head) {
  return head.method == "POST" && head.target.starts_with("/hooks/") &&
         !head.headers.Has("Content-Encoding") &&
         (head.headers.Has("Transfer-Encoding") ||
          head.headers.Get("Content-Length").value_or("0") != "0");
}

Gate::Refusal MasterGate::CheckHead(const http::Router& router, Request head) {
  const std::optional<std::string> path = router.Match(head.path);
  const RouteRule* rule =
      path ? FindRouteRule(head.method, path->empty() ? "/" : *path) : nullptr;
  if (rule != nullptr && rule->realm == Realm::kPublic &&
      rule->method == "POST") {
    return HasHookBody(head) ? std::nullopt : RequireSmallBody(head);
  }
  // No other public route reads a body, so sending one needs a login.
  const bool is_public = rule == nullptr || rule->realm == Realm::kPublic;
  return context_.security->guard().Authenticate(
      is_public ? Realm::kCalls : rule->realm, head);
}

Gate::Refusal MasterGate::CheckRoute(const RouteInfo& route, Request& request,
                                     http::Responder& responder) {
  auth::HttpGuard& guard = context_.security->guard();
  const RouteRule* rule = FindRouteRule(request.method, route.path);
  if (rule == nullptr) return guard.RefuseUnlisted(request);
  if (auto refusal = guard.Authenticate(rule->realm, request)) return refusal;
  if (rule->realm == Realm::kPublic) return std::nullopt;
  if (rule->realm != Realm::kReadOnly) {
    if (auto refusal = guard.CheckSite(request)) return refusal;
  }
  if (auto refusal =
          SharesFor(rule->path)
              .Admit(auth::LoginParty(request), request, responder)) {
    return refusal;
  }
  if (rule->realm != Realm::kFrameworks) guard.WatchStream(request, responder);

  if (request.method != "GET" && request.method != "HEAD" &&
      IsForUsersChanges(*rule))
    NoteUserRequest(absl::StrCat(request.method, " ", request.path), responder);
  Intent intent{.action = request.method, .object = request.path};
  if (rule->call) {
    const CallRule& call_rule = *FindCallRule(*rule->call);
    const absl::StatusOr<OperatorCall> call = CallOf(*rule->call, request);
    if (call.ok()) {
      intent = LimitAgents(context_, request,
                           IntentOf(call_rule, *call, context_.cluster));
    } else if (request.approver != nullptr &&
               !request.approver->AllowsEverything(*call_rule.action)) {
      return Response::Text(400, call.status().message());
    }
    intent.changes = call_rule.changes;
  }
  if (rule->path == "/registrar(1)/registry" ||
      rule->path == "/quorate/backup") {
    intent.action = "BACKUP";
    intent.object = "registry";
    intent.changes = true;
  }
  if (intent.changes && !request.query.empty()) {
    intent.details["query"] =
        request.target.substr(request.target.find('?') + 1);
  }
  if (!rule->endpoint.empty()) {
    intent.needs = {{auth::Action::kGetEndpoint, std::string(rule->endpoint)}};
  }
  return guard.Authorize(request, std::move(intent), responder);
}

Gate::Refusal MasterGate::CheckOperatorCall(const Request& request,
                                            const OperatorCall& call,
                                            http::Responder& responder) {
  auth::HttpGuard& guard = context_.security->guard();
  const CallRule* rule = FindCallRule(call.type());
  if (rule == nullptr) return guard.RefuseUnlisted(request);
  if (rule->changes)
    NoteUserRequest(OperatorCall::Type_Name(call.type()), responder);
  return guard.Authorize(
      request,
      LimitAgents(context_, request, IntentOf(*rule, call, context_.cluster)),
      responder);
}

Gate::Refusal MasterGate::CheckSchedulerCall(const Request& request,
                                             SchedulerCall& call,
                                             const Framework* framework,
                                             http::Responder& responder) {
  if (call.type() == SchedulerCall::SUBSCRIBE) {
    return CheckSubscribe(context_, request,
                          *call.mutable_subscribe()->mutable_framework_info(),
                          responder);
  }
  // The scheduler API refuses it.
  if (framework == nullptr) return std::nullopt;
  auth::Security& security = *context_.security;
  const std::string& owner = framework->info.principal();
  if (request.principal && !owner.empty() && *request.principal != owner) {
    return security.guard().Deny(
        request, "Not authorized: the framework has another principal");
  }
  const bool updates = call.type() == SchedulerCall::UPDATE_FRAMEWORK;
  const bool kills = call.type() == SchedulerCall::KILL ||
                     call.type() == SchedulerCall::SHUTDOWN;
  if (!updates && call.type() != SchedulerCall::TEARDOWN &&
      !(kills && security.audit().has_file())) {
    return std::nullopt;
  }
  Intent intent{.action = SchedulerCall::Type_Name(call.type()),
                .object = framework->id,
                .changes = true};
  if (kills) {
    absl::StrAppend(&intent.object, " ", call.kill().task_id().value(),
                    call.shutdown().executor_id().value());
  }
  if (updates) {
    auto& info = *call.mutable_update_framework()->mutable_framework_info();
    if (info.principal().empty() && request.principal == owner) {
      info.set_principal(owner);
    }
    AddRoles(info, &intent.needs);
  }
  return security.guard().Authorize(
      AsClaimed(request, framework->info, security), std::move(intent),
      responder);
}

}  // namespace quorate::master
