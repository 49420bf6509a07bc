#include "core/marathon/http/api.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/event_stream.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/routes.h"
#include "core/marathon/json/text.h"
#include "core/marathon/views/events.h"

namespace quorate::marathon {
namespace {

constexpr char kEventsPath[] = "/v2/events";

// Clients append absolute ids to a URL that ends in a slash.
std::string CollapseSlashes(absl::string_view path) {
  return absl::StrCat(
      "/", absl::StrJoin(absl::StrSplit(path, '/', absl::SkipEmpty()), "/"));
}

bool HasDotSegment(const std::string& path) {
  const std::string closed = absl::StrCat(path, "/");
  return absl::StrContains(closed, "/./") || absl::StrContains(closed, "/../");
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

}  // namespace

Api::Api(Engine& engine, framework_host::FrameworkHost& host, io::Clock& clock,
         ApiOptions options)
    : engine_(engine),
      host_(host),
      clock_(clock),
      options_(std::move(options)),
      events_(std::make_unique<EventStream>(
          clock, options_.event_stream_max_outstanding_messages,
          [this](bool has_subscribers) {
            if (!has_subscribers) return engine_.SetObserver(nullptr);
            engine_.SetObserver([this](const Event& event) {
              events_->Publish(
                  EventTypeName(event.type), event.time,
                  [&](ObjectWriter& out) { WriteEvent(event, out); });
            });
          })) {}

Api::~Api() {
  if (events_->subscribers() > 0) engine_.SetObserver(nullptr);
}

void Api::Serve(http::Request request, http::Responder responder) {
  const std::string path = CollapseSlashes(request.path);
  if (path == kEventsPath && WantsEvents(request)) {
    if (const absl::StatusOr<Query> query = Query::Parse(request.target);
        query.ok()) {
      const std::vector<std::string> types = query->All("event_type");
      events_->Subscribe(request.peer.ip, {types.begin(), types.end()},
                         std::move(responder));
      return;
    }
  }
  // A std::function must be copyable, and a Responder is not.
  const auto reply =
      std::make_shared<std::pair<http::Responder, http::Response>>(
          std::move(responder), Handle(request, path));
  ++responses_.at(reply->second.status / 100);
  engine_.WhenDurable([reply] { reply->first.Send(std::move(reply->second)); });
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
  return route.handler({.engine = engine_,
                        .events = *events_,
                        .shell = host_,
                        .clock = clock_,
                        .rules = options_.rules,
                        .request = request,
                        .query = *std::move(query),
                        .id = std::move(match.id),
                        .name = std::move(match.name),
                        .body = *std::move(body)});
}

std::map<std::string, double> Api::Metrics() const {
  std::map<std::string, double> metrics = engine_.Metrics();
  for (size_t digit = 2; digit < responses_.size(); ++digit) {
    metrics[absl::StrCat("marathon.http.responses.", digit, "xx.counter")] =
        static_cast<double>(responses_[digit]);
  }
  metrics["marathon.http.event-streams.active.gauge"] =
      static_cast<double>(events_->subscribers());
  metrics["marathon.http.event-streams.dropped.counter"] =
      static_cast<double>(events_->dropped());
  return metrics;
}

}  // namespace quorate::marathon
