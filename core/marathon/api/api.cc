#include "core/marathon/api/api.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/problem.h"
#include "core/framework/host/framework_host.h"
#include "core/framework/host/request_audit.h"
#include "core/marathon/api/api_steps.h"
#include "core/marathon/api/problems.h"
#include "core/marathon/api/request_metrics.h"
#include "core/marathon/api/routes.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/engine/deployments/name_servers.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/http/authorization.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/event_stream.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/events.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/operations/parts.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/routes/stamps.h"
#include "core/marathon/volumes/parts.h"
#include "core/protocol/problems/report.h"

namespace quorate::marathon {
namespace {

constexpr char kEventsPath[] = "/v2/events";
constexpr io::Duration kMaxLookupHold = std::chrono::seconds(1);

// Clients append absolute ids to a URL that ends in a slash.
std::string CollapseSlashes(absl::string_view path) {
  return absl::StrCat(
      "/", absl::StrJoin(absl::StrSplit(path, '/', absl::SkipEmpty()), "/"));
}

bool HasDotSegment(const std::string& path) {
  const std::string closed = absl::StrCat(path, "/");
  return absl::StrContains(closed, "/./") || absl::StrContains(closed, "/../");
}

// An id that is merely invalid, such as "/A", is unknown, as in Marathon.
bool IsUriPath(absl::string_view id) {
  return std::ranges::all_of(id, [](char c) {
    return absl::ascii_isgraph(c) && !absl::StrContains("\"<>[\\]^`{|}", c);
  });
}

// The instances that are still not running after --task_launch_timeout.
int CountOverdue(const Engine& engine, io::WallTime now) {
  int count = 0;
  for (const auto& [id, workload] : engine.state().workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      count += instance.condition() < Condition::kRunning &&
               now - instance.staged_at > engine.options().task_launch_timeout;
    }
  }
  return count;
}

// A request without the header is accepted, as in Marathon.
bool IsJson(const std::optional<std::string>& content_type) {
  if (!content_type) return true;
  const absl::string_view type = *content_type;
  return absl::EqualsIgnoreCase(
      absl::StripAsciiWhitespace(type.substr(0, type.find(';'))),
      "application/json");
}

bool WantsEvents(const http::Request& request) {
  return request.method == "GET" &&
         absl::StrContains(request.headers.GetJoined("Accept").value_or(""),
                           "text/event-stream");
}

http::Response NoRoute(const http::Request& request, const std::string& path,
                       const RouteMatch& match) {
  const bool is_events = path == kEventsPath;
  if (match.allowed.empty() && !is_events) {
    return MessageResponse(404, absl::StrCat("URI not found: ", request.path,
                                             "; the API is below /v2"));
  }
  const std::string allowed =
      is_events ? "GET" : absl::StrJoin(match.allowed, ", ");
  http::Response response = MessageResponse(
      405, is_events ? "Use GET with the header 'Accept: text/event-stream'"
                     : absl::StrCat("Method not allowed; use ", allowed));
  response.headers.Set("Allow", allowed);
  return response;
}

http::Response InvalidJson(const absl::Status& status) {
  http::Response response = ObjectResponse([&](ObjectWriter& out) {
    out.Put("message", "Invalid JSON").Put("details", status.message());
  });
  response.status = 400;
  return response;
}

EventStream::Audience AudienceOf(const Event& event) {
  using rights::Right;
  if (event.plan) {
    return [change = event.plan->change](const rights::Caller& caller) {
      return MayAllOf(caller, Right::kMonitor, *change);
    };
  }
  if (event.spec) {
    // A health check is part of the definition, and may hold a password.
    const bool has_check = event.type == Event::Type::kAddHealthCheck ||
                           event.type == Event::Type::kRemoveHealthCheck ||
                           event.type == Event::Type::kFailedHealthCheck;
    return AudienceFor(has_check ? Right::kRead : Right::kMonitor,
                       event.spec->id);
  }
  switch (event.type) {
    case Event::Type::kSchedulerRegistered:
    case Event::Type::kSchedulerReregistered:
    case Event::Type::kSchedulerDisconnected:
      return nullptr;
    case Event::Type::kUnknownInstanceTerminated:
      return AudienceFor(Right::kMonitor, event.text);
    default:
      return AudienceFor(Right::kRead, kRootId);
  }
}

// group_change_success names no app, and strict clients reject a further key.
// So an event of our own precedes it if the change has at most one app or pod,
// and spares load balancers and name servers a read of all services.
void PublishEvent(const Event& event, EventStream& stream) {
  if (event.type == Event::Type::kGroupChangeSuccess &&
      event.plan->change->specs.size() <= 1) {
    const auto& specs = event.plan->change->specs;
    const std::string id(specs.empty() ? kRootId : specs.begin()->first);
    stream.Publish(
        "quorate_change_event", event.time,
        [&](ObjectWriter& out) { out.Put("runSpecId", id); },
        AudienceOf(event));
  }
  stream.Publish(
      EventTypeName(event.type), event.time,
      [&](ObjectWriter& out) { WriteEvent(event, out); }, AudienceOf(event));
}

// Calls the route's handler if the caller has what the route needs.
http::Response Run(const Route& route, const Call& call) {
  const bool changes_id = route.need.right == rights::Right::kDeploy &&
                          route.need.scope == rights::Need::Scope::kId;
  // "/shop/*" stands for the members of /shop.
  const absl::string_view id = absl::EndsWith(call.id, "/*")
                                   ? ParentId(call.id)
                                   : absl::string_view(call.id);
  const absl::Status allowed =
      changes_id ? Affect(call, call.id) : call.caller.Check(route.need, id);
  std::optional<http::Response> response =
      allowed.ok() ? AnswerIfRepeated(call) : ErrorResponse(allowed);
  if (!response) {
    const absl::Status current = CheckStamp(call, route.pattern);
    response = current.ok() ? route.handler(call) : ErrorResponse(current);
  }
  framework_host::SetAffectedIds(call.affected, *response);
  return *std::move(response);
}

// The master's requests need what /v2/quorate/drains needs.
absl::Status AuthorizeDrain(const framework_host::FrameworkHost& host,
                            const std::optional<std::string>& principal) {
  const std::optional<rights::Caller> caller = host.CallerNamed(principal);
  if (caller) return caller->Check(rights::kAdministerAll);
  return absl::UnauthenticatedError(
      "the masters have authenticated no principal that it knows; give both "
      "the same credentials, or use 'mesos drain'");
}

bool LookupAwaitsAgent(const ProjectParts& projects, const std::string& key) {
  return projects.image_lookups.AwaitsAgent(key) ||
         projects.path_lookups.AwaitsAgent(key);
}

// Whether the request may replace or stop the instances of the service or the
// project in its path.
bool MayReplaceServices(const http::Request& request, const std::string& path) {
  return request.method != "GET" &&
         (path.starts_with("/v2/quorate/projects/") ||
          path.starts_with("/v2/quorate/rollback/") ||
          path.starts_with("/v2/apps/"));
}

}  // namespace

