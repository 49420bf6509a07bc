#include "core/base/http/client.h"

#include <glog/logging.h>

#include <algorithm>
#include <limits>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/parser.h"
#include "core/base/http/serialize.h"
#include "core/base/http/timeout.h"

namespace quorate::http {
namespace {

// Servers close what is idle for long, after minutes: a request that crosses
// the end of its connection would be lost.
constexpr io::Duration kMaxIdle = std::chrono::minutes(1);

// A body that grows by this much gets the response timeout anew.
constexpr size_t kResponseProgressBytes = 64 << 10;

bool IsTokenChar(char c) {
  return absl::ascii_isalnum(c) ||
         absl::string_view("!#$%&'*+-.^_`|~").find(c) !=
             absl::string_view::npos;
}

bool IsToken(absl::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(),
                                      [](char c) { return IsTokenChar(c); });
}

absl::Status CheckRequest(const Request& request) {
  bool good =
      IsToken(request.method) && !request.target.empty() &&
      std::all_of(request.target.begin(), request.target.end(), [](char c) {
        return c != ' ' && c != 0x7f && !absl::ascii_iscntrl(c);
      });
  for (const auto& field : request.headers.fields()) {
    good = good && IsToken(field.first);
  }
  if (good) return absl::OkStatus();
  return absl::InvalidArgumentError("not a well-formed HTTP request");
}

std::string Serialize(const Request& request, const io::Endpoint& server) {
  std::string bytes;
  bytes.reserve(kUsualHeadBytes + request.body.size());
  absl::StrAppend(&bytes, request.method, " ", request.target, " HTTP/1.1\r\n");
  if (!request.headers.Has("Host")) {
    AppendField("Host", server.ToString(), &bytes);
  }
  AppendFields(request.headers, &bytes);
  if (!request.body.empty() ||
      (request.method != "GET" && request.method != "HEAD")) {
    absl::StrAppend(&bytes, "Content-Length: ", request.body.size(), "\r\n");
  }
  bytes.append("\r\n").append(request.body);
  return bytes;
}

absl::Status ParseFailure(const Parser& parser) {
  const std::string text = absl::StrCat("bad response: ", parser.error());
  return parser.error_status() == 413 || parser.error_status() == 431
             ? absl::ResourceExhaustedError(text)
             : absl::InternalError(text);
}

absl::Status ClosedEarly(const io::Endpoint& server) {
  return absl::UnavailableError(absl::StrCat(
      server.ToString(), " closed the connection before the response ended"));
}

}  // namespace

class ClientConnection::Core final : public io::Connection::Listener,
                                     public std::enable_shared_from_this<Core> {
 public:
  struct Call {
    std::string bytes;
    bool is_head = false;
    bool is_stream = false;
    bool is_pipelined = false;
    OnResponse done;
    StreamCallbacks stream;

    void Fail(const absl::Status& status) {
      if (is_stream) {
        stream.on_closed(status);
      } else {
        done(status);
      }
    }
  };

  Core(io::Clock& clock, io::Network& network, io::Endpoint server,
       ClientOptions options)
      : clock_(clock),
        network_(network),
        server_(std::move(server)),
        options_(options) {}

  const io::Endpoint& server() const { return server_; }
  bool has_connected() const { return has_connected_; }

  void Add(const Request& request, Call call);
  void Stop();

  void SetPaused(bool paused) {
    if (connection_ == nullptr) return;
    paused ? connection_->PauseReading() : connection_->ResumeReading();
  }

  void OnData(absl::string_view bytes) override;
  void OnEnd() override;
  void OnClosed(const absl::Status& reason) override;

 private:
  void Refuse(Call call, absl::Status why);
  void OnRefused();
  void SendNext();
  void Connect();
  bool MaySend(const Call& call) const;
  void AwaitResponse();
  void StartResponseTimer();
  void OnConnected(absl::StatusOr<std::unique_ptr<io::Connection>> connection);
  ParserLimits LimitsFor(const Call& call) const;
  void OnHead();
  void OnBody();
  void OnMessageEnd();
  void Fail(std::list<Call> calls, const absl::Status& status);
  void FailSent(const absl::Status& status);

  io::Clock& clock_;
  io::Network& network_;
  const io::Endpoint server_;
  const ClientOptions options_;
  bool stopped_ = false;
  bool has_connected_ = false;

  std::list<Call> unsent_;
  std::list<Call> sent_;  // The first is being answered.
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<io::Connection> connection_;
  io::Instant last_used_;
  Timeout response_timer_;

  std::optional<Parser> parser_;
  bool keep_alive_ = true;      // Of the response that is being read.
  bool informational_ = false;  // It is a 1xx, before the real one.
  Response response_;

  std::vector<std::pair<Call, absl::Status>> refused_;
  io::Timer refuse_timer_;
};

