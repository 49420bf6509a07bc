#include <glog/logging.h>

#include <memory>
#include <utility>

#include "core/base/backoff.h"
#include "core/protocol/link/link.h"
#include "core/protocol/link/stream_link.h"
#include "io/random.h"

namespace quorate::wire {
namespace {

// An agent's handshake timeout doubles each time that it expires. Otherwise a
// leader with a longer backlog would only ever answer abandoned attempts.
constexpr int kMaxHandshakeDoublings = 3;

class ReconnectingDialer final : public Dialer, public Link::Listener {
 public:
  ReconnectingDialer(io::Clock& clock, io::Network& network, io::Endpoint to,
                     std::function<Handshake()> mine, Options options,
                     uint64_t jitter_seed, Dialer::Listener* listener)
      : clock_(clock),
        network_(network),
        to_(std::move(to)),
        mine_(std::move(mine)),
        options_(options),
        jitter_(jitter_seed),
        backoff_(options.min_backoff, options.max_backoff),
        listener_(listener) {
    timer_ = clock_.RunAfter(io::Duration::zero(), [this] { Dial(); });
  }

  bool Send(absl::string_view payload) override {
    return up_ && link_->Send(payload);
  }
  bool up() const override { return up_; }
  uint32_t version() const override { return up_ ? link_->version() : 0; }

  void OnMessage(absl::string_view payload) override {
    listener_->OnMessage(payload);
  }
  void OnClosed(const absl::Status& reason) override { Lose(reason); }

 private:
  void Dial() {
    connector_ = network_.Connect(
        to_, options_.connect_timeout,
        [this](absl::StatusOr<std::unique_ptr<io::Connection>> connection) {
          if (!connection.ok()) return Lose(connection.status());
          Shake(*std::move(connection));
        });
  }

  void Shake(std::unique_ptr<io::Connection> connection) {
    const Handshake mine = mine_();
    const io::Duration timeout =
        options_.handshake_timeout *
        (mine.purpose == Purpose::kAgent ? 1 << doublings_ : 1);
    timer_ = clock_.RunAfter(timeout, [this] {
      if (doublings_ < kMaxHandshakeDoublings) ++doublings_;
      Lose(absl::DeadlineExceededError("the handshake timed out"));
    });
    link_ = std::make_unique<StreamLink>(std::move(connection));
    link_->Dial(mine, [this](const absl::Status& status) {
      if (!status.ok()) return Lose(status);
      timer_.Cancel();
      up_ = true;
      doublings_ = 0;
      up_since_ = clock_.Now();
      backoff_.Reset();
      NoteRefusal(absl::OkStatus());
      link_->Start(this);
      listener_->OnUp(link_->peer());
    });
  }

  // Dials again after a pause. The lost link is destroyed only then, because
  // this may run inside one of its callbacks.
  void Lose(const absl::Status& reason) {
    io::Duration pause{};
    const bool was_good =
        up_ && clock_.Now() - up_since_ > options_.max_backoff;
    if (!was_good || !options_.redials_at_once) {
      pause = backoff_.NextWithJitter(jitter_);
    }
    timer_ = clock_.RunAfter(pause, [this] {
      link_.reset();
      Dial();
    });
    const bool refused = absl::IsFailedPrecondition(reason) ||
                         absl::IsInvalidArgument(reason) ||
                         absl::IsUnauthenticated(reason);
    if (!up_) NoteRefusal(refused ? reason : absl::OkStatus());
    if (std::exchange(up_, false)) {
      listener_->OnDown(reason);
    } else {
      listener_->OnUnreachable(reason);
    }
  }

  // Reports a rejection once, although every further attempt ends the same way.
  void NoteRefusal(const absl::Status& reason) {
    if (reason == refusal_) return;
    refusal_ = reason;
    LOG_IF(WARNING, !reason.ok())
        << "no link to " << to_.ToString() << ": " << reason.message();
    listener_->OnRefused(reason);
  }

  io::Clock& clock_;
  io::Network& network_;
  const io::Endpoint to_;
  const std::function<Handshake()> mine_;
  const Options options_;
  io::SeededRandom jitter_;
  Backoff backoff_;
  Dialer::Listener* const listener_;
  bool up_ = false;
  int doublings_ = 0;
  io::Instant up_since_;
  absl::Status refusal_;
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<StreamLink> link_;
  io::Timer timer_;
};

}  // namespace

std::unique_ptr<Dialer> NewDialer(io::Clock& clock, io::Network& network,
                                  io::Endpoint to,
                                  std::function<Handshake()> mine,
                                  Dialer::Options options, uint64_t jitter_seed,
                                  Dialer::Listener* listener) {
  return std::make_unique<ReconnectingDialer>(clock, network, std::move(to),
                                              std::move(mine), options,
                                              jitter_seed, listener);
}

}  // namespace quorate::wire