Api::Api(Engine& engine, Features features, framework_host::FrameworkHost& host,
         io::Clock& clock, ApiOptions options)
    : engine_(engine),
      features_(features),
      host_(host),
      clock_(clock),
      options_(std::move(options)),
      events_(std::make_unique<EventStream>(
          clock, options_.event_stream_max_outstanding_messages,
          [this](bool has_subscribers) {
            if (!has_subscribers) return engine_.SetObserver(nullptr);
            engine_.SetObserver(
                [this](const Event& event) { PublishEvent(event, *events_); });
          })),
      requests_(std::make_unique<RequestMetrics>(clock)),
      warnings_(std::make_unique<WarningCache>()) {
  engine_.AnswerMaster(problems::kChannel,
                       std::bind_front(&Api::ReportProblems, this));
  features_.projects.image_lookups.on_answer =
      features_.projects.path_lookups.on_answer = [this] { ReleaseLookups(); };
  features_.ingress.barriers.on_raised = [this] {
    events_->Publish(
        "quorate_barrier_event", clock_.WallNow(), [](ObjectWriter&) {},
        AudienceFor(rights::Right::kMonitor, kRootId));
  };
  features_.operations.evacuations.set_hooks(
      {.authorize = std::bind_front(AuthorizeDrain, std::cref(host_)),
       .retire_balancer =
           std::bind_front(&IngressParts::RetireHost, &features_.ingress)});
}