void ClientConnection::Core::Add(const Request& request, Call call) {
  const std::list<Call>& earlier = sent_.empty() ? unsent_ : sent_;
  CHECK(earlier.empty() || (!call.is_stream && !earlier.front().is_stream))
      << "a stream takes the connection for itself";
  absl::Status status = CheckRequest(request);
  if (status.ok() &&
      sent_.size() + unsent_.size() >= options_.max_queued_requests) {
    status = absl::ResourceExhaustedError("too many requests are queued");
  }
  if (!status.ok()) return Refuse(std::move(call), status);
  call.bytes = Serialize(request, server_);
  call.is_head = request.method == "HEAD";
  unsent_.push_back(std::move(call));
  SendNext();
}

void ClientConnection::Core::Stop() {
  stopped_ = true;
  connector_ = nullptr;
  connection_ = nullptr;
  response_timer_.Cancel();
  refuse_timer_.Cancel();
  // What the callbacks hold may reach back here while it is destroyed.
  const auto sent = std::exchange(sent_, {});
  const auto unsent = std::exchange(unsent_, {});
  const auto refused = std::exchange(refused_, {});
}

void ClientConnection::Core::Refuse(Call call, absl::Status why) {
  refused_.emplace_back(std::move(call), std::move(why));
  refuse_timer_ =
      clock_.RunAfter(io::Duration::zero(), [this] { OnRefused(); });
}

void ClientConnection::Core::OnRefused() {
  const auto self = shared_from_this();
  auto refused = std::exchange(refused_, {});
  for (auto& [call, status] : refused) {
    if (!stopped_) call.Fail(status);
  }
}

bool ClientConnection::Core::MaySend(const Call& call) const {
  return sent_.empty() || (call.is_pipelined && sent_.back().is_pipelined &&
                           sent_.size() < kMaxPipelined);
}

void ClientConnection::Core::SendNext() {
  if (stopped_ || unsent_.empty() || connector_ != nullptr) return;
  if (sent_.empty()) {
    if (clock_.Now() - last_used_ > kMaxIdle) connection_ = nullptr;
    if (connection_ == nullptr) return Connect();
  }
  while (!unsent_.empty() && MaySend(unsent_.front())) {
    sent_.splice(sent_.end(), unsent_, unsent_.begin());
    connection_->Write(std::exchange(sent_.back().bytes, std::string()));
    if (sent_.size() == 1) AwaitResponse();
  }
}

void ClientConnection::Core::Connect() {
  connector_ = network_.Connect(
      server_, options_.connect_timeout,
      [this](absl::StatusOr<std::unique_ptr<io::Connection>> connection) {
        OnConnected(std::move(connection));
      });
}

void ClientConnection::Core::AwaitResponse() {
  response_ = Response();
  parser_.emplace(Parser::Kind::kResponse, LimitsFor(sent_.front()));
  if (sent_.front().is_head) parser_->ExpectNoBody();
  StartResponseTimer();
}

void ClientConnection::Core::StartResponseTimer() {
  response_timer_.Start(clock_, options_.response_timeout, [this] {
    FailSent(absl::DeadlineExceededError(
        absl::StrCat("no response from ", server_.ToString())));
  });
}

void ClientConnection::Core::OnConnected(
    absl::StatusOr<std::unique_ptr<io::Connection>> connection) {
  const auto self = shared_from_this();
  connector_ = nullptr;
  if (connection.ok()) {
    connection_ = *std::move(connection);
    has_connected_ = true;
    last_used_ = clock_.Now();
    connection_->Start(this);
    return SendNext();
  }
  Fail(std::exchange(unsent_, {}), connection.status());
}

ParserLimits ClientConnection::Core::LimitsFor(const Call& call) const {
  return {.max_header_bytes = options_.max_header_bytes,
          .max_body_bytes = call.is_stream
                                ? std::numeric_limits<uint64_t>::max()
                                : options_.max_body_bytes};
}

