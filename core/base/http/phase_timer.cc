#include "core/base/http/phase_timer.h"

#include <chrono>

namespace quorate::http {
namespace {

constexpr size_t kMinBodyBytesPerSecond = 1 << 10;
// For a client that still sends while it is refused: were the connection
// destroyed at once, the refusal would be lost.
constexpr io::Duration kLingerTimeout = std::chrono::seconds(5);

size_t MinBodyBytesIn(io::Duration period) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(period).count();
  return kMinBodyBytesPerSecond * static_cast<size_t>(seconds);
}

}  // namespace

void PhaseTimer::Update(Phase phase, uint64_t requests) {
  if (phase == phase_ && requests == phase_request_) return;
  phase_ = phase;
  phase_request_ = requests;
  if (phase_ == Phase::kIdle) idle_since_ = clock_.Now();
  if (phase_ != Phase::kOthers) StartPhase();
}

io::Duration PhaseTimer::TimeLimit() const {
  switch (phase_) {
    case Phase::kHead:
      return options_.header_timeout;
    case Phase::kBody:
      return options_.body_timeout;
    case Phase::kLinger:
      return kLingerTimeout;
    case Phase::kIdle:
    case Phase::kOthers:
      break;
  }
  return options_.idle_timeout;
}

void PhaseTimer::StartPhase() {
  phase_mark_ = owner_.Progress(phase_);
  const io::Duration limit = TimeLimit();
  deadline_ = clock_.Now() + limit;
  if (timer_armed_ && timer_at_ <= deadline_) return;
  timer_armed_ = true;
  timer_at_ = deadline_;
  timer_ = clock_.RunAfter(limit, [this] { OnTimer(); });
}

void PhaseTimer::OnTimer() {
  timer_armed_ = false;
  if (phase_ == Phase::kOthers) return;
  const io::Duration left = deadline_ - clock_.Now();
  if (left <= io::Duration::zero()) return OnDeadline();
  timer_armed_ = true;
  timer_at_ = deadline_;
  timer_ = clock_.RunAfter(left, [this] { OnTimer(); });
}

void PhaseTimer::OnDeadline() {
  const size_t progress = owner_.Progress(phase_);
  if (phase_ == Phase::kIdle && progress == 0) return;
  if (phase_ == Phase::kBody) {
    if (progress - phase_mark_ >= MinBodyBytesIn(TimeLimit())) {
      return StartPhase();
    }
  } else if (phase_ != Phase::kHead && progress > 0 && progress < phase_mark_) {
    return StartPhase();  // A slow reader is waited for as long as it reads.
  }
  owner_.OnTimeout(phase_);
}

}  // namespace quorate::http