Api::~Api() {
  features_.ingress.barriers.on_raised = nullptr;
  features_.projects.image_lookups.on_answer =
      features_.projects.path_lookups.on_answer = nullptr;
  if (events_->subscribers() > 0) engine_.SetObserver(nullptr);
}

void Api::Serve(http::Request request, http::Responder responder) {
  const std::string path = CollapseSlashes(request.path);
  if (path == kEventsPath && WantsEvents(request)) {
    if (const absl::StatusOr<Query> query = Query::Parse(request.target);
        query.ok()) {
      const std::vector<std::string> types = query->All("event_type");
      events_->Subscribe(request.peer.ip, {types.begin(), types.end()},
                         std::move(responder), host_.CallerOf(request));
      return;
    }
  }
  if (path.starts_with("/v2/quorate/images/") ||
      path.starts_with("/v2/quorate/host-paths/"))
    return ServeLookup(request, path, std::move(responder));
  const bool rebalances =
      request.method == "POST" && path.starts_with("/v2/quorate/rebalance");
  if (!rebalances && !MayReplaceServices(request, path))
    return Answer(request, path, std::move(responder));
  const std::string id =
      FindRoute(request.method, path, engine_.state().catalog).id;
  auto answer = [this, request = std::move(request), path,
                 to = std::make_shared<http::Responder>(std::move(responder))] {
    engine_.recorder().set_actor(request.principal.value_or(""));
    Answer(request, path, std::move(*to));
    engine_.recorder().set_actor("");
  };
  WrittenFiles& written = features_.volumes.written_files;
  if (!rebalances) return written.Refresh(id, std::move(answer));
  // A rebalancing often follows right after the return of an agent.
  engine_.RefreshAgents([&written, answer] { written.Refresh("/", answer); });
}

void Api::ServeLookup(const http::Request& request, const std::string& path,
                      http::Responder responder) {
  const Query query = Query::Parse(request.target).value_or(Query());
  // Groups share the lookups of images, whose keys begin with the word.
  const std::string key =
      path.starts_with("/v2/quorate/images/")
          ? query.Last("lookup").value_or("")
          : LookupKey(
                FindRoute(request.method, path, engine_.state().catalog).id,
                query);
  uint32_t wait_ms = 0;
  // The handler checks the request and asks the agents. It may be repeated.
  if (!absl::SimpleAtoi(query.Last("waitMs").value_or(""), &wait_ms) ||
      Handle(request, path).status != 200 ||
      !LookupAwaitsAgent(features_.projects, key))
    return Answer(request, path, std::move(responder));
  const auto held = held_lookups_.emplace(held_lookups_.end());
  held->key = key;
  held->answer = [this, held, request, path,
                  to =
                      std::make_shared<http::Responder>(std::move(responder))] {
    Answer(request, path, std::move(*to));
    held_lookups_.erase(held);
  };
  held->timer =
      clock_.RunAfter(std::min<io::Duration>(std::chrono::milliseconds(wait_ms),
                                             kMaxLookupHold),
                      held->answer);
}

void Api::ReleaseLookups() {
  for (HeldLookup& held : held_lookups_) {
    if (!LookupAwaitsAgent(features_.projects, held.key))
      held.timer = clock_.RunAfter(io::Duration::zero(), held.answer);
  }
}

void Api::Answer(const http::Request& request, const std::string& path,
                 http::Responder responder) {
  RequestMetrics::Pending pending = requests_->OnRequest(request);
  // A std::function must be copyable, and a Responder is not.
  const auto reply =
      std::make_shared<std::pair<http::Responder, http::Response>>(
          std::move(responder), Handle(request, path));
  engine_.WhenDurable([this, reply, pending = std::move(pending)] {
    requests_->OnResponse(pending, reply->second);
    reply->first.Send(std::move(reply->second));
  });
}

