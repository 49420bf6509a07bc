// The master's side of SASL CRAM-MD5 (RFC 2195), with which a scheduler driver
// authenticates before it registers.
//
//   driver: Authenticate           master: AuthenticationMechanisms
//   driver: AuthenticationStart    master: AuthenticationStep (the challenge)
//   driver: AuthenticationStep     master: AuthenticationCompleted or Failed
//
// The answer is an HMAC whose key is the secret itself. A principal whose
// secrets are all stored as hashes therefore cannot authenticate.

#ifndef QUORATE_CORE_FRAMEWORK_V0_AUTHENTICATOR_H_
#define QUORATE_CORE_FRAMEWORK_V0_AUTHENTICATOR_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/framework/v0/link.h"
#include "core/framework/v0/message.h"
#include "core/framework/v0/messenger.h"
#include "core/security/auth/security.h"

namespace quorate::v0 {

// Returns HMAC-MD5 in lower-case hex, or an empty string if OpenSSL's
// configuration forbids MD5.
std::string CramMd5Digest(absl::string_view secret,
                          absl::string_view challenge);

class Authenticator {
 public:
  // Receives a scheduler that has proved its principal. An error fails the
  // attempt.
  using OnVerified = std::function<absl::Status(const Sender& scheduler,
                                                const std::string& principal)>;

  // `messenger` and `security` outlive the object.
  Authenticator(Messenger& messenger, auth::Security& security,
                OnVerified on_verified);

  // Returns false, and does nothing, if the message is not about
  // authentication.
  bool Receive(const Message& message);

  bool IsAuthenticating(const Sender& scheduler) const;

 private:
  struct Attempt {
    Sender scheduler;
    std::unique_ptr<Link> link;
    std::string challenge;  // Empty before AuthenticationStart.
    io::Timer timeout;
  };

  absl::Status Begin(const Message& message);
  absl::Status Continue(const Message& message, Attempt& attempt);
  void Conclude(const Message& message, const Attempt& attempt,
                absl::string_view answer);
  absl::Status Verify(const std::string& principal, absl::string_view digest,
                      const std::string& challenge);
  void Finish(const Sender& client, const google::protobuf::MessageLite& last);

  Messenger& messenger_;
  auth::Security& security_;
  const OnVerified on_verified_;
  // By the actor that authenticates on behalf of the scheduler.
  std::map<std::string, Attempt> attempts_;
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_AUTHENTICATOR_H_