void ClientConnection::Core::OnData(absl::string_view bytes) {
  const auto self = shared_from_this();
  while (!sent_.empty()) {
    switch (parser_->Next(&bytes)) {
      case Parser::Event::kNeedMore:
        return;
      case Parser::Event::kHead:
        OnHead();
        break;
      case Parser::Event::kBody:
        OnBody();
        break;
      case Parser::Event::kEnd:
        // Whatever follows the last response answers no request of ours.
        if (!bytes.empty() && sent_.size() == 1) keep_alive_ = false;
        OnMessageEnd();
        break;
      case Parser::Event::kError:
        return FailSent(ParseFailure(*parser_));
    }
  }
  if (sent_.empty() && !bytes.empty()) connection_ = nullptr;
}

void ClientConnection::Core::OnHead() {
  Head head = parser_->TakeHead();
  if (head.status == 101) {
    return FailSent(absl::InternalError("the server changed the protocol"));
  }
  informational_ = head.status < 200;
  if (informational_) return;
  keep_alive_ = head.keep_alive;
  response_ =
      Response{.status = head.status, .headers = std::move(head.headers)};
  if (!sent_.front().is_stream) return;
  response_timer_.Cancel();
  // A copy: the callback may destroy what holds it.
  const auto on_head = sent_.front().stream.on_head;
  on_head(response_);
}

void ClientConnection::Core::OnBody() {
  if (!sent_.front().is_stream) {
    const size_t before = response_.body.size() / kResponseProgressBytes;
    response_.body.append(parser_->body().data(), parser_->body().size());
    if (response_.body.size() / kResponseProgressBytes > before)
      StartResponseTimer();
    return;
  }
  const auto on_data = sent_.front().stream.on_data;
  on_data(parser_->body());
}

void ClientConnection::Core::OnMessageEnd() {
  if (informational_) {
    if (sent_.front().is_head) parser_->ExpectNoBody();
    return;
  }
  Call call = std::move(sent_.front());
  sent_.pop_front();
  Response response = std::exchange(response_, Response());
  last_used_ = clock_.Now();
  response_timer_.Cancel();
  std::list<Call> lost;
  if (!keep_alive_) {
    connection_ = nullptr;
    lost.swap(sent_);
  }
  if (!sent_.empty()) AwaitResponse();
  if (call.is_stream) {
    call.stream.on_closed(absl::OkStatus());
  } else {
    call.done(std::move(response));
  }
  if (!lost.empty()) Fail(std::move(lost), ClosedEarly(server_));
  SendNext();
}

void ClientConnection::Core::Fail(std::list<Call> calls,
                                  const absl::Status& status) {
  for (Call& call : calls) {
    if (!stopped_) call.Fail(status);
  }
}

void ClientConnection::Core::FailSent(const absl::Status& status) {
  const auto self = shared_from_this();
  connection_ = nullptr;
  response_timer_.Cancel();
  Fail(std::exchange(sent_, {}), status);
  SendNext();
}

void ClientConnection::Core::OnEnd() {
  const auto self = shared_from_this();
  if (sent_.empty()) {
    connection_ = nullptr;
    return;
  }
  keep_alive_ = false;
  if (parser_->Finish() == Parser::Event::kEnd && !informational_) {
    return OnMessageEnd();
  }
  FailSent(ClosedEarly(server_));
}

void ClientConnection::Core::OnClosed(const absl::Status& reason) {
  const auto self = shared_from_this();
  if (sent_.empty()) {
    connection_ = nullptr;
    return;
  }
  FailSent(absl::UnavailableError(absl::StrCat(
      "lost the connection to ", server_.ToString(), ": ", reason.message())));
}

ClientConnection::ClientConnection(io::Clock& clock, io::Network& network,
                                   io::Endpoint server, ClientOptions options)
    : core_(
          std::make_shared<Core>(clock, network, std::move(server), options)) {}

ClientConnection::~ClientConnection() { core_->Stop(); }

void ClientConnection::Send(Request request, OnResponse done) {
  core_->Add(request, {.done = std::move(done)});
}

void ClientConnection::SendPipelined(Request request, OnResponse done) {
  core_->Add(request, {.is_pipelined = true, .done = std::move(done)});
}

void ClientConnection::SendForStream(Request request,
                                     StreamCallbacks callbacks) {
  core_->Add(request, {.is_stream = true, .stream = std::move(callbacks)});
}

void ClientConnection::PauseStream() { core_->SetPaused(true); }
void ClientConnection::ResumeStream() { core_->SetPaused(false); }

const io::Endpoint& ClientConnection::server() const { return core_->server(); }
bool ClientConnection::has_connected() const { return core_->has_connected(); }

}  // namespace quorate::http
