#include "prod/platform/tls/connection.h"

#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/client/codes.h"
#include "prod/platform/network/end_probe.h"

namespace quorate::prod {
namespace {

using Rule = ClientPolicy::Rule;

// From the client's first byte.
constexpr io::Duration kHandshakeTimeout = std::chrono::seconds(10);
// How long a peer has to read an alert or a refusal and to close.
constexpr io::Duration kLinger = std::chrono::seconds(1);
constexpr char kAlertByte = 0x15;
constexpr size_t kMaxRecordBytes = 16 << 10;
constexpr size_t kChannelBindingBytes = 32;
constexpr absl::string_view kChannelBindingLabel = "EXPORTER-Channel-Binding";

constexpr absl::string_view kNeedsTls =
    "this port requires TLS, but the client sent plain text; use https:// or "
    "set LIBPROCESS_SSL_ENABLED=true";
constexpr absl::string_view kNeedsCertificate =
    "this port requires a client certificate; set --ssl_cert_file and "
    "--ssl_key_file on the client";

}  // namespace

TlsConnection::TlsConnection(io::Clock& clock,
                             std::shared_ptr<TlsContext> context,
                             std::unique_ptr<io::Connection> plain)
    : clock_(clock), context_(std::move(context)), plain_(std::move(plain)) {}

TlsConnection::~TlsConnection() {
  if (destroyed_ != nullptr) *destroyed_ = true;
}

void TlsConnection::Accept(ClientPolicy policy,
                           std::shared_ptr<HandshakeQueue> queue) {
  policy_ = policy;
  queue_ = std::move(queue);
}

void TlsConnection::Dial(bool verify, const std::string& server_name,
                         OnHandshake done) {
  on_handshake_ = std::move(done);
  plain_->Start(this);
  if (!NewSession(verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE)) return;
  if (!server_name.empty()) {
    SSL_set_tlsext_host_name(ssl_.get(), server_name.c_str());
  }
  SSL_set_connect_state(ssl_.get());
  ContinueHandshake();
}

X509* TlsConnection::peer_certificate() const {
  return ssl_ == nullptr ? nullptr : SSL_get0_peer_certificate(ssl_.get());
}

// OpenSSL reads from `input_` and writes into the plain connection's queue, so
// there is no buffer in between and a write never has to be repeated.
BIO_METHOD* TlsConnection::BioMethod() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK,
                                    "io::Connection");
    BIO_meth_set_write(made, [](BIO* bio, const char* data, int size) {
      static_cast<TlsConnection*>(BIO_get_data(bio))
          ->plain_->Write(absl::string_view(data, size));
      return size;
    });
    BIO_meth_set_read(made, [](BIO* bio, char* data, int size) {
      absl::string_view& input =
          static_cast<TlsConnection*>(BIO_get_data(bio))->input_;
      BIO_clear_retry_flags(bio);
      if (input.empty()) {
        BIO_set_retry_read(bio);
        return -1;
      }
      const size_t taken = input.copy(data, size);
      input.remove_prefix(taken);
      return static_cast<int>(taken);
    });
    BIO_meth_set_ctrl(made, [](BIO*, int command, auto, void*) {
      return command == BIO_CTRL_FLUSH ? 1L : 0L;
    });
    return made;
  }();
  return method;
}

bool TlsConnection::NewSession(int verify_mode) {
  absl::StatusOr<Ssl> ssl = context_->NewSession();
  BIO* const bio = ssl.ok() ? BIO_new(BioMethod()) : nullptr;
  if (bio == nullptr) {
    Fail(ssl.ok() ? TakeOpenSslError() : std::string(ssl.status().message()));
    return false;
  }
  ssl_ = *std::move(ssl);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_verify(ssl_.get(), verify_mode, nullptr);
  state_ = State::kHandshake;
  return true;
}

void TlsConnection::Start(io::Connection::Listener* listener) {
  listener_ = listener;
  if (policy_ && !closed_) plain_->Start(this);
  if (!paused_) ResumeReading();
  DeliverLater();
}

bool TlsConnection::Write(absl::string_view bytes) {
  if (write_closed_ || closed_ || state_ == State::kFailed) return true;
  if (state_ == State::kPlain) return plain_->Write(bytes);
  // The replies to one batch of input share a record, since each record has a
  // fixed cost on both sides.
  const bool is_reply =
      destroyed_ != nullptr && unsent_.size() + bytes.size() <= kMaxRecordBytes;
  if (state_ != State::kTls || is_reply) {
    unsent_.append(bytes.data(), bytes.size());
  } else {
    Flush();
    Encrypt(bytes);
  }
  if (queued_bytes() <= kHighWaterBytes) return true;
  writable_due_ = true;
  return false;
}

void TlsConnection::Encrypt(absl::string_view bytes) {
  size_t written = 0;
  if (state_ == State::kTls && !bytes.empty() &&
      !SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written)) {
    Fail(DescribeFailure());
  }
}

void TlsConnection::Flush() {
  if (state_ == State::kTls) Encrypt(std::exchange(unsent_, std::string()));
}

