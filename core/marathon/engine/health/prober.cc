#include "core/marathon/engine/health/prober.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"
#include "core/base/http/timeout.h"
#include "core/base/mutation.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kStallTick = std::chrono::milliseconds(100);
// A process that keeps stalling must still find the instances that are down.
constexpr int kMaxRepeats = 3;

// Encodes the bytes that a request line cannot hold, and keeps the rest.
std::string RequestTarget(const std::string& path) {
  std::string target = path.starts_with('/') ? "" : "/";
  for (const char c : path) {
    const std::string text(1, c);
    target += c > ' ' && c < 127 ? text : http::PercentEncode(text);
  }
  return target;
}

}  // namespace

class Prober::Request final : public Probe {
 public:
  Request(Prober& prober, ProbeTarget target, bool read_body, Done done)
      : prober_(prober),
        queue_(prober.QueueOf(target.owner)),
        ticket_(prober.next_ticket_++),
        target_(std::move(target)),
        read_body_(read_body),
        done_(std::move(done)) {
    Enqueue();
  }

  ~Request() override { Release(); }

  void Connect() {
    connected_ = true;
    ++prober_.connections_;
    ++queue_.connections;
    stalls_before_ = prober_.CountStalls();
    prober_.WatchForStalls();
    io::Network* network = target_.protocol == ProbeTarget::Protocol::kHttps
                               ? prober_.tls_network_
                               : &prober_.network_;
    if (network == nullptr) {
      return FailAfter({}, absl::UnimplementedError("TLS is not available"));
    }
    const std::chrono::duration<double> seconds = target_.timeout;
    FailAfter(target_.timeout,
              absl::DeadlineExceededError(
                  absl::StrCat("no response from ", target_.endpoint.ToString(),
                               " within ", seconds.count(), " s")));
    if (target_.protocol != ProbeTarget::Protocol::kTcp) return Get(*network);
    connector_ = network->Connect(
        target_.endpoint, target_.timeout,
        [this](const auto& connection) { Finish(connection.status()); });
  }

 private:
  void Enqueue() {
    queue_.waiting.emplace(ticket_, this);
    prober_.AdmitLater();
  }

  void FailAfter(io::Duration delay, const absl::Status& status) {
    timeout_ =
        prober_.clock_.RunAfter(delay, [this, status] { Finish(status); });
  }

  void Get(io::Network& network) {
    client_ = std::make_unique<http::ClientConnection>(
        prober_.clock_, network, target_.endpoint,
        http::ClientOptions{.connect_timeout = target_.timeout,
                            .response_timeout = target_.timeout});
    http::Request request{
        .target = RequestTarget(target_.path),
        .headers = {
            {"Host", absl::StrCat(target_.host, ":", target_.endpoint.port)},
            {"User-Agent", "Marathon"},
            {"Connection", "close"}}};
    client_->SendForStream(
        std::move(request),
        {.on_head = [this](const http::Response& head) { OnHead(head); },
         .on_data = [this](absl::string_view bytes) { OnData(bytes); },
         .on_closed = [this](const absl::Status& end) { Finish(end); }});
  }

  void OnHead(const http::Response& head) {
    response_.status = head.status;
    response_.content_type = head.headers.Get("Content-Type").value_or("");
    if (!read_body_) Finish(absl::OkStatus());
  }

  void OnData(absl::string_view bytes) {
    absl::StrAppend(&response_.body,
                    bytes.substr(0, kMaxBodyBytes - response_.body.size()));
    if (response_.body.size() == kMaxBodyBytes) Finish(absl::OkStatus());
  }

  void Finish(const absl::Status& status) {
    if (!status.ok() && prober_.CountStalls() != stalls_before_ &&
        repeats_++ < kMaxRepeats) {
      Release();
      response_ = {};
      return Enqueue();
    }
    absl::StatusOr<ProbeResponse> result = std::move(response_);
    if (!status.ok()) result = status;
    const Done done = std::move(done_);
    Release();
    done(result);
  }

  void Release() {
    queue_.waiting.erase(ticket_);
    if (!std::exchange(connected_, false)) return;
    --prober_.connections_;
    --queue_.connections;
    prober_.AdmitLater();
    timeout_.Cancel();
    connector_.reset();
    client_.reset();
  }

  Prober& prober_;
  Queue& queue_;
  const uint64_t ticket_;
  const ProbeTarget target_;
  const bool read_body_;
  Done done_;
  bool connected_ = false;
  uint64_t stalls_before_ = 0;
  int repeats_ = 0;
  ProbeResponse response_;
  io::Timer timeout_;
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<http::ClientConnection> client_;
};

Prober::Prober(io::Clock& clock, io::Network& network, io::Network* tls_network,
               PartyOf party_of)
    : clock_(clock),
      network_(network),
      tls_network_(tls_network),
      party_of_(std::move(party_of)) {}

std::unique_ptr<Prober::Probe> Prober::Start(ProbeTarget target, bool read_body,
                                             Done done) {
  return std::make_unique<Request>(*this, std::move(target), read_body,
                                   std::move(done));
}

void Prober::WatchForStalls() {
  if (tick_due_) return;
  tick_due_ = clock_.Now() + kStallTick;
  tick_ = clock_.RunAfter(kStallTick, [this] {
    CountStalls();
    tick_due_.reset();
    if (connections_ > 0) WatchForStalls();
  });
}

uint64_t Prober::CountStalls() {
  if (tick_due_ && clock_.Now() - *tick_due_ > http::Timeout::kStall) {
    ++stalls_;
    tick_due_ = clock_.Now();
  }
  return stalls_;
}

Prober::Queue& Prober::QueueOf(const std::string& owner) {
  budget::Party party;
  if (party_of_ && !Mutated(NamedBug("marathon.probes_have_no_shares"))) {
    party = party_of_(owner);
  }
  Queue& queue = queues_[party.name];
  queue.party = std::move(party);
  return queue;
}

Prober::Queue* Prober::NextQueue() {
  Queue* next = nullptr;
  for (auto& [name, queue] : queues_) {
    if (!queue.waiting.empty() &&
        queue.party.MayTake(kMaxConnections,
                            {queue.connections, connections_}) &&
        (next == nullptr ||
         queue.waiting.begin()->first < next->waiting.begin()->first)) {
      next = &queue;
    }
  }
  return next;
}

void Prober::AdmitLater() {
  const bool idle = std::ranges::all_of(
      queues_, [](const auto& entry) { return entry.second.waiting.empty(); });
  if (idle || std::exchange(admitting_, true)) return;
  admit_ = clock_.RunAfter(io::Duration::zero(), [this] {
    admitting_ = false;
    while (Queue* queue = NextQueue()) {
      queue->waiting.extract(queue->waiting.begin()).mapped()->Connect();
    }
  });
}

}  // namespace quorate::marathon
