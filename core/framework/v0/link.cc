#include "core/framework/v0/link.h"

#include "core/framework/v0/message.h"
#include "io/transport/transport.h"

namespace quorate::v0 {

Link::Link(io::Environment& environment, Upid from, Upid to,
           Callbacks callbacks)
    : clock_(environment.clock()),
      from_(std::move(from)),
      to_(std::move(to)),
      callbacks_(std::move(callbacks)),
      connector_(io::WithoutTls(environment.network())
                     .Connect(to_.address, kConnectTimeout,
                              std::bind_front(&Link::OnConnected, this))) {}

void Link::CountAgainst(std::shared_ptr<MemoryBudget> budget) {
  budget_ = std::move(budget);
  const auto evict = [this] {
    Break(absl::ResourceExhaustedError(
        "the v0 drivers together leave too much unread"));
  };
  share_.emplace(
      budget_, MemoryBudget::Holder{[this] { return queued_bytes(); }, evict});
}

void Link::Send(const google::protobuf::MessageLite& message) {
  Send(message.GetTypeName(), message.SerializePartialAsString());
}

void Link::Send(absl::string_view name, absl::string_view body) {
  if (broken_) return;
  const std::string bytes = EncodeMessage(from_, to_, name, body);
  if (connection_ != nullptr) {
    congested_ = !connection_->Write(bytes);
  } else {
    unsent_ += bytes;
    congested_ = unsent_.size() > io::Connection::kHighWaterBytes;
  }
  if (queued_bytes() > kMaxQueuedBytes) {
    Break(absl::ResourceExhaustedError("the peer does not read its messages"));
  }
  if (!share_) return;
  share_->Set(queued_bytes());
  budget_->Enforce();
}

size_t Link::queued_bytes() const {
  return connection_ == nullptr ? unsent_.size() : connection_->queued_bytes();
}

void Link::Detach() {
  callbacks_ = {};
  on_drained_ = nullptr;
}

void Link::OnConnected(
    absl::StatusOr<std::unique_ptr<io::Connection>> connection) {
  if (!connection.ok()) return Break(connection.status());
  connection_ = *std::move(connection);
  connection_->Start(this);
  if (!unsent_.empty() && connection_->Write(std::exchange(unsent_, {}))) {
    OnWritable();
  }
  if (callbacks_.on_open) std::exchange(callbacks_.on_open, nullptr)();
}

void Link::OnEnd() {
  Break(absl::UnavailableError("the peer closed the connection"));
}

void Link::OnWritable() {
  congested_ = false;
  if (on_drained_) on_drained_();
}

void Link::Break(const absl::Status& reason) {
  broken_ = true;
  if (share_) share_->Set(0);
  std::string().swap(unsent_);
  report_ = clock_.RunAfter(io::Duration::zero(), [this, reason] {
    if (callbacks_.on_broken) {
      std::exchange(callbacks_.on_broken, nullptr)(reason);
    }
  });
  connection_.reset();
  connector_.reset();
}

}  // namespace quorate::v0