size_t TlsConnection::queued_bytes() const {
  return plain_->queued_bytes() + unsent_.size();
}

void TlsConnection::CloseWrite() {
  if (std::exchange(write_closed_, true)) return;
  Flush();
  if (state_ == State::kTls) {
    SSL_shutdown(ssl_.get());
    ERR_clear_error();
  }
  // Otherwise Open does this after the handshake.
  if (state_ == State::kTls || state_ == State::kPlain) plain_->CloseWrite();
}

void TlsConnection::PauseReading() {
  paused_ = true;
  if (state_ != State::kFailed) plain_->PauseReading();
}

void TlsConnection::ResumeReading() {
  paused_ = false;
  plain_->ResumeReading();
  DeliverLater();
}

void TlsConnection::OnData(absl::string_view bytes) {
  if (state_ == State::kUndecided) OnFirstByte(bytes[0]);
  if (state_ == State::kPlain) return listener_->OnData(bytes);
  if (state_ == State::kHandshake && !peer_speaks_tls_) {
    peer_speaks_tls_ =
        bytes[0] == io::kTlsHandshakeByte || bytes[0] == kAlertByte;
    if (!peer_speaks_tls_) {
      return OnClosed(absl::UnavailableError("the answer is not TLS"));
    }
  }
  const bool is_hello = queue_ != nullptr && state_ == State::kHandshake &&
                        BIO_number_written(SSL_get_rbio(ssl_.get())) == 0;
  is_hello ? QueueHello(bytes) : Consume(bytes);
}

void TlsConnection::QueueHello(absl::string_view bytes) {
  absl::StrAppend(&hello_, bytes);
  if (hello_.size() > kMaxRecordBytes) plain_->PauseReading();
  if (ticket_ != nullptr) return;
  ticket_ = queue_->Add(peer().ip, [this] {
    ticket_ = nullptr;
    const std::string hello = std::exchange(hello_, std::string());
    if (state_ != State::kHandshake) return;
    if (!paused_) plain_->ResumeReading();
    // A client that has given up gets no signature. Its end is read next.
    if (!HasPeerEnded(*plain_)) Consume(hello);
  });
}

void TlsConnection::Consume(absl::string_view bytes) {
  input_ = bytes;
  if (state_ == State::kHandshake) ContinueHandshake();
  if (state_ == State::kTls) Decrypt();
  input_ = {};
  if (state_ == State::kTls && on_handshake_) {
    plain_->PauseReading();  // Until Start.
    return std::exchange(on_handshake_, nullptr)(absl::OkStatus());
  }
  Deliver();
}

void TlsConnection::OnFirstByte(char byte) {
  if (byte != io::kTlsHandshakeByte) {
    if (policy_->plain_text != Rule::kRefuse) {
      Apply(policy_->plain_text, kNeedsTls);
      return Open(State::kPlain);
    }
    plain_->Write(absl::StrCat(
        io::kTlsRequiredStatusLine, "Quorate-Codes: ", client::kTlsRequiredCode,
        "\r\n",
        "Connection: close\r\nContent-Type: text/plain\r\nContent-Length: ",
        kNeedsTls.size() + 1, "\r\n\r\n", kNeedsTls, "\n"));
    return Fail(kNeedsTls);
  }
  int mode = SSL_VERIFY_PEER;
  if (policy_->no_certificate == Rule::kAllow) mode = SSL_VERIFY_NONE;
  if (policy_->no_certificate == Rule::kRefuse) {
    mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  if (!NewSession(mode)) return;
  SSL_set_accept_state(ssl_.get());
  handshake_share_.emplace(
      context_->handshakes(),
      MemoryBudget::Holder{.evict = [this] { EvictHandshake(); }});
  handshake_share_->Set(TlsContext::kHandshakeBytes);
  context_->handshakes()->Enforce();
  timeout_ = clock_.RunAfter(kHandshakeTimeout, [this] {
    Fail("the TLS handshake did not end within 10 s");
  });
}

void TlsConnection::EvictHandshake() {
  ssl_ = nullptr;
  std::string().swap(hello_);
  handshake_share_->Set(0);
  if (state_ == State::kHandshake)
    Fail("too many TLS handshakes are unfinished");
}

void TlsConnection::Apply(Rule rule, absl::string_view lack) {
  if (rule == Rule::kExecutorOnly) security_.executor_only = std::string(lack);
  if (rule == Rule::kHttpOnly) security_.http_only = std::string(lack);
}

void TlsConnection::ContinueHandshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) {
    timeout_.Cancel();
    handshake_share_.reset();
    DescribeSession();
    Open(State::kTls);
  } else if (SSL_get_error(ssl_.get(), result) != SSL_ERROR_WANT_READ) {
    Fail(DescribeFailure());
  }
}