http::Response Api::Handle(const http::Request& request,
                           const std::string& path) {
  absl::StatusOr<Query> query = Query::Parse(request.target);
  if (!query.ok()) return ErrorResponse(query.status());
  if (HasDotSegment(path)) {
    return MessageResponse(400, "The path must not contain '.' or '..'");
  }
  RouteMatch match = FindRoute(request.method, path, engine_.state().catalog);
  if (match.route == nullptr) return NoRoute(request, path, match);
  const Route& route = *match.route;
  if ((route.traits & Route::kBody) == 0 && !IsUriPath(match.id)) {
    return MessageResponse(
        400,
        "The id in the path is malformed; an id consists of "
        "lower-case letters, digits, dashes, dots and slashes");
  }
  if ((route.traits & Route::kVersion) != 0 && !ParseTimestamp(match.name)) {
    return ErrorResponse(InvalidField(
        "/version", "must be a time such as 2015-04-02T09:37:00.596Z"));
  }
  if (query->Flag("dryRun") && route.method != "GET" &&
      (route.traits & Route::kDryRun) == 0) {
    return MessageResponse(
        400, "Only changes to apps, groups and pods support dryRun=true");
  }
  absl::StatusOr<json::Value> body = json::Value();
  if ((route.traits & Route::kBody) != 0) {
    if ((route.traits & Route::kAnyBodyType) == 0 &&
        !IsJson(request.headers.Get("Content-Type"))) {
      return MessageResponse(
          415, "Unsupported Media Type; send 'Content-Type: application/json'");
    }
    body = ParseDocument(request.body);
    if (!body.ok()) return InvalidJson(body.status());
  }
  std::set<std::string> affected;
  Call call = NewCall(request, host_.CallerOf(request), affected);
  call.query = *std::move(query);
  call.id = std::move(match.id);
  call.name = std::move(match.name);
  call.body = *std::move(body);
  return Run(route, call);
}

Call Api::NewCall(const http::Request& request, rights::Caller caller,
                  std::set<std::string>& affected) {
  static constexpr ApiSteps kSteps;
  return {.engine = engine_,
          .volumes = features_.volumes,
          .operations = features_.operations,
          .projects = features_.projects,
          .ingress = features_.ingress,
          .steps = kSteps,
          .events = *events_,
          .warnings = *warnings_,
          .shell = host_,
          .clock = clock_,
          .rules = options_.rules,
          .request = request,
          .caller = std::move(caller),
          .affected = affected};
}

std::string Api::ReportProblems(const std::string& question) {
  problems::Findings findings =
      problems::FindingsOfLog("marathon", host_.DescribeReplicas());
  findings.secret_users = problems::SecretsInQuestion(question);
  const http::Request request{.target = "/v2/quorate/volumes?deleted=true"};
  std::set<std::string> affected;
  Call call = NewCall(request, rights::Caller(), affected);
  call.query = Query::Parse(request.target).value();
  call.id = "/";
  AddSecretUsers(call, findings.secret_users);
  AddSecretNeeds(call, findings);
  AddProblems(call, clock_.Now() - elected_at_, findings);
  return problems::EncodeReport(question, std::move(findings));
}

std::string Api::BackupMetrics() const {
  return features_.volumes.transfers.plans().Metrics();
}

std::map<std::string, double> Api::Metrics() const {
  std::map<std::string, double> metrics = engine_.Metrics();
  metrics.merge(requests_->Values());
  metrics["marathon.leadership.duration.gauge.seconds"] =
      std::chrono::duration<double>(clock_.Now() - elected_at_).count();
  metrics["marathon.instances.launch-overdue.gauge"] =
      CountOverdue(engine_, clock_.WallNow());
  metrics["marathon.http.event-streams.responses.size.counter.bytes"] =
      static_cast<double>(events_->sent_bytes());
  metrics["marathon.http.event-streams.buffered.gauge.bytes"] =
      static_cast<double>(events_->buffered_bytes());
  metrics["marathon.http.event-streams.active.gauge"] =
      static_cast<double>(events_->subscribers());
  metrics["marathon.http.event-streams.dropped.counter"] =
      static_cast<double>(events_->dropped());
  return metrics;
}

MetricRates Api::Rates() const { return requests_->Rates(); }

}  // namespace quorate::marathon
