#include "sim/simulate/cluster/probe_network.h"

#include <chrono>

namespace quorate::whatif {
namespace {

constexpr io::Duration kProbeLatency = std::chrono::microseconds(500);

class PassingConnection final : public io::Connection {
 public:
  PassingConnection(io::Clock& clock, io::Endpoint peer, bool ready)
      : clock_(clock), peer_(std::move(peer)), ready_(ready) {}

  void Start(Listener* listener) override { listener_ = listener; }
  bool Write(absl::string_view) override {
    reply_ = clock_.RunAfter(kProbeLatency, [this] {
      listener_->OnData(
          ready_ ? "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
                 : "HTTP/1.1 299 Starting\r\nContent-Length: 0\r\n\r\n");
    });
    return true;
  }
  size_t queued_bytes() const override { return 0; }
  void CloseWrite() override {}
  void PauseReading() override {}
  void ResumeReading() override {}
  io::Endpoint local() const override { return {}; }
  io::Endpoint peer() const override { return peer_; }

 private:
  io::Clock& clock_;
  const io::Endpoint peer_;
  const bool ready_;
  Listener* listener_ = nullptr;
  io::Timer reply_;
};

struct ProbeAttempt final : io::Connector {
  io::Timer timer;
};

}  // namespace

absl::StatusOr<std::unique_ptr<io::Acceptor>> ProbeNetwork::Listen(
    const io::Endpoint& at, OnAccepted on_accepted) {
  return network_.Listen(at, std::move(on_accepted));
}

std::unique_ptr<io::Connector> ProbeNetwork::Connect(const io::Endpoint& to,
                                                     io::Duration timeout,
                                                     OnConnected on_connected) {
  const Answer answer = oracle_(to);
  if (answer == Answer::kNoProbe) {
    return network_.Connect(to, timeout, std::move(on_connected));
  }
  auto attempt = std::make_unique<ProbeAttempt>();
  attempt->timer = clock_.RunAfter(
      answer == Answer::kSilence ? timeout : kProbeLatency,
      [this, to, answer, done = std::move(on_connected)] {
        if (answer == Answer::kPasses || answer == Answer::kNotReady) {
          return done(std::make_unique<PassingConnection>(
              clock_, to, answer == Answer::kPasses));
        }
        done(answer == Answer::kRefused
                 ? absl::UnavailableError("connection refused")
                 : absl::DeadlineExceededError("the agent does not answer"));
      });
  return attempt;
}

}  // namespace quorate::whatif