void TlsConnection::DescribeSession() {
  security_.tls = true;
  const X509* const certificate = peer_certificate();
  if (certificate == nullptr) {
    if (policy_) Apply(policy_->no_certificate, kNeedsCertificate);
  } else if (SSL_get_verify_result(ssl_.get()) == X509_V_OK) {
    security_.peer_identity = SubjectOf(certificate);
  }
  std::string& binding = security_.channel_binding;
  binding.resize(kChannelBindingBytes);
  CHECK_EQ(1, SSL_export_keying_material(
                  ssl_.get(), reinterpret_cast<unsigned char*>(binding.data()),
                  binding.size(), kChannelBindingLabel.data(),
                  kChannelBindingLabel.size(), nullptr, 0, 1));
}

// Catches up on what the owner did while it could not be done.
void TlsConnection::Open(State state) {
  state_ = state;
  const bool close = std::exchange(write_closed_, false);
  if (!unsent_.empty()) Write(std::exchange(unsent_, std::string()));
  if (close) CloseWrite();
}

void TlsConnection::Decrypt() {
  char record[kMaxRecordBytes];
  // SSL_get_error would report an error that other code has left behind.
  if (ERR_peek_error() != 0) ERR_clear_error();
  // Without read-ahead, OpenSSL holds no whole record back.
  while (!ended_ && !input_.empty()) {
    size_t size = 0;
    if (SSL_read_ex(ssl_.get(), record, sizeof(record), &size)) {
      received_.append(record, size);
      continue;
    }
    const int error = SSL_get_error(ssl_.get(), 0);
    if (error == SSL_ERROR_WANT_READ) return;
    if (error != SSL_ERROR_ZERO_RETURN) return Fail(DescribeFailure());
    ended_ = end_due_ = true;
  }
}

std::string TlsConnection::DescribeFailure() const {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  const std::string error = TakeOpenSslError();
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
    const auto result = SSL_get_verify_result(ssl_.get());
    const bool is_date = result == X509_V_ERR_CERT_HAS_EXPIRED ||
                         result == X509_V_ERR_CERT_NOT_YET_VALID;
    return absl::StrCat("the peer's certificate is not trusted: ",
                        X509_verify_cert_error_string(result),
                        is_date ? "; renew it, or check the clocks"
                                : "; it must come from an authority in "
                                  "--ssl_ca_file (LIBPROCESS_SSL_CA_FILE)");
  }
  if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
    return std::string(kNeedsCertificate);
  }
  return absl::StrCat(reason > SSL_AD_REASON_OFFSET
                          ? "the peer refused the TLS connection: "
                          : "TLS failed: ",
                      error);
}

// Closing at once could discard the alert that tells the peer why.
void TlsConnection::Fail(absl::string_view reason) {
  state_ = State::kFailed;
  failure_ =
      absl::UnauthenticatedError(absl::StrCat(peer().ToString(), ": ", reason));
  LOG_IF(WARNING, policy_) << "refused a connection from "
                           << failure_.message();
  unsent_.clear();
  plain_->CloseWrite();
  plain_->ResumeReading();
  timeout_ = clock_.RunAfter(kLinger, [this] { OnClosed(failure_); });
}

// Our protocols frame their messages, so an end without TLS's closing alert
// cannot truncate one unnoticed.
void TlsConnection::OnEnd() {
  if (state_ != State::kTls && state_ != State::kPlain) {
    return OnClosed(absl::UnavailableError(absl::StrCat(
        peer().ToString(), " closed the connection in the TLS handshake")));
  }
  if (!std::exchange(ended_, true)) end_due_ = true;
  Deliver();
}

void TlsConnection::OnWritable() {
  const bool due = std::exchange(writable_due_, false);
  if (closed_ || listener_ == nullptr) return;
  if (state_ == State::kPlain || (due && state_ == State::kTls)) {
    listener_->OnWritable();
  }
}

void TlsConnection::OnClosed(const absl::Status& reason) {
  if (std::exchange(closed_, true)) return;
  // A copy, since a callback may destroy the original.
  const absl::Status status = state_ == State::kFailed ? failure_ : reason;
  state_ = State::kFailed;
  timeout_.Cancel();
  plain_->CloseWrite();
  if (on_handshake_) {
    return std::exchange(on_handshake_, nullptr)(
        status.ok() ? absl::UnavailableError("the connection closed") : status);
  }
  close_due_ = status;
  Deliver();
}

void TlsConnection::DeliverLater() {
  if (received_.empty() && !end_due_ && !close_due_) return;
  deliver_ = clock_.RunAfter(io::Duration::zero(), [this] { Deliver(); });
}

void TlsConnection::Deliver() {
  if (listener_ == nullptr) return;
  bool destroyed = false;
  destroyed_ = &destroyed;
  if (!paused_ && !received_.empty()) {
    listener_->OnData(std::exchange(received_, std::string()));
    if (destroyed) return;
  }
  if (!paused_ && std::exchange(end_due_, false)) {
    listener_->OnEnd();
    if (destroyed) return;
  }
  destroyed_ = nullptr;
  Flush();
  const bool drained = received_.empty() && !end_due_;
  if (!close_due_ || (close_due_->ok() && !drained)) return;
  received_.clear();
  end_due_ = false;
  listener_->OnClosed(*std::exchange(close_due_, std::nullopt));
}

}  // namespace quorate::prod
