#include "core/master/ui/framework_proxy.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/http/proxied_request.h"

namespace quorate::master::ui {
namespace {

constexpr http::ClientOptions kFrameworkClient = {
    .connect_timeout = std::chrono::seconds(3),
    .response_timeout = FrameworkProxy::kTimeout};

bool IsFrameworkApi(absl::string_view target) {
  return absl::StartsWith(target, "/v2/") ||
         absl::StartsWith(target, "/v1/scheduler/") ||
         absl::StartsWith(target, "/quorate/");
}

http::Headers HeadersToFramework(const http::Request& request) {
  http::Headers headers = {{"Quorate-UI", "1"},
                           {"X-Forwarded-For", request.peer.ip}};
  for (const char* name : {"Accept", "Accept-Encoding", "Authorization",
                           "Content-Type", "X-Requested-With"}) {
    if (const auto value = request.headers.Get(name)) headers.Set(name, *value);
  }
  return headers;
}

// No response may become a page or a script of the master's origin.
http::ProxiedRequest::Plan PlanForFrameworkResponse(
    const http::Response& head) {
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
  for (const char* name : {"Content-Encoding", "Marathon-Deployment-Id",
                           "Quorate-Codes", "WWW-Authenticate"}) {
    if (const auto value = head.headers.Get(name)) headers.Set(name, *value);
  }
  if (const auto warnings = head.headers.GetJoined("Warning"))
    headers.Set("Warning", *warnings);
  return {.headers = std::move(headers),
          .collect = head.status == 204 || head.status == 304,
          .body_timeout = FrameworkProxy::kTimeout};
}

}  // namespace

absl::StatusOr<http::Url> ChooseFramework(std::vector<NamedFramework> named,
                                          const std::string& program,
                                          const auth::Config& security,
                                          bool relay_without_logins) {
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
  if (!security.frameworks &&
      (security.http_readonly || security.http_readwrite)) {
    return refuse(
        "without --authenticate_http_frameworks anyone could take that name");
  }
  if (!security.frameworks && !relay_without_logins)
    return refuse("it has neither logins nor --relay_without_logins");
  if (security.frameworks && only.principal != program)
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
  std::unique_ptr<http::ClientConnection> login_check = nullptr;
  bool logins_differ = false;
};

FrameworkProxy::FrameworkProxy(io::Clock& clock, io::Network& network,
                               bool with_logins)
    : clock_(clock), network_(network), with_logins_(with_logins) {}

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
  if (!with_logins_) passed.headers.Remove("Authorization");
  passed.body = std::move(request.body);
  const uint16_t port = url.EffectivePort(80);
  const bool changes = passed.method != "GET";
  const uint64_t id = next_id_++;
  exchanges_[id] = std::make_unique<Exchange>(
      Exchange{.responder = std::move(responder),
               .subject = absl::StrCat(program, " at ", url.host, ":", port),
               .changes = changes,
               .unsent = std::move(passed)});
  auto lookup = http::ResolveEndpoint(network_, url.host, port, /*attempt=*/0,
                                      [this, id](const auto& address) {
                                        if (!address.ok())
                                          return End(id, address.status());
                                        CheckLoginsAndSend(id, *address);
                                      });
  if (exchanges_.contains(id)) exchanges_[id]->lookup = std::move(lookup);
}

void FrameworkProxy::CheckLoginsAndSend(uint64_t id,
                                        const io::Endpoint& address) {
  std::erase_if(checked_, [&](const auto& each) {
    return clock_.Now() - each.second >= kLoginCheckInterval;
  });
  if (!with_logins_ || checked_.contains(address)) return Send(id, address);
  Exchange& exchange = *exchanges_.at(id);
  exchange.login_check = std::make_unique<http::ClientConnection>(
      clock_, network_, address, kFrameworkClient);
  http::Request anonymous;
  anonymous.method = "GET";
  anonymous.target = "/v2/leader";  // Chronos asks for a login on any path.
  exchange.login_check->Send(
      std::move(anonymous),
      [this, id, address,
       &exchange](const absl::StatusOr<http::Response>& response) {
        if (!response.ok()) return End(id, response.status());
        exchange.logins_differ = response->status != 401;
        if (exchange.logins_differ) return End(id, absl::CancelledError());
        checked_[address] = clock_.Now();
        Send(id, address);
        exchange.login_check = nullptr;
      });
}

void FrameworkProxy::Send(uint64_t id, const io::Endpoint& address) {
  Exchange& exchange = *exchanges_.at(id);
  const auto plan = [this, &exchange](const http::Response& head,
                                      std::optional<uint64_t>)
      -> absl::StatusOr<http::ProxiedRequest::Plan> {
    exchange.logins_differ = !with_logins_ && head.status == 401;
    if (exchange.logins_differ) return absl::CancelledError();
    return PlanForFrameworkResponse(head);
  };
  exchange.request = std::make_unique<http::ProxiedRequest>(
      clock_, network_, address, kFrameworkClient, std::move(exchange.unsent),
      exchange.responder,
      http::ProxiedRequest::Callbacks{
          plan, [this, id](const absl::Status& status) { End(id, status); }});
}

void FrameworkProxy::End(uint64_t id, const absl::Status& cause) {
  const auto node = exchanges_.extract(id);
  Exchange& exchange = *node.mapped();
  if (exchange.request && exchange.request->answered()) return;
  if (exchange.logins_differ) {
    return exchange.responder.Send(http::Response::Text(
        501,
        absl::StrCat(
            "The master passes no requests to ", exchange.subject,
            ", because only ", with_logins_ ? "the master" : "that framework",
            " asks for a login. Give both logins, or open its own address.")));
  }
  const bool in_doubt =
      exchange.changes && exchange.request && exchange.request->connected();
  exchange.responder.Send(http::Response::Text(
      502, absl::StrCat("The master got no answer from ", exchange.subject,
                        ": ", cause.message(),
                        in_doubt ? ". The change may or may not have been made."
                                 : ". If this lasts, check that it runs.")));
}

}  // namespace quorate::master::ui
