#include "core/base/http/server.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/http/session.h"

namespace quorate::http {

struct ServerState : ServerContext {
  std::map<uint64_t, std::shared_ptr<Session>> sessions;
  uint64_t next_id = 0;
};

namespace {

// Choosing takes a pass over all connections, so one pass sheds this fraction.
constexpr size_t kShedOneIn = 16;

// A subscriber has a stream and a second connection for its calls, which cannot
// be recognized before its first call. Unused connections from a subscriber's
// host therefore go last, and of those the newest first.
std::vector<uint64_t> SheddingOrder(const ServerState& state) {
  std::set<absl::string_view> subscribed_hosts;
  for (const auto& [id, session] : state.sessions) {
    if (session->is_streaming()) subscribed_hosts.insert(session->peer_ip());
  }
  std::vector<std::pair<io::Instant, uint64_t>> unrelated;
  std::vector<uint64_t> doubtful;
  for (const auto& [id, session] : state.sessions) {
    if (!session->is_idle() || session->is_held()) continue;
    const bool subscribed = subscribed_hosts.contains(session->peer_ip());
    if (subscribed && session->is_unused()) {
      doubtful.push_back(id);
    } else if (!subscribed || !session->carries_calls()) {
      unrelated.emplace_back(session->idle_since(), id);
    }
  }
  if (unrelated.empty()) return {doubtful.rbegin(), doubtful.rend()};
  std::ranges::sort(unrelated);
  std::vector<uint64_t> order;
  order.reserve(unrelated.size());
  for (const auto& [since, id] : unrelated) order.push_back(id);
  return order;
}

}  // namespace

Responder::Responder(std::unique_ptr<Sink> sink) : sink_(std::move(sink)) {}

Responder::Responder(Responder&&) noexcept = default;

Responder& Responder::operator=(Responder&& other) noexcept {
  if (this == &other) return *this;
  Responder unanswered = std::move(*this);
  sink_ = std::move(other.sink_);
  return *this;
}

Responder::~Responder() {
  if (sink_ != nullptr) Send(Response::Text(500, "500 Internal Server Error."));
}

void Responder::Send(Response response) {
  CHECK(sink_ != nullptr) << "answered twice";
  CHECK_GE(response.status, 200);
  std::exchange(sink_, nullptr)->Send(std::move(response));
}

std::unique_ptr<Stream> Responder::StartStream(int status, Headers headers,
                                               std::optional<uint64_t> length) {
  CHECK(sink_ != nullptr) << "answered twice";
  return std::exchange(sink_, nullptr)
      ->StartStream(status, std::move(headers), length);
}

std::unique_ptr<Stream> Responder::StartDocument(int status, Headers headers) {
  CHECK(sink_ != nullptr) << "answered twice";
  return std::exchange(sink_, nullptr)
      ->StartDocument(status, std::move(headers));
}

Server::Server(io::Clock& clock, ServerOptions options, Handler handler)
    : state_(new ServerState{{.clock = clock,
                              .options = options,
                              .handler = std::move(handler)}}) {}

Server::~Server() {
  state_->stopped = true;
  const auto sessions = std::exchange(state_->sessions, {});
  for (const auto& [id, session] : sessions) session->Stop();
}

void Server::Adopt(std::unique_ptr<io::Connection> connection,
                   absl::string_view first_bytes) {
  if (state_->sessions.size() >= state_->options.max_connections) ShedIdle();
  if (state_->sessions.size() >= state_->options.max_connections) {
    LOG_EVERY_N(WARNING, 1000)
        << "Refused a connection: " << state_->sessions.size() << " are open";
    return;
  }
  const uint64_t id = state_->next_id++;
  auto session = std::make_shared<Session>(
      state_, std::move(connection),
      [state = state_.get(), id] { state->sessions.erase(id); });
  state_->sessions.emplace(id, session);
  session->Start(first_bytes);
}

void Server::StreamBodies(std::function<bool(const Request&)> wanted,
                          StreamingHandler handler) {
  state_->wants_streamed_body = std::move(wanted);
  state_->streaming_handler = std::move(handler);
}

void Server::CheckHeads(
    std::function<std::optional<Response>(const Request&)> check) {
  state_->check_head = std::move(check);
}

void Server::ShedIdle() {
  std::vector<uint64_t> ids = SheddingOrder(*state_);
  ids.resize(std::min(ids.size(), state_->sessions.size() / kShedOneIn + 1));
  LOG_IF_EVERY_N(WARNING, !ids.empty(), 100)
      << "closing " << ids.size() << " idle HTTP connections of "
      << state_->sessions.size() << " to make room for new ones";
  for (const uint64_t id : ids) state_->sessions.extract(id).mapped()->Stop();
}

void Server::SetExecutorRequests(
    std::function<bool(const Request&)> is_allowed) {
  state_->is_executor_request = std::move(is_allowed);
}

size_t Server::connections() const { return state_->sessions.size(); }

}  // namespace quorate::http
