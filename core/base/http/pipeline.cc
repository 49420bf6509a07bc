#include "core/base/http/pipeline.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/serialize.h"

namespace quorate::http {
namespace {

// Up to here copying is cheaper than another write.
constexpr size_t kMaxJoinedBytes = 16 << 10;

// Neither a length nor a body may follow these.
bool HasNoBody(int status) { return status == 204 || status == 304; }

}  // namespace

Pipeline::Pipeline(const ServerContext& context,
                   const std::unique_ptr<io::Connection>& connection,
                   Owner& owner)
    : context_(context),
      connection_(connection),
      owner_(owner),
      output_share_(context.response_budget,
                    {.measure = [this] { return OutputBytes(); },
                     .evict = [this] { EvictOutput(); }}) {}

void Pipeline::Add(std::shared_ptr<Exchange> exchange) {
  exchange->pipeline = this;
  exchanges_.push_back(std::move(exchange));
}

std::vector<std::shared_ptr<Exchange>> Pipeline::TakeAll() {
  for (const auto& exchange : exchanges_) exchange->pipeline = nullptr;
  return std::exchange(exchanges_, {});
}

void Pipeline::Close() {
  PauseBody(false);
  closing_ = true;
  sealed_ = true;
  owner_.CloseWrite();
}

bool Pipeline::is_streaming() const {
  return !exchanges_.empty() &&
         exchanges_.front()->state == Exchange::State::kStreaming;
}

bool Pipeline::HasRoom() const {
  const ServerOptions& options = context_.options;
  size_t body_bytes = 0;
  for (const std::shared_ptr<Exchange>& exchange : exchanges_) {
    body_bytes += exchange->request_body_bytes;
  }
  return exchanges_.size() < options.max_pipelined_requests &&
         body_bytes < options.max_body_bytes &&
         OutputBytes() < io::Connection::kHighWaterBytes;
}

void Pipeline::OnPeerEnded() {
  peer_ended_ = true;
  // No subscriber half-closes its connection and keeps reading, so the end of
  // input means that the client has died.
  for (const std::shared_ptr<Exchange>& exchange : exchanges_) {
    if (exchange->state == Exchange::State::kStreaming) return Cut();
  }
}

void Pipeline::OnWritable() {
  if (!exchanges_.empty() && exchanges_.front()->on_writable) {
    const auto on_writable = exchanges_.front()->on_writable;
    on_writable();
  }
}

void Pipeline::PauseBody(bool paused) {
  if (connection_ == nullptr || closing_ || body_paused_ == paused) return;
  body_paused_ = paused;
  paused ? connection_->PauseReading() : connection_->ResumeReading();
}

bool Pipeline::IsFront(const Exchange& exchange) const {
  return !exchanges_.empty() && exchanges_.front().get() == &exchange;
}

void Pipeline::Emit(Exchange& exchange, absl::string_view bytes) {
  if (connection_ == nullptr || closing_) return;
  output_share_.Set(OutputBytes());  // Notes whether the peer has read.
  if (IsFront(exchange)) {
    connection_->Write(bytes);
  } else {
    exchange.output.append(bytes.data(), bytes.size());
  }
  output_share_.Set(OutputBytes());
  context_.response_budget->Enforce();
}

void Pipeline::Advance() {
  while (connection_ != nullptr && !closing_ && !exchanges_.empty()) {
    Exchange& front = *exchanges_.front();
    if (!front.output.empty()) {
      const bool room = connection_->Write(front.output);
      std::string().swap(front.output);
      if (room && front.on_writable) NotifyWritable(front);
    }
    if (front.state != Exchange::State::kDone) break;
    const bool keep_alive = front.keep_alive;
    front.pipeline = nullptr;
    if (front.request_share) front.request_share->Set(0);
    exchanges_.erase(exchanges_.begin());
    if (!keep_alive) Close();
  }
  if (connection_ == nullptr || closing_) return;
  if (exchanges_.empty() && sealed_) return Close();
  owner_.OnAdvanced();
}

// Output that waited behind other responses may have been sent at once, and the
// connection does not call OnWritable for that.
void Pipeline::NotifyWritable(Exchange& exchange) {
  exchange.writable =
      context_.clock.RunAfter(io::Duration::zero(), [&exchange] {
        const auto on_writable = exchange.on_writable;
        if (on_writable) on_writable();
      });
}

std::string Pipeline::ResponseHead(const Exchange& exchange, int status,
                                   const Headers& headers) const {
  std::string head;
  head.reserve(kUsualHeadBytes);
  AppendStatusLine(status, &head);
  AppendDate(context_.clock.WallNow(), &head);
  AppendFields(headers, &head);
  if (!exchange.keep_alive) {
    head.append("Connection: close\r\n");
  } else if (exchange.announce_keep_alive) {
    head.append("Connection: keep-alive\r\n");
  }
  return head;
}

void Pipeline::Respond(Exchange& exchange, Response response) {
  if (ConnectionHas(response.headers, "close")) {
    exchange.keep_alive = false;
    sealed_ = true;
  }
  if (response.status == 202) carries_calls_ = true;
  std::string head = ResponseHead(exchange, response.status, response.headers);
  if (HasNoBody(response.status)) {
    response.body.clear();
  } else {
    absl::StrAppend(&head, "Content-Length: ", response.body.size(), "\r\n");
  }
  if (exchange.is_head) response.body.clear();
  head.append("\r\n");
  if (response.body.size() <= kMaxJoinedBytes) {
    Emit(exchange, head.append(response.body));
  } else {
    Emit(exchange, head);
    Emit(exchange, response.body);
  }
  exchange.state = Exchange::State::kDone;
  Advance();
}

void Pipeline::StartStream(Exchange& exchange, int status,
                           const Headers& headers,
                           std::optional<uint64_t> length) {
  exchange.left = length;
  if (length) {
    exchange.chunked = false;
  } else if (!exchange.chunked) {
    // Only the end of the connection can end the message.
    exchange.keep_alive = false;
  }
  if (!exchange.keep_alive) sealed_ = true;
  std::string head = ResponseHead(exchange, status, headers);
  if (exchange.chunked) head.append("Transfer-Encoding: chunked\r\n");
  if (length) absl::StrAppend(&head, "Content-Length: ", *length, "\r\n");
  head.append("\r\n");
  Emit(exchange, head);
  exchange.state =
      exchange.is_head ? Exchange::State::kDone : Exchange::State::kStreaming;
  if (peer_ended_) return Cut();
  Advance();
}

void Pipeline::WriteStream(Exchange& exchange, absl::string_view bytes) {
  if (exchange.left) {
    CHECK_LE(bytes.size(), *exchange.left) << "more than was announced";
    *exchange.left -= bytes.size();
  }
  if (exchange.chunked) {
    Emit(exchange, Chunk(bytes));
  } else {
    Emit(exchange, bytes);
  }
}

void Pipeline::CloseStream(Exchange& exchange) {
  if (exchange.left.value_or(0) > 0) return AbortStream(exchange);
  if (exchange.chunked) Emit(exchange, kLastChunk);
  exchange.state = Exchange::State::kDone;
  Advance();
}

void Pipeline::AbortStream(Exchange& exchange) {
  exchange.keep_alive = false;
  exchange.state = Exchange::State::kDone;
  Advance();
}

size_t Pipeline::QueuedBytes(const Exchange& exchange) const {
  if (connection_ == nullptr) return 0;
  return IsFront(exchange) ? connection_->queued_bytes()
                           : exchange.output.size();
}

size_t Pipeline::OutputBytes() const {
  if (connection_ == nullptr) return 0;
  size_t bytes = connection_->queued_bytes();
  for (const auto& exchange : exchanges_) bytes += exchange->output.size();
  return bytes;
}

void Pipeline::EvictOutput() {
  if (connection_ == nullptr) return;
  LOG_EVERY_N(WARNING, 100)
      << "closing the connection of " << connection_->peer().ToString()
      << ", which has left " << OutputBytes()
      << " bytes unread: all unread responses together exceed "
      << context_.options.max_total_response_bytes << " bytes";
  Cut();
}

}  // namespace quorate::http
