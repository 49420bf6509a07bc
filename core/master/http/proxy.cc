#include "core/master/http/proxy.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/http/proxied_request.h"

namespace quorate::master {
namespace {

using http::Headers;
using http::Request;
using http::Responder;
using http::Response;

// Marks the entry that a master adds to Via: "1.1 10.0.0.1:5050
// (mesos-master)".
constexpr absl::string_view kVia = "(mesos-master)";

// These fields describe one connection, or are generated for the next one.
bool IsHopByHop(absl::string_view name) {
  for (absl::string_view one :
       {"Connection", "Content-Length", "Date", "Expect", "Host", "Keep-Alive",
        "Proxy-Authenticate", "Proxy-Authorization", "Proxy-Connection", "TE",
        "Trailer", "Transfer-Encoding", "Upgrade"}) {
    if (absl::EqualsIgnoreCase(name, one)) return true;
  }
  return false;
}

Headers EndToEndHeaders(const Headers& headers) {
  const std::string named = headers.GetJoined("Connection").value_or("");
  Headers passed;
  for (const auto& [name, value] : headers.fields()) {
    if (!IsHopByHop(name)) passed.Add(name, value);
  }
  for (absl::string_view name : absl::StrSplit(named, ',')) {
    passed.Remove(absl::StripAsciiWhitespace(name));
  }
  return passed;
}

bool WasForwarded(const Request& request) {
  return absl::StrContains(request.headers.GetJoined("Via").value_or(""), kVia);
}

// A response without a length is an event stream, which may be silent for long.
http::ProxiedRequest::Plan PlanForLeaderResponse(
    const Response& head, std::optional<uint64_t> length) {
  if (!length) return {.headers = EndToEndHeaders(head.headers)};
  return {.headers = EndToEndHeaders(head.headers),
          .collect = *length <= LeaderProxy::kMaxCollectedBytes,
          .body_timeout = LeaderProxy::kTimeout};
}

}  // namespace

struct LeaderProxy::Forwarded {
  Responder responder;
  size_t body_bytes;  // Its share of body_bytes_, until the leader responds.
  std::optional<http::ProxiedRequest> request;
};

absl::StatusOr<io::Endpoint> AddressOf(const mesos::v1::MasterInfo& master) {
  return io::ParseEndpoint(
      absl::StrCat(master.address().ip(), ":", master.address().port()));
}

LeaderProxy::LeaderProxy(io::Clock& clock, io::Network& network,
                         io::Endpoint me)
    : clock_(clock), network_(network), me_(std::move(me)) {}

LeaderProxy::~LeaderProxy() = default;

void LeaderProxy::Forward(const io::Endpoint& leader, Request request,
                          Responder responder) {
  if (WasForwarded(request)) {
    return responder.Send(Response::Text(
        503, "This master does not lead; another one thought so"));
  }
  if (forwards_.size() >= kMaxRequests ||
      body_bytes_ + request.body.size() > kMaxBodyBytes) {
    return responder.Send(Response::Text(
        503,
        "This master does not lead, and has too much to pass on to the "
        "leading one"));
  }
  Request passed;
  // This master's own server omits the body of a response to HEAD.
  passed.method = request.method == "HEAD" ? "GET" : std::move(request.method);
  passed.target = std::move(request.target);
  passed.headers = EndToEndHeaders(request.headers);
  passed.headers.Remove("Content-Encoding");  // The body is decoded by now.
  passed.headers.Add("Via", absl::StrCat("1.1 ", me_.ToString(), " ", kVia));
  passed.body = std::move(request.body);
  const uint64_t id = next_id_++;
  body_bytes_ += passed.body.size();
  forwards_[id] =
      std::make_unique<Forwarded>(std::move(responder), passed.body.size());
  Forwarded& forwarded = *forwards_[id];
  const auto on_head = [this, &forwarded](const Response& head, auto length) {
    body_bytes_ -= std::exchange(forwarded.body_bytes, 0);
    return PlanForLeaderResponse(head, length);
  };
  const auto on_end = [this, id](const absl::Status& status) {
    End(id, status.message());
  };
  forwarded.request.emplace(clock_, network_, leader,
                            http::ClientOptions{.response_timeout = kTimeout},
                            std::move(passed), forwarded.responder,
                            http::ProxiedRequest::Callbacks{on_head, on_end});
}

void LeaderProxy::OnLeader(const io::Endpoint& leader) {
  for (auto next = forwards_.begin(); next != forwards_.end();) {
    const auto& [id, forwarded] = *next++;  // End erases the entry.
    if (forwarded->request->upstream() != leader) {
      End(id, "the leading master has changed");
    }
  }
}

void LeaderProxy::End(uint64_t id, absl::string_view cause) {
  const auto node = forwards_.extract(id);
  Forwarded& forwarded = *node.mapped();
  body_bytes_ -= forwarded.body_bytes;
  if (forwarded.request->answered()) return;
  forwarded.responder.Send(Response::Text(
      502,
      absl::StrCat("This master does not lead, and could not ask the "
                   "leading one, at ",
                   forwarded.request->upstream().ToString(), ": ", cause)));
}

}  // namespace quorate::master
