#include "core/master/http/endpoints.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/master/http/framework_metrics.h"
#include "core/master/http/operator_routes.h"
#include "core/master/http/process_routes.h"
#include "core/master/http/state_routes.h"
#include "core/master/routing/confirmed_read.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/state/events.h"
#include "core/protocol/monitoring/monitoring.h"
#include "core/protocol/wire/followers.h"
#include "core/security/auth/access_token.h"

namespace quorate::master {
namespace {

using http::Handler;
using http::Request;
using http::Responder;
using http::Response;

constexpr char kDelegate[] = "/master";

// Returns "" unless the request has a token in the last fifth of its life. A
// follower gets a new token by itself.
std::string NearEndOfToken(Context& context, const Request& request) {
  const std::optional<std::string> text = auth::AccessTokenOf(request);
  if (!text) return "";
  const auto& tokens = context.registry->state().tokens();
  const auto found = tokens.find(auth::TokenIdOf(crypto::Sha256(*text)));
  if (found == tokens.end()) return "";
  const registry::Registry::Token& token = found->second;
  if (token.principal().starts_with(wire::kFollowerPrefix)) return "";
  const io::WallTime end = ToWallTime(token.expires());
  const io::Duration life = end - ToWallTime(token.created());
  return context.clock().WallNow() < end - life / 5 ? ""
                                                    : TimeText(token.expires());
}

Response Redirection(const mesos::v1::MasterInfo& leader,
                     absl::string_view target) {
  const std::string& host =
      leader.has_hostname() ? leader.hostname() : leader.address().hostname();
  return {.status = 307,
          .headers = {{"Location",
                       absl::StrCat("//", host, ":", leader.port(), target)}}};
}

bool IsUnder(absl::string_view path, absl::string_view prefix) {
  return absl::StartsWith(path, prefix) &&
         (path.size() == prefix.size() || path[prefix.size()] == '/' ||
          path[prefix.size()] == '?');
}

bool IsFromUi(const Request& request) {
  return absl::StartsWith(request.path, "/ui/") ||
         request.headers.Has("Quorate-UI");
}

}  // namespace

struct Endpoints::Parts {
  Parts(Context& context, const LeadershipState& leadership_state,
        Dispatch& dispatch)
      : process(context, dispatch),
        state(context, leadership_state, dispatch),
        framework_metrics(context) {}

