#include "core/protocol/link/stream_link.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::wire {
namespace {

// A handshake is small; nothing larger is buffered for an unknown peer.
constexpr size_t kMaxHandshakeBytes = 4 << 10;

}  // namespace

StreamLink::StreamLink(std::unique_ptr<io::Connection> connection)
    : connection_(std::move(connection)),
      peer_address_(connection_->peer()),
      decoder_(std::make_shared<FrameDecoder>(kMaxHandshakeBytes)) {}

StreamLink::~StreamLink() { *alive_ = false; }

void StreamLink::JoinBudget(io::Clock& clock,
                            std::shared_ptr<MemoryBudget> budget) {
  budget_ = std::move(budget);
  share_.emplace(
      budget_, MemoryBudget::Holder{.measure = [this] { return HeldBytes(); },
                                    .evict = [this, &clock] { Evict(clock); }});
}

size_t StreamLink::HeldBytes() const {
  if (connection_ == nullptr) return 0;
  return decoder_->buffered_bytes() + connection_->queued_bytes();
}

void StreamLink::Charge() {
  if (budget_ == nullptr) return;
  share_->Set(HeldBytes());
  budget_->Enforce();
}

// This runs inside a call on any link, so the listener is notified later.
void StreamLink::Evict(io::Clock& clock) {
  // A handshake holds little, and has a deadline of its own.
  if (!shaken_) return;
  const absl::Status reason = absl::ResourceExhaustedError(absl::StrCat(
      "the link has stalled with ", HeldBytes(),
      " bytes buffered, and all links together hold too much memory"));
  LOG(WARNING) << "closing the link of " << peer_address_.ToString() << ": "
               << reason.message();
  connection_ = nullptr;
  decoder_ = std::make_shared<FrameDecoder>();
  share_->Set(0);
  if (std::exchange(closed_, true)) return;
  report_eviction_ = clock.RunAfter(io::Duration::zero(),
                                    [this, reason] { ReportClosed(reason); });
}

void StreamLink::Dial(const Handshake& mine, OnReady ready) {
  mine_ = mine;
  ready_ = std::move(ready);
  challenge_ =
      std::make_unique<Challenge>(mine.authenticator, mine.purpose,
                                  io::SecurityOf(*connection_).channel_binding);
  WriteHandshakeFrame(challenge_->Offer(EncodeHandshake(mine)));
  connection_->Start(this);
}

void StreamLink::Accept(absl::string_view after_greeting, Answer answer,
                        OnReady ready) {
  answer_ = std::move(answer);
  ready_ = std::move(ready);
  greeted_ = true;
  decoder_->Add(after_greeting);
  connection_->Start(this);
  Drain();
}

void StreamLink::Start(Link::Listener* listener) {
  listener_ = listener;
  if (shaken_ && !closed_) {
    connection_->ResumeReading();
    Drain();
  }
}

bool StreamLink::Send(absl::string_view payload) {
  if (payload.size() > kMaxFrameBytes) {
    LOG(ERROR) << "not sending a message of " << payload.size() << " bytes to "
               << peer_address_.ToString() << ": it is too large";
    return false;
  }
  if (closed_ || connection_->queued_bytes() > kMaxQueuedBytes) return false;
  if (share_) share_->Set(HeldBytes());  // Notes whether the peer has read.
  connection_->Write(outgoing_ ? EncodeFrame(outgoing_->Sign(payload))
                               : EncodeFrame(payload));
  Charge();
  return true;
}

void StreamLink::OnData(absl::string_view bytes) {
  if (closed_) return;
  if (!greeted_) {
    absl::Status greeted = Greet(&bytes);
    if (!greeted.ok()) return Close(greeted);
    if (!greeted_) return;
  }
  decoder_->Add(bytes);
  const std::shared_ptr<bool> alive = alive_;
  Drain();
  if (!*alive) return;
  decoder_->Compact();
  Charge();
}

// Takes the peer's greeting off the front, as far as it has come.
absl::Status StreamLink::Greet(absl::string_view* bytes) {
  if (greeting_.empty() &&
      absl::StartsWith(*bytes, io::kTlsRequiredStatusLine)) {
    return absl::UnauthenticatedError(
        "the peer requires TLS; set --ssl_enabled or LIBPROCESS_SSL_ENABLED");
  }
  const size_t take =
      std::min(bytes->size(), kGreeting.size() - greeting_.size());
  greeting_.append(bytes->data(), take);
  bytes->remove_prefix(take);
  if (!absl::StartsWith(kGreeting, greeting_)) {
    return absl::InvalidArgumentError(
        "the peer does not speak Quorate's protocol");
  }
  greeted_ = greeting_.size() == kGreeting.size();
  return absl::OkStatus();
}

