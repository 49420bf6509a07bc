#include "core/master/ui/framework_proxy.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/http/proxied_request.h"
#include "core/web/site.h"

namespace quorate::master::ui {
namespace {

constexpr io::Duration kFrameworkConnectTimeout = std::chrono::seconds(3);

bool IsFrameworkApi(absl::string_view target) {
  return absl::StartsWith(target, "/v2/") ||
         absl::StartsWith(target, "/v1/scheduler/") ||
         absl::StartsWith(target, "/quorate/");
}

http::Headers HeadersToFramework(const http::Request& request) {
  http::Headers headers = {{"Quorate-UI", "1"},
                           {"X-Forwarded-For", request.peer.ip}};
  for (const char* name :
       {"Accept", "Accept-Encoding", "Authorization", "Content-Type",
        "X-Requested-With", web::kGuardedHeader}) {
    if (const auto value = request.headers.Get(name)) headers.Set(name, *value);
  }
  return headers;
}

// No response may become a page or a script of the master's origin.
http::ProxiedRequest::Plan PlanForFrameworkResponse(const http::Response& head,
                                                    std::optional<uint64_t>) {
  http::Headers headers = {
      {"Content-Type", "text/plain; charset=utf-8"},
      {"Cache-Control", "no-store"},
      {"Content-Security-Policy", "default-src 'none'; sandbox"},
      {"X-Accel-Buffering", "no"},
      {"X-Content-Type-Options", "nosniff"}};
  for (const char* type : {"application/json", "text/event-stream"}) {
    if (head.headers.Get("Content-Type").value_or("").starts_with(type))
      headers.Set("Content-Type", type);
  }
  for (const char* name :
       {"Content-Encoding", "Marathon-Deployment-Id", "WWW-Authenticate"}) {
    if (const auto value = head.headers.Get(name)) headers.Set(name, *value);
  }
  return {.headers = std::move(headers),
          .collect = head.status == 204 || head.status == 304,
          .body_timeout = FrameworkProxy::kTimeout};
}

}  // namespace

absl::StatusOr<http::Url> ChooseFramework(std::vector<NamedFramework> named,
                                          const std::string& program,
                                          bool sends_login) {
  const auto prefer = [&](const auto& is_better) {
    if (std::ranges::any_of(named, is_better))
      std::erase_if(named, [&](const auto& each) { return !is_better(each); });
  };
  prefer([&](const NamedFramework& each) { return each.principal == program; });
  prefer([](const NamedFramework& each) { return !each.principal.empty(); });
  prefer([](const NamedFramework& each) { return each.connected; });
  if (named.empty()) {
    return absl::NotFoundError(absl::StrCat("No framework named ", program,
                                            " is registered; start it."));
  }
  const auto refuse = [&](absl::string_view cause) {
    return absl::FailedPreconditionError(absl::StrCat(
        "The master passes no requests to ", program, ", because ", cause,
        ". Open its own address from the list of frameworks."));
  };
  if (named.size() > 1) return refuse("several frameworks have that name");
  const NamedFramework& only = named.front();
  if (sends_login && !only.principal.empty() && only.principal != program)
    return refuse(absl::StrCat("its principal is not '", program, "'"));
  const std::optional<http::Url> url = http::ParseUrl(only.webui_url);
  if (!url || !url->is_origin())
    return refuse("its --webui_url is not just a host and a port");
  return *url;
}

struct FrameworkProxy::Exchange {
  http::Responder responder;
  std::string subject;  // "marathon at HOST:PORT"
  bool changes = false;
  http::Request unsent;
  std::unique_ptr<io::Connector> lookup = nullptr;
  std::unique_ptr<http::ProxiedRequest> request = nullptr;
};

FrameworkProxy::FrameworkProxy(io::Clock& clock, io::Network& network)
    : clock_(clock), network_(network) {}

FrameworkProxy::~FrameworkProxy() {
  while (!exchanges_.empty()) {
    End(exchanges_.begin()->first,
        absl::UnavailableError("this master has stopped leading"));
  }
}

void FrameworkProxy::Forward(const std::string& program, const http::Url& url,
                             http::Request request, http::Responder responder) {
  absl::string_view target = request.target;
  if (!absl::ConsumePrefix(&target, "/ui/" + program) ||
      !IsFrameworkApi(target)) {
    return responder.Send(http::Response::Text(
        404, "The master passes on only /v2, /v1/scheduler and /quorate."));
  }
  if (exchanges_.size() >= kMaxRequests) {
    return responder.Send(http::Response::Text(
        503, "The master is passing on too many requests; try again."));
  }
  http::Request passed;
  passed.method = request.method == "HEAD" ? "GET" : request.method;
  passed.target = std::string(target);
  passed.headers = HeadersToFramework(request);
  passed.body = std::move(request.body);
  const uint16_t port = url.EffectivePort(80);
  const bool changes = passed.method != "GET";
  const uint64_t id = next_id_++;
  exchanges_[id] = std::make_unique<Exchange>(
      Exchange{.responder = std::move(responder),
               .subject = absl::StrCat(program, " at ", url.host, ":", port),
               .changes = changes,
               .unsent = std::move(passed)});
  auto lookup = http::ResolveEndpoint(
      network_, url.host, port, /*attempt=*/0,
      [this, id](const auto& address) { Send(id, address); });
  if (exchanges_.contains(id)) exchanges_[id]->lookup = std::move(lookup);
}

void FrameworkProxy::Send(uint64_t id,
                          const absl::StatusOr<io::Endpoint>& address) {
  if (!address.ok()) return End(id, address.status());
  Exchange& exchange = *exchanges_.at(id);
  exchange.request = std::make_unique<http::ProxiedRequest>(
      clock_, network_, *address,
      http::ClientOptions{.connect_timeout = kFrameworkConnectTimeout,
                          .response_timeout = kTimeout},
      std::move(exchange.unsent), exchange.responder,
      http::ProxiedRequest::Callbacks{
          PlanForFrameworkResponse,
          [this, id](const absl::Status& status) { End(id, status); }});
}

void FrameworkProxy::End(uint64_t id, const absl::Status& cause) {
  const auto node = exchanges_.extract(id);
  Exchange& exchange = *node.mapped();
  if (exchange.request && exchange.request->answered()) return;
  const bool in_doubt =
      exchange.changes && exchange.request && exchange.request->connected();
  exchange.responder.Send(http::Response::Text(
      502, absl::StrCat("The master got no answer from ", exchange.subject,
                        ": ", cause.message(),
                        in_doubt ? ". The change may or may not have been made."
                                 : ". If this lasts, check that it runs.")));
}

}  // namespace quorate::master::ui
