#include "core/security/auth/stream_registry.h"

#include <optional>
#include <utility>

namespace quorate::auth {

class StreamRegistry::Stream final : public http::Stream {
 public:
  Stream(std::shared_ptr<Streams> streams, std::unique_ptr<http::Stream> inner,
         std::function<bool()> is_allowed)
      : streams_(std::move(streams)),
        id_(streams_->next_id++),
        inner_(std::move(inner)),
        is_allowed_(std::move(is_allowed)) {
    streams_->by_id[id_] = this;
    inner_->OnClosed([this] { NotifyClosed(); });
  }
  ~Stream() override { streams_->by_id.erase(id_); }

  // May destroy this object.
  void CutIfRevoked() {
    if (is_allowed_()) return;
    inner_.reset();
    NotifyClosed();
  }

  bool Write(absl::string_view bytes) override {
    return inner_ == nullptr || inner_->Write(bytes);
  }
  size_t queued_bytes() const override {
    return inner_ == nullptr ? 0 : inner_->queued_bytes();
  }
  void OnWritable(std::function<void()> callback) override {
    if (inner_ != nullptr) inner_->OnWritable(std::move(callback));
  }
  void Close() override {
    streams_->by_id.erase(id_);
    if (inner_ != nullptr) inner_->Close();
  }
  void OnClosed(std::function<void()> callback) override {
    on_closed_ = std::move(callback);
    // The inner stream also reports a loss that came before this call.
    if (inner_ != nullptr) inner_->OnClosed([this] { NotifyClosed(); });
  }

 private:
  void NotifyClosed() {
    streams_->by_id.erase(id_);
    if (on_closed_) std::exchange(on_closed_, nullptr)();
  }

  const std::shared_ptr<Streams> streams_;
  const uint64_t id_;
  std::unique_ptr<http::Stream> inner_;  // Null once it is cut.
  const std::function<bool()> is_allowed_;
  std::function<void()> on_closed_;
};

class StreamRegistry::Sink final : public http::Responder::Sink {
 public:
  Sink(std::shared_ptr<Streams> streams, http::Responder inner,
       std::function<bool()> is_allowed)
      : streams_(std::move(streams)),
        inner_(std::move(inner)),
        is_allowed_(std::move(is_allowed)) {}

  bool HasClientLeft() const override { return inner_.HasClientLeft(); }
  void Send(http::Response response) override {
    inner_.Send(std::move(response));
  }
  std::unique_ptr<http::Stream> StartDocument(int status,
                                              http::Headers headers) override {
    return inner_.StartDocument(status, std::move(headers));
  }
  std::unique_ptr<http::Stream> StartStream(
      int status, http::Headers headers,
      std::optional<uint64_t> length) override {
    auto stream = inner_.StartStream(status, std::move(headers), length);
    if (length) return stream;
    return std::make_unique<Stream>(streams_, std::move(stream),
                                    std::move(is_allowed_));
  }

 private:
  const std::shared_ptr<Streams> streams_;
  http::Responder inner_;
  std::function<bool()> is_allowed_;
};

void StreamRegistry::Watch(http::Responder& responder,
                           std::function<bool()> is_allowed) {
  responder = http::Responder(std::make_unique<Sink>(
      streams_, std::move(responder), std::move(is_allowed)));
}

void StreamRegistry::CutRevoked() {
  // A callback may destroy any stream.
  const auto& by_id = streams_->by_id;
  for (auto next = by_id.begin(); next != by_id.end();) {
    const auto [id, stream] = *next;
    stream->CutIfRevoked();
    next = by_id.upper_bound(id);
  }
}

}  // namespace quorate::auth
