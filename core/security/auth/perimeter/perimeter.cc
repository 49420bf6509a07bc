#include "core/security/auth/perimeter/perimeter.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/flags/text.h"
#include "core/network/addresses/addresses.h"
#include "core/network/addresses/public_address.h"

namespace quorate::auth {
namespace {

// A refused agent tries again well within this time.
constexpr io::Duration kRefusalLifetime = std::chrono::seconds(30);
// Scanners reach a public port all day.
constexpr io::Duration kLogInterval = std::chrono::seconds(10);

}  // namespace

bool RequiresLogins(const Config& config, Server server) {
  return config.http_readonly && config.http_readwrite &&
         (server != Server::kMaster || config.frameworks) &&
         (server != Server::kAgent || config.executors);
}

absl::StatusOr<std::vector<std::string>> ParseNetworks(absl::string_view list) {
  std::vector<std::string> networks = flags::SplitList(list, ", \n");
  for (const std::string& network : networks) {
    if (overlay::Range::Parse(network)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "'", flags::Printable(network),
        "' is neither an IPv4 address nor a network such as 203.0.113.0/24, "
        "whose last bits are 0"));
  }
  return networks;
}

bool NetworksContain(const std::vector<std::string>& networks,
                     absl::string_view ip) {
  const std::optional<overlay::Address> address = overlay::ParseAddress(ip);
  return address && std::ranges::any_of(networks, [&](const auto& network) {
           if (network.find('/') == network.npos) return network == ip;
           const auto range = overlay::Range::Parse(network);
           return range && range->Contains(*address);
         });
}

// A connection that waits for the list of the cluster's hosts.
struct Perimeter::Waiting final : io::Connection::Listener {
  void OnData(absl::string_view bytes) override {
    first.append(bytes.data(), bytes.size());
  }
  void OnEnd() override { has_ended = true; }
  void OnClosed(const absl::Status&) override { has_ended = true; }

  std::unique_ptr<io::Connection> connection;
  std::string first;
  bool has_ended = false;
};

Perimeter::Perimeter(io::Environment& environment, const Config& config,
                     Server server,
                     std::vector<election::NamedMaster> configured,
                     OwnHosts* hosts)
    : environment_(environment),
      config_(config),
      server_(server),
      configured_(std::move(configured)),
      hosts_(hosts),
      refusals_(environment.clock(),
                {.max_connections = 100, .max_total_request_bytes = 1 << 20},
                [this](const http::Request& request, http::Responder reply) {
                  reply.Send(Refusal(request));
                }) {
  refusals_.CheckHeads(std::bind_front(&Perimeter::Refusal, this));
}

Perimeter::~Perimeter() = default;

wire::Port::Callbacks Perimeter::Guard(wire::Port::Callbacks callbacks) {
  callbacks.on_http = GuardHttp(std::move(callbacks.on_http));
  callbacks.admit_link = std::bind_front(&Perimeter::AdmitLink, this);
  return callbacks;
}

Perimeter::OnHttp Perimeter::GuardHttp(OnHttp serve) {
  if (RequiresLogins(config_, server_)) return serve;
  serve_ = std::move(serve);
  return std::bind_front(&Perimeter::OnConnection, this);
}

// A machine that dials one of its own addresses also connects from that one.
bool Perimeter::IsTrusted(const io::Connection& connection) {
  const std::string ip = connection.peer().ip;
  if (!overlay::ParseAddress(ip)) return false;
  if (!overlay::IsPublicAddress(ip) || ip == connection.local().ip ||
      NetworksContain(config_.trusted_networks, ip)) {
    return true;
  }
  if (!names_) names_.emplace(environment_, configured_, [] {});
  if (std::ranges::count(names_->Endpoints(), ip, &io::Endpoint::ip) > 0)
    return true;
  names_->Refresh();
  return false;
}

bool Perimeter::IsOwnHost(const std::string& ip) {
  return hosts_ != nullptr && NetworksContain(hosts_->Networks(), ip);
}

