// TLS over one io::Connection, for either side.

#ifndef QUORATE_PROD_PLATFORM_TLS_CONNECTION_H_
#define QUORATE_PROD_PLATFORM_TLS_CONNECTION_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/budget/memory_budget.h"
#include "io/clock.h"
#include "io/transport/transport.h"
#include "prod/platform/tls/context.h"
#include "prod/platform/tls/handshake_queue.h"

namespace quorate::prod {

// What a port demands of one client.
struct ClientPolicy {
  enum class Rule {
    kRefuse,
    kExecutorOnly,  // See io::ConnectionSecurity.
    kHttpOnly,
    kAllow,
  };
  Rule plain_text = Rule::kRefuse;
  Rule no_certificate = Rule::kAllow;
};

// A failure of TLS itself closes the connection with Unauthenticated.
class TlsConnection final : public io::SecureConnection,
                            private io::Connection::Listener {
 public:
  using OnHandshake = std::function<void(const absl::Status&)>;

  TlsConnection(io::Clock& clock, std::shared_ptr<TlsContext> context,
                std::unique_ptr<io::Connection> plain);
  ~TlsConnection() override;

  // Call one of the two before anything else.
  //
  // A server's connection can be used at once. The client's first byte shows
  // whether it speaks TLS, and what is written until then waits. Refusals are
  // logged.
  void Accept(ClientPolicy policy, std::shared_ptr<HandshakeQueue> queue);
  // A client's connection can be used after `done` has reported success. The
  // server's chain is verified, but not its name. `done` may destroy this.
  void Dial(bool verify, const std::string& server_name, OnHandshake done);

  // Whether the peer has sent anything that looks like TLS.
  bool peer_speaks_tls() const { return peer_speaks_tls_; }
  // May be null.
  X509* peer_certificate() const;

  const io::ConnectionSecurity& security() const override { return security_; }
  void Start(io::Connection::Listener* listener) override;
  bool Write(absl::string_view bytes) override;
  size_t queued_bytes() const override;
  void CloseWrite() override;
  void PauseReading() override;
  void ResumeReading() override;
  void Prioritize() override { plain_->Prioritize(); }
  io::Endpoint local() const override { return plain_->local(); }
  io::Endpoint peer() const override { return plain_->peer(); }

 private:
  enum class State { kUndecided, kHandshake, kTls, kPlain, kFailed };

  void OnData(absl::string_view bytes) override;
  void OnEnd() override;
  void OnWritable() override;
  void OnClosed(const absl::Status& reason) override;

  static BIO_METHOD* BioMethod();
  bool NewSession(int verify_mode);
  void OnFirstByte(char byte);
  void QueueHello(absl::string_view bytes);
  void Consume(absl::string_view bytes);
  void Apply(ClientPolicy::Rule rule, absl::string_view lack);
  void ContinueHandshake();
  void EvictHandshake();
  void DescribeSession();
  void Open(State state);
  void Encrypt(absl::string_view bytes);
  void Flush();
  void Decrypt();
  std::string DescribeFailure() const;
  void Fail(absl::string_view reason);
  void DeliverLater();
  void Deliver();

  io::Clock& clock_;
  const std::shared_ptr<TlsContext> context_;
  const std::unique_ptr<io::Connection> plain_;
  Ssl ssl_;
  State state_ = State::kUndecided;
  std::optional<ClientPolicy> policy_;  // Set on the server's side.
  OnHandshake on_handshake_;
  std::optional<MemoryBudget::Share> handshake_share_;
  std::shared_ptr<HandshakeQueue> queue_;  // Set on the server's side.
  HandshakeQueue::Ticket ticket_;
  std::string hello_;  // The input that waits for `ticket_`.
  bool peer_speaks_tls_ = false;
  io::ConnectionSecurity security_;
  io::Timer timeout_;  // Of the handshake, or of the wait after a failure.

  absl::string_view input_;  // Encrypted; valid during OnData.
  std::string unsent_;       // Written in the handshake or in a callback.
  bool write_closed_ = false;
  bool writable_due_ = false;

  // The events that are not yet delivered to the listener, in this order.
  io::Connection::Listener* listener_ = nullptr;
  bool paused_ = false;
  std::string received_;
  bool end_due_ = false;
  std::optional<absl::Status> close_due_;
  bool ended_ = false;
  bool closed_ = false;
  absl::Status failure_;
  io::Timer deliver_;
  bool* destroyed_ = nullptr;  // Set while a callback runs.
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_TLS_CONNECTION_H_
