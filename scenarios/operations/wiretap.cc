#include "scenarios/operations/wiretap.h"

#include <chrono>
#include <deque>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/parser.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"

namespace quorate::scenarios {
namespace {

using Event = http::Parser::Event;

constexpr uint16_t kServerPorts[] = {5050, 5051, 8080, 4400};
constexpr io::Duration kSearchInterval = std::chrono::milliseconds(100);

// The server's end of a connection. It stops reading along at the first byte
// that is not HTTP.
class TappedConnection final : public io::Connection,
                               private io::Connection::Listener {
 public:
  TappedConnection(Wiretap& tap, std::unique_ptr<io::Connection> inner)
      : tap_(tap), inner_(std::move(inner)) {}

  void Start(io::Connection::Listener* listener) override {
    listener_ = listener;
    inner_->Start(this);
  }
  bool Write(absl::string_view bytes) override {
    ReadResponses(bytes);
    return inner_->Write(bytes);
  }
  size_t queued_bytes() const override { return inner_->queued_bytes(); }
  void CloseWrite() override { inner_->CloseWrite(); }
  void PauseReading() override { inner_->PauseReading(); }
  void ResumeReading() override { inner_->ResumeReading(); }
  void Prioritize() override { inner_->Prioritize(); }
  io::Endpoint local() const override { return inner_->local(); }
  io::Endpoint peer() const override { return inner_->peer(); }

 private:
  void OnData(absl::string_view bytes) override {
    ReadRequests(bytes);
    listener_->OnData(bytes);
  }
  void OnEnd() override { listener_->OnEnd(); }
  void OnWritable() override { listener_->OnWritable(); }
  void OnClosed(const absl::Status& reason) override {
    listener_->OnClosed(reason);
  }

  Event Next(http::Parser& parser, absl::string_view& bytes) {
    const Event event = is_http_ ? parser.Next(&bytes) : Event::kError;
    is_http_ = event != Event::kError;
    return is_http_ ? event : Event::kNeedMore;
  }

  void ReadRequests(absl::string_view bytes) {
    for (Event event; (event = Next(requests_, bytes)) != Event::kNeedMore;) {
      if (event == Event::kHead) {
        http::Head head = requests_.TakeHead();
        open_.push_back({.method = std::move(head.method),
                         .target = std::move(head.target),
                         .headers = std::move(head.headers)});
      } else if (event == Event::kBody && !open_.empty()) {
        absl::StrAppend(&open_.back().body, requests_.body());
      }
    }
  }

  void ReadResponses(absl::string_view bytes) {
    if (open_.empty() && responses_.between_messages()) is_http_ = false;
    if (is_http_ && responses_.between_messages() &&
        open_.front().method == "HEAD")
      responses_.ExpectNoBody();
    for (Event event; (event = Next(responses_, bytes)) != Event::kNeedMore;) {
      if (event != Event::kHead || responses_.head().status < 200) continue;
      const http::Request& request = open_.front();
      if (responses_.head().status < 300 && request.method != "GET" &&
          request.method != "HEAD")
        tap_.on_request(local().port, request);
      open_.pop_front();
    }
  }

  Wiretap& tap_;
  const std::unique_ptr<io::Connection> inner_;
  io::Connection::Listener* listener_ = nullptr;
  http::Parser requests_{http::Parser::Kind::kRequest, {}};
  http::Parser responses_{http::Parser::Kind::kResponse, {}};
  std::deque<http::Request> open_;
  bool is_http_ = true;
};

struct TappedAcceptor {
  void operator()(std::unique_ptr<io::Connection> connection) const {
    inner(std::make_unique<TappedConnection>(*tap, std::move(connection)));
  }

  Wiretap* tap;
  io::Network::OnAccepted inner;
};

void TapNewServers(Wiretap& tap, sim::Network& network) {
  for (const auto& [ip, host] : network.hosts()) {
    for (const uint16_t port : kServerPorts) {
      sim::Network::Listening* socket = network.FindListening({ip, port});
      if (socket != nullptr && !socket->on_accepted.target<TappedAcceptor>())
        socket->on_accepted = TappedAcceptor{&tap, socket->on_accepted};
    }
  }
}

}  // namespace

void Wiretap::Attach(sim::World& world) {
  world.AfterEachEvent([this, &world, due = world.now()]() mutable {
    if (world.network == nullptr || world.now() < due) return;
    due = world.now() + kSearchInterval;
    TapNewServers(*this, *world.network);
  });
}

void Wiretap::OnNote(const Note& note) {
  if (note.who == "mesos") on_command(std::string(note.whom));
}

}  // namespace quorate::scenarios
