#include "core/base/http/session.h"

#include <chrono>
#include <utility>

#include "core/base/http/postponed_body.h"

namespace quorate::http {
namespace {

// Limits one turn of pipelined requests, so that other connections can run.
constexpr io::Duration kMaxTurn = std::chrono::milliseconds(5);

}  // namespace

Session::Session(std::shared_ptr<ServerContext> context,
                 std::unique_ptr<io::Connection> connection,
                 std::function<void()> on_finished)
    : context_(std::move(context)),
      on_finished_(std::move(on_finished)),
      connection_(std::move(connection)),
      pipeline_(*context_, connection_, *this),
      reader_(context_, pipeline_),
      limits_(context_->clock, context_->options, *this) {}

void Session::Start(absl::string_view first_bytes) {
  const auto self = shared_from_this();
  connection_->Start(this);
  Read(first_bytes);
}

bool Session::is_idle() const {
  return connection_ != nullptr && !reading_ &&
         CurrentPhase() == Phase::kIdle && connection_->queued_bytes() == 0;
}

void Session::OnData(absl::string_view bytes) {
  const auto self = shared_from_this();
  if (pipeline_.sealed()) return;
  paused_ ? reader_.Defer(bytes) : Read(bytes);
}

void Session::OnEnd() {
  const auto self = shared_from_this();
  pipeline_.OnPeerEnded();
  if (connection_ != nullptr && !paused_) reader_.OnInputEnd();
}

void Session::OnWritable() {
  const auto self = shared_from_this();
  pipeline_.OnWritable();
  ReadPaused();
}

void Session::OnClosed(const absl::Status&) { Cut(); }

// The handler runs in here: afterwards the session may be over.
void Session::Read(absl::string_view input) {
  reading_ = true;
  const io::Instant end = context_->clock.Now() + kMaxTurn;
  if (reader_.is_postponed() && !pipeline_.sealed()) reader_.CheckHead();
  while (connection_ != nullptr && !pipeline_.sealed()) {
    if (reader_.is_postponed() ||
        (reader_.between_requests() &&
         (!pipeline_.HasRoom() ||
          (!input.empty() && context_->clock.Now() >= end)))) {
      paused_ = true;
      reader_.Defer(input);
      connection_->PauseReading();
      break;
    }
    if (!reader_.Step(&input)) break;
  }
  reading_ = false;
  if (connection_ == nullptr) return;
  reader_.ChargeInput();
  if (connection_ == nullptr) return;
  if (pipeline_.peer_ended() && !paused_) reader_.OnInputEnd();
  ReadLater();
  UpdatePhase();
}

// Not from inside a Send: the handler of the next request would run in the
// middle of another's.
void Session::ReadLater() {
  if (!paused_ || reading_ || connection_ == nullptr || !pipeline_.HasRoom())
    return;
  const io::Duration delay =
      reader_.is_postponed() ? kPostponeTime : io::Duration::zero();
  next_turn_ = context_->clock.RunAfter(delay, [this] {
    const auto self = shared_from_this();
    ReadPaused();
  });
}

void Session::ReadPaused() {
  if (!paused_ || connection_ == nullptr || !pipeline_.HasRoom()) return;
  paused_ = false;
  connection_->ResumeReading();
  const std::string input = reader_.TakeDeferred();
  Read(input);
}

void Session::OnAdvanced() {
  reader_.ContinueIfDue();
  ReadLater();
  if (!reading_) UpdatePhase();
}

void Session::CloseWrite() {
  reader_.TakeDeferred();
  reader_.UpdateShare();
  if (std::exchange(paused_, false)) connection_->ResumeReading();
  connection_->CloseWrite();
  UpdatePhase();
}

void Session::Disconnect() {
  connection_ = nullptr;
  reader_.OnCut();
  pipeline_.OnCut();
  limits_.Stop();
  next_turn_.Cancel();
}

void Session::Stop() {
  Disconnect();
  for (const auto& exchange : pipeline_.TakeAll()) {
    exchange->on_closed = nullptr;
    exchange->on_writable = nullptr;
  }
}

// The callbacks of streams run later: Cut is called from inside other calls.
void Session::Cut() {
  if (connection_ == nullptr) return;
  Disconnect();
  next_turn_ =
      context_->clock.RunAfter(io::Duration::zero(), [this] { Finish(); });
}

void Session::Finish() {
  const auto self = shared_from_this();
  on_finished_();
  const auto exchanges = pipeline_.TakeAll();
  reader_.EndStreamedBody(absl::UnavailableError("the connection broke"));
  for (const auto& exchange : exchanges) {
    if (context_->stopped) return;
    exchange->on_writable = nullptr;
    const auto on_closed = std::exchange(exchange->on_closed, nullptr);
    if (on_closed) on_closed();
  }
}

Session::Phase Session::CurrentPhase() const {
  if (pipeline_.closing()) return Phase::kLinger;
  if (!pipeline_.sealed() && !paused_) {
    if (reader_.awaits_head()) return Phase::kHead;
    if (reader_.awaits_body()) return Phase::kBody;
  }
  return pipeline_.empty() && !reader_.is_postponed() ? Phase::kIdle
                                                      : Phase::kOthers;
}

void Session::UpdatePhase() {
  if (connection_ == nullptr) return;
  limits_.Update(CurrentPhase(), reader_.requests());
}

size_t Session::Progress(Phase phase) const {
  return phase == Phase::kBody ? reader_.body_bytes()
                               : connection_->queued_bytes();
}

void Session::OnTimeout(Phase phase) {
  const auto self = shared_from_this();
  if (phase == Phase::kHead) {
    reader_.Fail(408, "the header did not arrive in time");
  } else if (phase == Phase::kBody) {
    reader_.Fail(408, "the body did not arrive in time");
  } else {
    Cut();
  }
}

}  // namespace quorate::http