// An old list admits nobody before it is refreshed, because a removed host's
// address may have been reassigned by now.
void Perimeter::OnConnection(std::unique_ptr<io::Connection> connection,
                             std::string first) {
  if (IsTrusted(*connection))
    return serve_(std::move(connection), std::move(first));
  if (hosts_ == nullptr || !hosts_->Refresh([this] { OnRefreshed(); }) ||
      waiting_.size() >= kMaxWaiting) {
    return Judge(std::move(connection), std::move(first));
  }
  Waiting& waiting = *waiting_.emplace_back(std::make_unique<Waiting>());
  waiting.connection = std::move(connection);
  waiting.first = std::move(first);
  waiting.connection->Start(&waiting);
  waiting.connection->PauseReading();
}

void Perimeter::OnRefreshed() {
  for (const auto& waiting : std::exchange(waiting_, {})) {
    if (waiting->has_ended) continue;
    waiting->connection->ResumeReading();
    Judge(std::move(waiting->connection), std::move(waiting->first));
  }
}

void Perimeter::Judge(std::unique_ptr<io::Connection> connection,
                      std::string first) {
  if (IsOwnHost(connection->peer().ip))
    return serve_(std::move(connection), std::move(first));
  refusals_.Adopt(std::move(connection), first);
}

// A detector learns only which master leads, as it does in a secured cluster.
// A refused agent thus finds the leader, which then reports it as a problem.
absl::Status Perimeter::AdmitLink(const io::Connection& connection,
                                  const wire::Handshake& peer) {
  const bool is_agent = peer.purpose == wire::Purpose::kAgent;
  const std::string ip = connection.peer().ip;
  if (peer.purpose == wire::Purpose::kDetector ||
      (is_agent ? config_.agents : config_.replicas) || IsTrusted(connection) ||
      (hosts_ != nullptr && hosts_->IsMember(peer))) {
    return absl::OkStatus();
  }
  // A link does not wait for the list, because its peer dials again.
  if (hosts_ != nullptr) hosts_->Refresh([this] { OnRefreshed(); });
  if (IsOwnHost(ip)) return absl::OkStatus();
  if (is_agent) NoteRefusedAgent(ip);
  return absl::UnauthenticatedError(Explain(ip));
}

void Perimeter::NoteRefusedAgent(const std::string& ip) {
  const io::Instant now = environment_.clock().Now();
  std::erase_if(refused_agents_,
                [now](const auto& each) { return each.second <= now; });
  if (refused_agents_.size() < kMaxRefusedAgents ||
      refused_agents_.contains(ip)) {
    refused_agents_[ip] = now + kRefusalLifetime;
  }
}

std::vector<std::string> Perimeter::RefusedAgents() {
  std::vector<std::string> ips;
  for (const auto& [ip, expiry] : refused_agents_) {
    if (expiry > environment_.clock().Now() && !IsOwnHost(ip))
      ips.push_back(ip);
  }
  return ips;
}

http::Response Perimeter::Refusal(const http::Request& request) {
  const bool is_in_doubt = hosts_ != nullptr && !hosts_->IsComplete();
  const std::string message = absl::StrCat(
      is_in_doubt ? "the cluster's hosts are unknown until a master leads; "
                  : "",
      Explain(request.peer.ip));
  const io::Instant now = environment_.clock().Now();
  if (!logged_at_ || now - *logged_at_ >= kLogInterval) {
    logged_at_ = now;
    LOG(WARNING) << "refused a request: " << message;
  }
  // Clients of Marathon and Chronos show an error only in this form.
  std::string body;
  json::JsonWriter(&body)
      .StartObject()
      .Key("message")
      .String(message)
      .EndObject();
  http::Response response = http::Response::Json(std::move(body));
  response.status = is_in_doubt ? 503 : 403;
  response.headers.Set("Connection", "close");
  return response;
}

std::string Perimeter::Explain(const std::string& ip) const {
  return absl::StrCat(
      ip,
      " is a public address, and this port is closed to those because it "
      "serves callers without a login; to admit it, start ",
      hosts_ == nullptr            ? "this program"
      : server_ == Server::kMaster ? "the masters"
                                   : "the masters (or this program, if it has "
                                     "no login to read their list)",
      " with --trusted_networks=", ip);
}

}  // namespace quorate::auth
