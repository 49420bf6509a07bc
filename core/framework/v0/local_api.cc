#include "core/framework/v0/local_api.h"

#include <glog/logging.h>

#include <cstdint>
#include <optional>
#include <utility>

#include "core/protocol/api/media.h"

namespace quorate::v0 {
namespace {

absl::Status StatusOf(const http::Response& response) {
  if (response.status < 300) return absl::OkStatus();
  return response.status >= 500 ? absl::UnavailableError(response.body)
                                : absl::InvalidArgumentError(response.body);
}

class RefusalSink final : public http::Responder::Sink {
 public:
  explicit RefusalSink(std::function<void(const absl::Status&)> on_refused)
      : on_refused_(std::move(on_refused)) {}

  void Send(http::Response response) override {
    const absl::Status status = StatusOf(response);
    if (!status.ok()) on_refused_(status);
  }
  std::unique_ptr<http::Stream> StartStream(int, http::Headers,
                                            std::optional<uint64_t>) override {
    LOG(FATAL) << "only SUBSCRIBE is answered with a stream";
    return nullptr;
  }

 private:
  const std::function<void(const absl::Status&)> on_refused_;
};

}  // namespace

http::Request MakeApiRequest(absl::string_view path, const Sender& sender,
                             const google::protobuf::MessageLite& call) {
  const std::string type(api::MediaTypeName(api::MediaType::kProtobuf));
  return {.method = "POST",
          .target = std::string(path),
          .headers = {{"Content-Type", type}, {"Accept", type}},
          .body = call.SerializePartialAsString(),
          .path = std::string(path),
          .peer = {sender.peer_ip, sender.upid.address.port}};
}

http::Responder OnRefusal(std::function<void(const absl::Status&)> on_refused) {
  return http::Responder(std::make_unique<RefusalSink>(std::move(on_refused)));
}

// The two ends of a subscription have different owners. Each is null once it
// has ended.
struct Subscription::Ends {
  Subscription* client = nullptr;
  Stream* server = nullptr;
};

class Subscription::Stream final : public http::Stream {
 public:
  Stream(io::Clock& clock, std::shared_ptr<Ends> ends)
      : clock_(clock), ends_(std::move(ends)) {
    ends_->server = this;
  }
  ~Stream() override { Finish(absl::AbortedError("the stream was cut")); }

  bool Write(absl::string_view bytes) override {
    if (!is_open()) return true;
    ends_->client->Feed(bytes);
    return !ends_->client->link_.congested();
  }
  size_t queued_bytes() const override {
    return is_open() ? ends_->client->link_.queued_bytes() : 0;
  }
  void OnWritable(std::function<void()> callback) override {
    on_writable_ = std::move(callback);
  }
  void Close() override { Finish(absl::OkStatus()); }
  void OnClosed(std::function<void()> callback) override {
    on_closed_ = std::move(callback);
    if (ends_->server != nullptr && ends_->client == nullptr) NotifyClosed();
  }

  void NotifyWritable() {
    // A copy, because the callback may destroy the stream.
    if (const auto on_writable = on_writable_) on_writable();
  }
  void NotifyClosed() {
    closed_timer_ = clock_.RunAfter(io::Duration::zero(), [this] {
      if (on_closed_) std::exchange(on_closed_, nullptr)();
    });
  }

 private:
  bool is_open() const {
    return ends_->client != nullptr && ends_->server != nullptr;
  }
  void Finish(const absl::Status& status) {
    if (is_open()) ends_->client->End(status);
    ends_->server = nullptr;
    closed_timer_.Cancel();
  }

  io::Clock& clock_;
  const std::shared_ptr<Ends> ends_;
  std::function<void()> on_writable_;
  std::function<void()> on_closed_;
  io::Timer closed_timer_;
};

class Subscription::Sink final : public http::Responder::Sink {
 public:
  Sink(io::Clock& clock, std::shared_ptr<Ends> ends)
      : clock_(clock), ends_(std::move(ends)) {}

  // A refusal, or a whole stream that holds only an ERROR event.
  void Send(http::Response response) override {
    if (ends_->client == nullptr) return;
    const absl::Status status = StatusOf(response);
    if (status.ok()) ends_->client->Feed(response.body);
    ends_->client->End(status);
  }
  std::unique_ptr<http::Stream> StartStream(int, http::Headers headers,
                                            std::optional<uint64_t>) override {
    if (ends_->client != nullptr) {
      ends_->client->stream_id_ = headers.Get("Mesos-Stream-Id").value_or("");
    }
    return std::make_unique<Stream>(clock_, ends_);
  }

 private:
  io::Clock& clock_;
  const std::shared_ptr<Ends> ends_;
};

Subscription::Subscription(io::Clock& clock, Link& link, Callbacks callbacks)
    : clock_(clock),
      link_(link),
      callbacks_(std::move(callbacks)),
      ends_(std::make_shared<Ends>(Ends{.client = this})) {
  link_.OnDrained([this] {
    if (is_open()) ends_->server->NotifyWritable();
  });
}

Subscription::~Subscription() {
  link_.OnDrained(nullptr);
  ends_->client = nullptr;
  if (ends_->server != nullptr) ends_->server->NotifyClosed();
}

http::Responder Subscription::TakeResponder() {
  return http::Responder(std::make_unique<Sink>(clock_, ends_));
}

bool Subscription::is_open() const { return ends_->server != nullptr; }

void Subscription::Feed(absl::string_view bytes) {
  // Only an event that is too large for the link can fail.
  const absl::Status status = decoder_.Feed(bytes, callbacks_.on_event);
  if (!status.ok()) End(absl::AbortedError(status.message()));
}

void Subscription::End(const absl::Status& status) {
  end_timer_ =
      clock_.RunAfter(io::Duration::zero(),
                      [on_end = callbacks_.on_end, status] { on_end(status); });
}

}  // namespace quorate::v0
