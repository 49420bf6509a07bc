#include "core/base/http/request_reader.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/exchange_handles.h"
#include "core/base/http/gzip.h"
#include "core/base/http/postponed_body.h"
#include "io/transport/transport.h"

namespace quorate::http {
namespace {

constexpr absl::string_view kNoRoomForRequest =
    "the server holds too many bytes of other requests; try again later";

// Such requests are served even when handlers hold the whole budget, so that
// health checks and the calls of subscribers go on. Each handler that keeps
// requests limits their number.
constexpr size_t kSmallRequestBytes = 4 << 10;
// A stream is not cut for the sake of a request that is smaller than this.
constexpr size_t kLargeRequestBytes = 1 << 20;
// A larger announced body is not reserved in advance.
constexpr size_t kMaxReservedBytes = 64 << 10;

ParserLimits LimitsOf(const ServerOptions& options) {
  return {.max_start_line_bytes = options.max_request_line_bytes,
          .max_header_bytes = options.max_header_bytes,
          .max_headers = options.max_headers,
          .max_body_bytes = options.max_body_bytes};
}

// A proxy's form, "http://host:port/path", to the usual one.
std::string OriginForm(std::string target) {
  if (!absl::StartsWithIgnoreCase(target, "http://") &&
      !absl::StartsWithIgnoreCase(target, "https://")) {
    return target;
  }
  const size_t path = target.find_first_of("/?", target.find("//") + 2);
  if (path == std::string::npos) return "/";
  const std::string rest = target.substr(path);
  return rest[0] == '/' ? rest : "/" + rest;
}

// The name of a function, perhaps of an object: nothing that could hold code.
bool IsCallback(absl::string_view name) {
  return std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '_' || c == '.' || c == '$';
  });
}

int CountFields(const Headers& headers, absl::string_view name) {
  int count = 0;
  for (const auto& field : headers.fields()) {
    if (absl::EqualsIgnoreCase(field.first, name)) ++count;
  }
  return count;
}

// Roughly the memory that a request takes without its body.
size_t HeadBytes(const Request& request) {
  constexpr size_t kEntryBytes = 96;
  size_t bytes = 2 * request.target.size() + kEntryBytes * request.query.size();
  for (const auto& [name, value] : request.headers.fields()) {
    bytes += kEntryBytes + name.size() + value.size();
  }
  return bytes;
}

std::shared_ptr<Exchange> NewExchange(const Head& head) {
  auto exchange = std::make_shared<Exchange>();
  exchange->is_head = head.method == "HEAD";
  exchange->chunked = head.minor_version > 0;
  exchange->keep_alive = head.keep_alive;
  exchange->announce_keep_alive = head.minor_version == 0 && head.keep_alive;
  exchange->accepts_gzip =
      AcceptsGzip(head.headers.GetJoined("Accept-Encoding"));
  return exchange;
}

}  // namespace

RequestReader::RequestReader(std::shared_ptr<ServerContext> context,
                             Pipeline& pipeline)
    : context_(std::move(context)),
      pipeline_(pipeline),
      peer_(pipeline.connection()->peer()),
      parser_(Parser::Kind::kRequest, LimitsOf(context_->options)),
      input_share_(context_->request_budget,
                   {.evict = [this] { EvictInput(); }}) {}

bool RequestReader::Step(absl::string_view* input) {
  switch (parser_.Next(input)) {
    case Parser::Event::kNeedMore:
      return false;
    case Parser::Event::kHead:
      OnHead(parser_.TakeHead());
      break;
    case Parser::Event::kBody:
      OnBody(parser_.body());
      break;
    case Parser::Event::kEnd:
      if (streamed_ != nullptr) {
        EndStreamedBody(absl::OkStatus());
      } else if (!std::exchange(dropping_body_, false)) {
        OnRequest();
      }
      break;
    case Parser::Event::kError:
      Fail(parser_.error_status(), parser_.error());
      break;
  }
  return true;
}

void RequestReader::OnCut() {
  *open_ = false;
  input_share_.Set(0);
}

void RequestReader::Defer(absl::string_view input) {
  deferred_.append(input.data(), input.size());
  UpdateShare();
}

std::string RequestReader::TakeDeferred() {
  return std::exchange(deferred_, std::string());
}

void RequestReader::UpdateShare() {
  if (pipeline_.connection() == nullptr) return;
  input_share_.Set(
      parser_.buffered_bytes() + deferred_.size() +
      (incoming_ == nullptr ? 0 : head_bytes_ + request_.body.size()));
}

void RequestReader::ChargeInput() {
  UpdateShare();
  if (input_share_.bytes() > kSmallRequestBytes) {
    context_->request_budget->Enforce();
  }
}

