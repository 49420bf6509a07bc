#include "core/base/http/exchange_handles.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/gzip.h"

namespace quorate::http {
namespace {

// Smaller bodies do not get shorter by enough.
constexpr size_t kMinGzipBytes = 1024;

// Changes the content type if the body is to be wrapped for JSONP.
bool BecomesJsonp(const Exchange& exchange, int status, Headers& headers) {
  if (exchange.jsonp.empty() || status != 200 ||
      headers.Has("Content-Encoding") ||
      !absl::StartsWith(headers.Get("Content-Type").value_or(""),
                        "application/json")) {
    return false;
  }
  headers.Set("Content-Type", "text/javascript");
  return true;
}

// Adds the headers if the body is to be compressed.
bool BecomesGzip(const Exchange& exchange, Headers& headers) {
  if (!exchange.accepts_gzip || headers.Has("Content-Encoding")) return false;
  headers.Add("Content-Encoding", "gzip");
  headers.Add("Vary", "Accept-Encoding");
  return true;
}

// Applies JSONP and gzip to what is written to another stream.
class DocumentStream final : public Stream {
 public:
  DocumentStream(std::unique_ptr<Stream> stream, const std::string& jsonp,
                 bool gzip)
      : stream_(std::move(stream)), suffix_(jsonp.empty() ? "" : ")") {
    if (gzip) gzip_.emplace();
    if (!jsonp.empty()) Write(jsonp + "(");
  }

  bool Write(absl::string_view bytes) override {
    if (closed_) return true;
    return gzip_ ? stream_->Write(gzip_->Add(bytes)) : stream_->Write(bytes);
  }
  size_t queued_bytes() const override { return stream_->queued_bytes(); }
  void OnWritable(std::function<void()> callback) override {
    stream_->OnWritable(std::move(callback));
  }
  void Close() override {
    if (std::exchange(closed_, true)) return;
    stream_->Write(gzip_ ? gzip_->Finish(suffix_) : suffix_);
    stream_->Close();
  }
  void OnClosed(std::function<void()> callback) override {
    stream_->OnClosed(std::move(callback));
  }

 private:
  const std::unique_ptr<Stream> stream_;
  const std::string suffix_;
  std::optional<GzipEncoder> gzip_;
  bool closed_ = false;
};

class ExchangeStream final : public Stream {
 public:
  ExchangeStream(std::shared_ptr<Exchange> exchange,
                 std::weak_ptr<ServerContext> context)
      : exchange_(std::move(exchange)), context_(std::move(context)) {}

  ~ExchangeStream() override {
    Forget();
    if (IsOpen()) exchange_->pipeline->AbortStream(*exchange_);
  }

  bool Write(absl::string_view bytes) override {
    if (!IsOpen() || bytes.empty()) return true;
    exchange_->pipeline->WriteStream(*exchange_, bytes);
    return queued_bytes() <= io::Connection::kHighWaterBytes;
  }

  size_t queued_bytes() const override {
    return IsOpen() ? exchange_->pipeline->QueuedBytes(*exchange_) : 0;
  }

  void OnWritable(std::function<void()> callback) override {
    if (IsOpen()) exchange_->on_writable = std::move(callback);
  }

  void Close() override {
    closed_ = true;
    Forget();
    late_.Cancel();
    if (IsOpen()) exchange_->pipeline->CloseStream(*exchange_);
  }

  void OnClosed(std::function<void()> callback) override {
    if (closed_) return;
    if (IsOpen()) {
      exchange_->on_closed = std::move(callback);
      return;
    }
    const std::shared_ptr<ServerContext> context = context_.lock();
    if (context == nullptr || context->stopped) return;
    late_ = context->clock.RunAfter(io::Duration::zero(), std::move(callback));
  }

 private:
  void Forget() {
    exchange_->on_closed = nullptr;
    exchange_->on_writable = nullptr;
    exchange_->writable.Cancel();
  }

  bool IsOpen() const {
    return exchange_->pipeline != nullptr &&
           exchange_->state == Exchange::State::kStreaming;
  }

  const std::shared_ptr<Exchange> exchange_;
  const std::weak_ptr<ServerContext> context_;
  bool closed_ = false;
  io::Timer late_;  // Reports an end that came before OnClosed.
};

class ExchangeSink final : public Responder::Sink {
 public:
  ExchangeSink(std::shared_ptr<Exchange> exchange,
               std::weak_ptr<ServerContext> context)
      : exchange_(std::move(exchange)), context_(std::move(context)) {}

  bool HasClientLeft() const override {
    return exchange_->pipeline == nullptr || exchange_->pipeline->peer_ended();
  }

  void Send(Response response) override {
    if (exchange_->pipeline == nullptr) return;
    if (BecomesJsonp(*exchange_, response.status, response.headers)) {
      response.body = absl::StrCat(exchange_->jsonp, "(", response.body, ")");
    }
    if (response.body.size() >= kMinGzipBytes &&
        BecomesGzip(*exchange_, response.headers)) {
      response.body = Gzip(response.body);
    }
    exchange_->pipeline->Respond(*exchange_, std::move(response));
  }

  std::unique_ptr<Stream> StartStream(int status, Headers headers,
                                      std::optional<uint64_t> length) override {
    if (exchange_->pipeline != nullptr) {
      exchange_->pipeline->StartStream(*exchange_, status, headers, length);
    }
    return std::make_unique<ExchangeStream>(exchange_, context_);
  }

  std::unique_ptr<Stream> StartDocument(int status, Headers headers) override {
    const bool jsonp = BecomesJsonp(*exchange_, status, headers);
    const bool gzip = BecomesGzip(*exchange_, headers);
    return std::make_unique<DocumentStream>(
        StartStream(status, std::move(headers), std::nullopt),
        jsonp ? exchange_->jsonp : "", gzip);
  }

 private:
  const std::shared_ptr<Exchange> exchange_;
  const std::weak_ptr<ServerContext> context_;
};

class ExchangeBody final : public RequestBody {
 public:
  explicit ExchangeBody(std::shared_ptr<Exchange> exchange)
      : exchange_(std::move(exchange)) {}
  ~ExchangeBody() override { exchange_->body = {}; }

  void Read(Callbacks callbacks) override {
    exchange_->body = std::move(callbacks);
  }
  void SetPaused(bool paused) override {
    if (exchange_->pipeline != nullptr) exchange_->pipeline->PauseBody(paused);
  }

 private:
  const std::shared_ptr<Exchange> exchange_;
};

}  // namespace

Responder NewResponder(std::shared_ptr<Exchange> exchange,
                       const std::shared_ptr<ServerContext>& context) {
  return Responder(
      std::make_unique<ExchangeSink>(std::move(exchange), context));
}

std::unique_ptr<RequestBody> NewRequestBody(
    std::shared_ptr<Exchange> exchange) {
  return std::make_unique<ExchangeBody>(std::move(exchange));
}

}  // namespace quorate::http