void StreamLink::Drain() {
  const std::shared_ptr<bool> alive = alive_;
  const std::shared_ptr<FrameDecoder> decoder = decoder_;
  absl::string_view payload;
  // Without a listener frames wait in the decoder, and reading is paused.
  while (!closed_ && (!shaken_ || listener_ != nullptr)) {
    absl::StatusOr<bool> next = decoder->Next(&payload);
    if (!next.ok() && !shaken_) {
      return Close(absl::InvalidArgumentError(
          absl::StrCat("the peer does not speak Quorate's protocol: ",
                       next.status().message())));
    }
    if (!next.ok()) return Close(next.status());
    if (!*next) return;
    if (shaken_) {
      if (incoming_ && !incoming_->Verify(&payload)) {
        return Close(absl::DataLossError("a frame with a wrong signature"));
      }
      listener_->OnMessage(payload);
    } else {
      absl::Status shaken = OnHandshakeFrame(payload);
      if (!*alive) return;
      if (answer_ && absl::IsUnauthenticated(shaken)) {
        WriteHandshakeFrame(EncodeRefusal(shaken.message()));
      }
      if (!shaken.ok()) return Close(shaken);
      if (challenge_->done()) BecomeReady(absl::OkStatus());
    }
    if (!*alive) return;
  }
}

void StreamLink::WriteHandshakeFrame(absl::string_view payload) {
  if (!std::exchange(has_greeted_, true)) connection_->Write(kGreeting);
  connection_->Write(EncodeFrame(payload));
}

absl::Status StreamLink::OnHandshakeFrame(absl::string_view payload) {
  if (!answer_) {
    RETURN_IF_ERROR(CheckNotRefused(payload));
  }
  return version_ == 0 ? OnHandshake(payload) : ContinueChallenge(payload);
}

absl::Status StreamLink::AnswerHandshake(absl::string_view payload) {
  const io::ConnectionSecurity& security = io::SecurityOf(*connection_);
  if (!security.executor_only.empty()) {
    return absl::UnauthenticatedError(security.executor_only);
  }
  // A detector only learns the leader's address, as an HTTP client can.
  if (!security.http_only.empty() && peer_.purpose != Purpose::kDetector) {
    return absl::UnauthenticatedError(security.http_only);
  }
  ASSIGN_OR_RETURN(mine_, answer_(peer_));
  challenge_ = std::make_unique<Challenge>(mine_.authenticator, peer_.purpose,
                                           security.channel_binding);
  const auto answer = challenge_->Answer(payload, EncodeHandshake(mine_));
  // Answer even a peer of another version or cluster, so that it can log why.
  if (answer.ok()) WriteHandshakeFrame(*answer);
  return answer.status();
}

absl::Status StreamLink::ContinueChallenge(absl::string_view payload) {
  const absl::StatusOr<std::string> reply = challenge_->OnFrame(payload);
  if (reply.ok() && !reply->empty()) WriteHandshakeFrame(*reply);
  return reply.status();
}

void StreamLink::FinishChallenge() {
  const std::unique_ptr<Challenge> challenge = std::move(challenge_);
  peer_.principal = challenge->principal();
  if (challenge->session_key().empty() || io::SecurityOf(*connection_).tls) {
    return;
  }
  outgoing_.emplace(challenge->session_key(), /*from_dialer=*/!answer_);
  incoming_.emplace(challenge->session_key(), /*from_dialer=*/!!answer_);
}

absl::Status StreamLink::OnHandshake(absl::string_view payload) {
  ASSIGN_OR_RETURN(peer_, DecodeHandshake(payload));
  if (answer_) {
    RETURN_IF_ERROR(AnswerHandshake(payload));
  }
  ASSIGN_OR_RETURN(version_, CommonVersion(mine_.versions, peer_.versions));
  if (!mine_.cluster_id.empty() && !peer_.cluster_id.empty() &&
      mine_.cluster_id != peer_.cluster_id) {
    return absl::FailedPreconditionError(
        absl::StrCat("the peer at ", connection_->peer().ToString(),
                     " belongs to another cluster"));
  }
  return answer_ ? absl::OkStatus() : ContinueChallenge(payload);
}

void StreamLink::BecomeReady(const absl::Status& status) {
  if (status.ok()) {
    shaken_ = true;
    FinishChallenge();
    // Detectors are anonymous, and only listen.
    if (!answer_ || peer_.purpose != Purpose::kDetector) {
      decoder_->set_max_frame_bytes(kMaxFrameBytes +
                                    (incoming_ ? FrameSigner::kTagBytes : 0));
    }
    // The log's leader needs its heartbeat replies in time to keep leading.
    if (peer_.purpose == Purpose::kLog) connection_->Prioritize();
    if (listener_ == nullptr) connection_->PauseReading();
  }
  // The callback may destroy this.
  OnReady ready = std::move(ready_);
  ready_ = nullptr;
  if (ready) ready(status);
}

void StreamLink::OnEnd() {
  Close(absl::UnavailableError("the peer closed the link"));
}

void StreamLink::OnClosed(const absl::Status& reason) {
  Close(reason.ok() ? absl::UnavailableError("the link was closed") : reason);
}

void StreamLink::Close(const absl::Status& reason) {
  if (std::exchange(closed_, true)) return;
  connection_->PauseReading();
  connection_->CloseWrite();
  ReportClosed(reason);
}

void StreamLink::ReportClosed(const absl::Status& reason) {
  if (!shaken_) return BecomeReady(reason);
  if (listener_ != nullptr) listener_->OnClosed(reason);
}

}  // namespace quorate::wire
