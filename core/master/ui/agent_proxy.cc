#include "core/master/ui/agent_proxy.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/proxied_request.h"

namespace quorate::master::ui {
namespace {

void CopyHeader(absl::string_view name, const http::Headers& from,
                http::Headers& to) {
  if (const auto value = from.Get(name)) to.Set(name, *value);
}

http::Request RequestToAgent(absl::string_view path,
                             const http::Request& request) {
  http::Request passed{.target = std::string(path)};
  const char* separator = "?";
  for (const char* key :
       {"path", "offset", "length", "rotated", "base64", "history", "lines",
        "since", "until", "search", "tail", "whole", "usage", "service",
        "framework_id"}) {
    const auto it = request.query.find(key);
    if (it == request.query.end()) continue;
    absl::StrAppend(&passed.target, std::exchange(separator, "&"), key, "=",
                    http::PercentEncode(it->second));
  }
  CopyHeader("Authorization", request.headers, passed.headers);
  CopyHeader("Accept-Encoding", request.headers, passed.headers);
  return passed;
}

// The headers of a successful response.
http::Headers HeadersFor(absl::string_view path, const http::Request& request) {
  if (path == "/metrics")
    return {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}};
  const auto file = request.query.find("path");
  if (path != "/files/download" || file == request.query.end()) {
    return {{"Content-Type", "application/json"}};
  }
  const std::string name = file->second.substr(file->second.rfind('/') + 1);
  return {{"Content-Type", "application/octet-stream"},
          {"Content-Disposition", absl::StrCat("attachment; filename*=UTF-8''",
                                               http::PercentEncode(name))}};
}

// `headers` are those for a successful response.
absl::StatusOr<http::ProxiedRequest::Plan> PlanForAgentResponse(
    const http::Response& head, http::Headers headers) {
  if (head.status != 200 && head.status < 400) {
    return absl::InternalError(
        absl::StrCat("it answered with status ", head.status));
  }
  if (head.status != 200) {
    headers = {{"Content-Type", "text/plain; charset=utf-8"}};
  }
  headers.Set("Cache-Control", "no-store");
  headers.Set("Content-Security-Policy", "default-src 'none'; sandbox");
  headers.Set("X-Content-Type-Options", "nosniff");
  CopyHeader("Content-Encoding", head.headers, headers);
  CopyHeader("WWW-Authenticate", head.headers, headers);
  return http::ProxiedRequest::Plan{.headers = std::move(headers),
                                    .body_timeout = AgentProxy::kTimeout};
}

}  // namespace

struct AgentProxy::Exchange {
  http::Responder responder;
  std::optional<http::ProxiedRequest> request;
};

AgentProxy::AgentProxy(io::Clock& clock, io::Network& network)
    : clock_(clock), network_(network) {}

AgentProxy::~AgentProxy() {
  while (!exchanges_.empty()) {
    End(exchanges_.rbegin()->first, 503, "this master has stopped leading");
  }
}

void AgentProxy::Forward(const io::Endpoint& agent, absl::string_view path,
                         const http::Request& request,
                         http::Responder responder) {
  if (exchanges_.size() >= kMaxRequests) {
    return responder.Send(http::Response::Text(
        503, "The master is passing too many requests to agents; try again."));
  }
  const uint64_t id = next_id_++;
  exchanges_[id] = std::make_unique<Exchange>(std::move(responder));
  Exchange& exchange = *exchanges_[id];
  const auto on_head = [headers = HeadersFor(path, request),
                        is_file = absl::StartsWith(path, "/files/")](
                           const http::Response& head,
                           auto) -> absl::StatusOr<http::ProxiedRequest::Plan> {
    // A client would conclude that the master lacks this route, and send its
    // password to the agent.
    if (head.status == 404 && !is_file)
      return absl::InternalError("it answered with status 404");
    return PlanForAgentResponse(head, headers);
  };
  // An export would take 502 for a failover, and wait for each dead agent.
  const int failure = path == "/flags" ? 424 : 502;
  const auto on_end = [this, id, failure](const absl::Status& status) {
    End(id, failure, status.message());
  };
  exchange.request.emplace(clock_, network_, agent,
                           http::ClientOptions{.response_timeout = kTimeout},
                           RequestToAgent(path, request), exchange.responder,
                           http::ProxiedRequest::Callbacks{on_head, on_end});
}

void AgentProxy::End(uint64_t id, int status, absl::string_view cause) {
  const auto node = exchanges_.extract(id);
  Exchange& exchange = *node.mapped();
  if (exchange.request->answered()) return;
  exchange.responder.Send(http::Response::Text(
      status, absl::StrCat("The master could not read from the agent at ",
                           exchange.request->upstream().ToString(), ": ", cause,
                           ". Check that the agent runs and that the "
                           "master can reach that port.")));
}

}  // namespace quorate::master::ui
