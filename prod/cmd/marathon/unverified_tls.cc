#include "prod/cmd/marathon/unverified_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <array>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::prod {
namespace {

using SslContext = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;
using Ssl = std::unique_ptr<SSL, decltype(&SSL_free)>;

constexpr int kBufferBytes = 16 << 10;

absl::Status TlsError() {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  return absl::UnavailableError(
      absl::StrCat("TLS failed: ", reason ? reason : "unknown error"));
}

// OpenSSL reads and writes memory buffers, which this class connects to the
// plain connection.
class TlsConnection final : public io::Connection,
                            private io::Connection::Listener {
 public:
  TlsConnection(std::unique_ptr<io::Connection> plain, Ssl ssl)
      : plain_(std::move(plain)), ssl_(std::move(ssl)) {}

  void Start(io::Connection::Listener* listener) override {
    listener_ = listener;
    plain_->Start(this);
    Flush();
  }

  bool Write(absl::string_view bytes) override {
    absl::StrAppend(&unsent_, bytes);
    Flush();
    return queued_bytes() <= kHighWaterBytes;
  }

  size_t queued_bytes() const override {
    return plain_->queued_bytes() + unsent_.size();
  }

  void CloseWrite() override {
    closing_ = true;
    Flush();
  }

  void PauseReading() override { plain_->PauseReading(); }
  void ResumeReading() override { plain_->ResumeReading(); }
  io::Endpoint local() const override { return plain_->local(); }
  io::Endpoint peer() const override { return plain_->peer(); }

 private:
  void OnData(absl::string_view bytes) override {
    if (ended_) return;
    BIO_write(SSL_get_rbio(ssl_.get()), bytes.data(),
              static_cast<int>(bytes.size()));
    std::string received;
    std::array<char, kBufferBytes> buffer;
    int count = 0;
    while ((count = SSL_read(ssl_.get(), buffer.data(), kBufferBytes)) > 0) {
      received.append(buffer.data(), count);
    }
    const int error = SSL_get_error(ssl_.get(), count);
    const absl::Status status =
        error == SSL_ERROR_WANT_READ || error == SSL_ERROR_ZERO_RETURN
            ? absl::OkStatus()
            : TlsError();
    if (status.ok()) Flush();
    const std::weak_ptr<bool> alive = alive_;
    if (!received.empty()) listener_->OnData(received);
    if (alive.expired()) return;
    if (!status.ok()) return OnClosed(status);
    if (error == SSL_ERROR_ZERO_RETURN) OnEnd();
  }

  void OnEnd() override {
    if (!std::exchange(ended_, true)) listener_->OnEnd();
  }

  void OnWritable() override {
    if (!closed_) listener_->OnWritable();
  }

  void OnClosed(const absl::Status& reason) override {
    ended_ = true;
    if (!std::exchange(closed_, true)) listener_->OnClosed(reason);
  }

  // Advances the handshake, encrypts what waits, and sends the result. A
  // failure here makes the next SSL_read fail too.
  void Flush() {
    if (SSL_do_handshake(ssl_.get()) == 1) {
      size_t written = 0;
      if (!unsent_.empty()) {
        SSL_write_ex(ssl_.get(), unsent_.data(), unsent_.size(), &written);
      }
      unsent_.erase(0, written);
      if (unsent_.empty() && std::exchange(closing_, false)) {
        SSL_shutdown(ssl_.get());
      }
    }
    ERR_clear_error();
    std::array<char, kBufferBytes> buffer;
    BIO* const out = SSL_get_wbio(ssl_.get());
    for (int count; (count = BIO_read(out, buffer.data(), kBufferBytes)) > 0;) {
      plain_->Write(absl::string_view(buffer.data(), count));
    }
  }

  const std::unique_ptr<io::Connection> plain_;
  const Ssl ssl_;
  io::Connection::Listener* listener_ = nullptr;
  std::string unsent_;  // Written before the handshake was complete.
  bool closing_ = false;
  bool ended_ = false;
  bool closed_ = false;
  // Expires if the listener destroys this connection.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

class TlsNetwork final : public io::Network {
 public:
  TlsNetwork(io::Network& plain, SslContext context)
      : plain_(plain), context_(std::move(context)) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(const io::Endpoint&,
                                                       OnAccepted) override {
    return absl::UnimplementedError("this network only makes connections");
  }

  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override {
    return plain_.Connect(
        to, timeout,
        [this, done = std::move(on_connected)](
            absl::StatusOr<std::unique_ptr<io::Connection>> plain) {
          done(plain.ok() ? Wrap(*std::move(plain)) : std::move(plain));
        });
  }

 private:
  absl::StatusOr<std::unique_ptr<io::Connection>> Wrap(
      std::unique_ptr<io::Connection> plain) {
    Ssl ssl(SSL_new(context_.get()), SSL_free);
    if (!ssl) return TlsError();
    SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(ssl.get());
    return std::make_unique<TlsConnection>(std::move(plain), std::move(ssl));
  }

  io::Network& plain_;
  const SslContext context_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<io::Network>> NewUnverifiedTlsNetwork(
    io::Network& network) {
  SslContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) return TlsError();
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_NONE, nullptr);
  return std::make_unique<TlsNetwork>(network, std::move(context));
}

}  // namespace quorate::prod