void RequestReader::OnInputEnd() {
  if (pipeline_.sealed()) return;
  if (parser_.Finish() == Parser::Event::kError) {
    return Fail(parser_.error_status(), parser_.error());
  }
  pipeline_.Seal();
  if (pipeline_.empty()) pipeline_.Advance();
}

void RequestReader::OnHead(Head head) {
  ++requests_;
  incoming_ = NewExchange(head);
  request_ = Request{.method = std::move(head.method),
                     .target = OriginForm(std::move(head.target)),
                     .headers = std::move(head.headers)};
  const bool has_body =
      head.framing == Framing::kChunked || head.content_length > 0;
  const int hosts = CountFields(request_.headers, "Host");
  if (hosts > 1) return Fail(400, "more than one Host");
  if (hosts == 0 && head.minor_version > 0 && context_->options.requires_host) {
    return Fail(400, "an HTTP/1.1 request needs a Host header");
  }
  const std::string expect = request_.headers.Get("Expect").value_or("");
  continue_due_ = absl::EqualsIgnoreCase(expect, "100-continue") && has_body &&
                  head.minor_version > 0;
  if (!expect.empty() && !absl::EqualsIgnoreCase(expect, "100-continue")) {
    return Fail(417, "Expect must be 100-continue");
  }
  const std::string coding =
      request_.headers.GetJoined("Content-Encoding").value_or("identity");
  is_gzip_ = absl::EqualsIgnoreCase(coding, "gzip") ||
             absl::EqualsIgnoreCase(coding, "x-gzip");
  if (has_body && !is_gzip_ && !absl::EqualsIgnoreCase(coding, "identity")) {
    return Fail(415, "Content-Encoding must be gzip or identity");
  }
  absl::StatusOr<Target> target = ParseTarget(request_.target);
  if (!target.ok()) return Fail(400, target.status().message());
  request_.path = std::move(target->path);
  request_.query = std::move(target->query);
  if (absl::Status status = ReadJsonp(); !status.ok()) {
    return Fail(400, status.message());
  }
  const io::ConnectionSecurity& security =
      io::SecurityOf(*pipeline_.connection());
  request_.peer = peer_;
  request_.connection_open = open_;
  request_.tls = security.tls;
  request_.peer_identity = security.peer_identity;
  head_bytes_ = HeadBytes(request_);
  body_bytes_ = 0;
  if (!has_body || context_->check_head == nullptr)
    return AdmitBody(head.content_length);
  unchecked_length_ = head.content_length;
  CheckHead();
}

void RequestReader::CheckHead() {
  std::optional<Response> refusal = context_->check_head(request_);
  if (refusal && refusal->status == kPostponeBody) return;
  const uint64_t length =
      std::exchange(unchecked_length_, std::nullopt).value();
  refusal ? RefuseBody(*std::move(refusal)) : AdmitBody(length);
}

absl::Status RequestReader::ReadJsonp() {
  if (!context_->options.jsonp) return absl::OkStatus();
  if (request_.method != "GET" && request_.method != "HEAD") {
    return absl::OkStatus();
  }
  const auto callback = request_.query.find("jsonp");
  if (callback == request_.query.end()) return absl::OkStatus();
  if (!IsCallback(callback->second)) {
    return absl::InvalidArgumentError(
        "Expecting 'jsonp' to be the name of a function");
  }
  incoming_->jsonp = callback->second;
  return absl::OkStatus();
}

void RequestReader::AdmitBody(uint64_t content_length) {
  ContinueIfDue();
  if (!is_gzip_ && context_->wants_streamed_body != nullptr &&
      context_->wants_streamed_body(request_)) {
    if (!ExecutorOnly().empty()) return RefuseAsNotExecutor();
    return StartStreamedBody();
  }
  request_.body.reserve(std::min<uint64_t>(content_length, kMaxReservedBytes));
}

// The body is read and dropped, which keeps a subscriber's connection for calls
// open. A client that waits for 100 Continue may or may not send its body, so
// that connection cannot be used again.
void RequestReader::RefuseBody(Response response) {
  const std::shared_ptr<Exchange> exchange = std::exchange(incoming_, nullptr);
  if (std::exchange(continue_due_, false)) exchange->keep_alive = false;
  if (!exchange->keep_alive) pipeline_.Seal();
  dropping_body_ = true;
  request_ = Request();
  pipeline_.Add(exchange);
  NewResponder(exchange, context_).Send(std::move(response));
}

void RequestReader::StartStreamedBody() {
  parser_.LiftBodyLimit();
  streamed_ = std::exchange(incoming_, nullptr);
  streamed_->keep_alive = false;
  pipeline_.Add(streamed_);
  context_->streaming_handler(std::move(request_), NewRequestBody(streamed_),
                              NewResponder(streamed_, context_));
}