  ProcessRoutes process;
  StateRoutes state;
  FrameworkMetrics framework_metrics;
};

Endpoints::Endpoints(Context& context, const LeadershipState& leadership_state,
                     QuorumView quorum, LeaderProxy* proxy,
                     SchedulerApi& scheduler_api, OperatorApi& operator_api,
                     files::Files& files)
    : context_(context),
      leadership_state_(leadership_state),
      quorum_(std::move(quorum)),
      proxy_(proxy),
      scheduler_api_(scheduler_api),
      operator_api_(operator_api) {
  AddApis();
  AddLeadership();
  AddFiles(files);
  AddOperatorRoutes(context, operator_api, *this);
  parts_ = std::make_unique<Parts>(context, leadership_state, *this);
  scheduler_api.SetFrameworkMetrics(&parts_->framework_metrics);
}

Endpoints::~Endpoints() { scheduler_api_.SetFrameworkMetrics(nullptr); }

void Endpoints::Route(Request request, Responder responder) const {
  router_.Route(std::move(request), std::move(responder));
}

void Endpoints::CheckInvariants() const { parts_->state.CheckInvariants(); }

void Endpoints::AddRoute(RouteInfo route, Handler handler) {
  // The router copies its handler for each request.
  auto entry = std::make_shared<const std::pair<RouteInfo, Handler>>(
      route, std::move(handler));
  router_.Add(route.method, route.path,
              [this, entry](Request request, Responder responder) {
                Serve(entry->first, entry->second, std::move(request),
                      std::move(responder));
              });
  routes_.push_back(std::move(route));
}

void Endpoints::AddOperatorCall(mesos::v1::master::Call_Type type,
                                std::string help, OperatorHandler handler) {
  operator_api_.AddCall(type, std::move(help), std::move(handler));
}

void Endpoints::AddSchedulerCall(mesos::v1::scheduler::Call_Type type,
                                 SchedulerHandler handler) {
  scheduler_api_.AddCall(type, std::move(handler));
}

void Endpoints::SetGate(Gate* gate) {
  gate_ = gate;
  operator_api_.SetGate(gate);
  scheduler_api_.SetGate(gate);
}

std::vector<mesos::v1::master::Call_Type> Endpoints::operator_calls() const {
  std::vector<mesos::v1::master::Call_Type> types;
  for (const auto& [type, call] : operator_api_.calls()) types.push_back(type);
  return types;
}

void Endpoints::AddApis() {
  AddRoute({"*", "/api/v1/scheduler", Scope::kLeader,
            "The scheduler API. POST one `scheduler.Call`."},
           [this](Request request, Responder responder) {
             scheduler_api_.Handle(request, std::move(responder));
           });
  AddRoute({"*", "/api/v1", Scope::kLeader,
            "The operator API. POST one `master.Call`."},
           [this](Request request, Responder responder) {
             operator_api_.Handle(request, std::move(responder));
           });
  const Handler help = [this](Request request, Responder responder) {
    responder.Send(Help(request));
  };
  AddRoute({"GET", "/help", Scope::kLocal,
            "Lists the routes and operator calls; as JSON with `format=json`."},
           help);
  AddRoute({"GET", "/help/*", Scope::kLocal,
            "Describes the routes below one path, or one call."},
           help);
}

void Endpoints::AddLeadership() {
  AddRoute({"*", "/quorum", Scope::kLocal,
            "This master's view of the replicated log and its members, with "
            "advice. Answers 503 without a quorum."},
           [this](const Request& request, Responder responder) {
             responder.Send(Quorum(request));
           });
  AddRoute({"*", "/redirect", Scope::kLocal,
            "Redirects to the leader with 307. Answers 503 without a leader."},
           [this](Request, Responder responder) {
             responder.Send(RedirectToRoot());
           });
}

void Endpoints::AddFiles(files::Files& files) {
  static constexpr struct {
    const char* path;
    const char* help;
  } kRoutes[] = {
      {"/files/browse", "Lists the directory `path`."},
      {"/files/read",
       "Reads up to 64 KiB of the file `path`, given `offset` and `length`. "
       "The master's log is `/master/log`."},
      {"/files/download", "Sends the whole file `path`."},
      {"/files/debug", "Maps virtual paths to real ones."},
  };
  files.AddRoutes(files_router_);
  for (const auto& [path, help] : kRoutes) {
    AddRoute({"*", path, Scope::kLocal, help},
             [this](Request request, Responder responder) {
               files_router_.Route(std::move(request), std::move(responder));
             });
  }
}

void Endpoints::Serve(const RouteInfo& route, const Handler& handler,
                      Request request, Responder responder) const {
  if (gate_ != nullptr) {
    if (auto refusal = gate_->CheckRoute(route, request, responder)) {
      return responder.Send(*std::move(refusal));
    }
  }
  const bool leads =
      leadership_state_.phase == LeadershipState::Phase::kLeading;
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (route.scope == Scope::kLocal || (leads && !reads)) {
    return handler(std::move(request), std::move(responder));
  }
  if (leads) {
    return ReadWhenConfirmed(
        context_, std::move(responder),
        [&handler, request = std::move(request)](Responder confirmed) mutable {
          handler(std::move(request), std::move(confirmed));
        });
  }
  if (leadership_state_.phase == LeadershipState::Phase::kRecovering) {
    return responder.Send(
        Response::Text(503, "Master has not finished recovery"));
  }
  Elsewhere(std::move(request), std::move(responder));
}

// A follower may find its own previous incarnation announced as the leader.
const mesos::v1::MasterInfo* Endpoints::Leader() const {
  if (!leadership_state_.leader) return nullptr;
  if (leadership_state_.phase == LeadershipState::Phase::kFollowing) {
    const absl::StatusOr<io::Endpoint> leader =
        AddressOf(*leadership_state_.leader);
    if (leader.ok() && *leader == context_.options.advertise) return nullptr;
  }
  return &*leadership_state_.leader;
}

void Endpoints::Elsewhere(Request request, Responder responder) const {
  const mesos::v1::MasterInfo* known = Leader();
  LeaderProxy* proxy = proxy_;
  // Git servers follow no redirects.
  if (proxy == nullptr &&
      (IsFromUi(request) || IsUnder(request.path, "/hooks")))
    proxy = ui_proxy_;
  if (proxy != nullptr && known != nullptr) {
    if (auto leader = AddressOf(*known); leader.ok()) {
      return proxy->Forward(*leader, std::move(request), std::move(responder));
    }
  }
  responder.Send(Redirect(request));
}

Response Endpoints::Redirect(const Request& request) const {
  const mesos::v1::MasterInfo* leader = Leader();
  if (leader == nullptr) return Response::Text(503, "No leader elected");
  const std::string target = IsUnder(request.target, kDelegate)
                                 ? request.target
                                 : absl::StrCat(kDelegate, request.target);
  return Redirection(*leader, target);
}

Response Endpoints::RedirectToRoot() const {
  const mesos::v1::MasterInfo* leader = Leader();
  if (leader == nullptr) return Response::Text(503, "No leader elected");
  return Redirection(*leader, "");
}

// Every master answers for itself: the client may reach no other.
Response Endpoints::Quorum(const Request& request) const {
  QuorumReport report = quorum_();
  report.token_expires = NearEndOfToken(context_, request);
  Response response = Response::Json(QuorumJson(report));
  if (report.health == QuorumReport::Health::kUnavailable) {
    response.status = 503;
  }
  return response;
}

Response Endpoints::Help(const Request& request) const {
  std::vector<monitoring::HelpEntry> entries;
  for (const RouteInfo& route : routes_) {
    entries.push_back(
        {route.method, route.path,
         absl::StrCat(route.help,
                      route.scope == Scope::kLeader ? " Leader only." : "")});
  }
  for (const auto& [type, call] : operator_api_.calls()) {
    entries.push_back(
        {"", mesos::v1::master::Call::Type_Name(type), call.help});
  }
  return monitoring::HelpResponse(request, std::move(entries));
}

}  // namespace quorate::master