void RequestReader::OnBody(absl::string_view bytes) {
  continue_due_ = false;
  if (streamed_ != nullptr) return OnStreamedBody(bytes);
  body_bytes_ += bytes.size();
  if (!dropping_body_) request_.body.append(bytes.data(), bytes.size());
}

void RequestReader::OnStreamedBody(absl::string_view bytes) {
  if (streamed_->state != Exchange::State::kWaiting) return;
  // A copy: the callback may destroy the original.
  const auto on_data = streamed_->body.on_data;
  if (on_data) on_data(bytes);
}

void RequestReader::EndStreamedBody(const absl::Status& status) {
  if (streamed_ == nullptr) return;
  pipeline_.Seal();
  const std::shared_ptr<Exchange> exchange = std::exchange(streamed_, nullptr);
  const RequestBody::Callbacks body = std::exchange(exchange->body, {});
  if (body.on_end && exchange->state == Exchange::State::kWaiting) {
    body.on_end(status);
  }
}

void RequestReader::OnRequest() {
  continue_due_ = false;
  if (is_gzip_ && !request_.body.empty()) {
    absl::StatusOr<std::string> body =
        Gunzip(request_.body, context_->options.max_body_bytes);
    if (!body.ok()) {
      return Fail(absl::IsResourceExhausted(body.status()) ? 413 : 400,
                  body.status().message());
    }
    request_.body = *std::move(body);
  }
  if (!ExecutorOnly().empty() && !(context_->is_executor_request &&
                                   context_->is_executor_request(request_))) {
    return RefuseAsNotExecutor();
  }
  if (!ChargeRequest()) return Fail(503, kNoRoomForRequest);
  incoming_->request_body_bytes = request_.body.size();
  if (!incoming_->keep_alive) pipeline_.Seal();
  pipeline_.Add(incoming_);
  Responder responder = NewResponder(std::move(incoming_), context_);
  incoming_ = nullptr;
  context_->handler(std::move(request_), std::move(responder));
}

const std::string& RequestReader::ExecutorOnly() const {
  return io::SecurityOf(*pipeline_.connection()).executor_only;
}

void RequestReader::RefuseAsNotExecutor() {
  const std::string reason = ExecutorOnly();
  // The path is left out, because an executor's may hold its token.
  LOG(WARNING) << "refused a request from " << peer_.ToString() << ": "
               << reason;
  Fail(403, reason);
}

void RequestReader::Fail(int status, absl::string_view error) {
  if (streamed_ != nullptr) {
    return EndStreamedBody(absl::InvalidArgumentError(error));
  }
  pipeline_.Seal();
  continue_due_ = false;
  unchecked_length_.reset();
  // A request that was refused at its head has had its answer.
  if (std::exchange(dropping_body_, false)) return pipeline_.Advance();
  incoming_ = nullptr;
  std::string().swap(request_.body);  // An assignment would keep the memory.
  request_ = Request();
  UpdateShare();
  auto exchange = std::make_shared<Exchange>();
  exchange->keep_alive = false;
  pipeline_.Add(exchange);
  pipeline_.Respond(
      *exchange,
      Response::Text(status, absl::StrCat(status, " ", ReasonPhrase(status),
                                          ": ", error)));
}

void RequestReader::ContinueIfDue() {
  if (!continue_due_ || is_postponed() || !pipeline_.empty()) return;
  continue_due_ = false;
  pipeline_.connection()->Write("HTTP/1.1 100 Continue\r\n\r\n");
}

// Moves the complete request from the reader's share to that of its exchange.
// Returns false if there is no room for it.
bool RequestReader::ChargeRequest() {
  const auto cut_stream = [exchange = incoming_.get()] {
    if (exchange->state == Exchange::State::kStreaming &&
        exchange->pipeline != nullptr &&
        exchange->request_share->bytes() >= kLargeRequestBytes) {
      exchange->pipeline->Cut();
      exchange->request_share->Set(0);
    }
  };
  const size_t bytes = head_bytes_ + request_.body.size();
  input_share_.Set(0);
  incoming_->request_share.emplace(context_->request_budget,
                                   MemoryBudget::Holder{.evict = cut_stream});
  incoming_->request_share->Set(bytes);
  return bytes <= kSmallRequestBytes || context_->request_budget->Enforce();
}

void RequestReader::EvictInput() {
  LOG_EVERY_N(WARNING, 100)
      << "dropping an incomplete request from " << peer_.ToString()
      << ": all requests together exceed "
      << context_->options.max_total_request_bytes << " bytes";
  if (incoming_ == nullptr) return pipeline_.Cut();
  Fail(503, kNoRoomForRequest);
}

}  // namespace quorate::http
