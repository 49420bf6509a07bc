// The copy of the access tokens in an agent, in Marathon or in Chronos.

#ifndef QUORATE_CORE_SECURITY_AUTH_TOKENS_TOKEN_TABLE_H_
#define QUORATE_CORE_SECURITY_AUTH_TOKENS_TOKEN_TABLE_H_

#include <map>
#include <optional>
#include <string>

#include "core/security/auth/access_token.h"
#include "io/clock.h"

namespace quorate::wire {
class TokenUpdate;
}

namespace quorate::auth {

class TokenTable final : public TokenSource {
 public:
  // `clock` outlives the table.
  explicit TokenTable(io::Clock& clock) : clock_(clock) {}

  // Applies an update of the leading master, which renews the lease.
  void Apply(const wire::TokenUpdate& update);
  // Updates may have been lost, so only a complete list is applied from now on.
  // `reason` explains a lease that runs out.
  void Interrupt(std::string reason);

  absl::StatusOr<std::optional<TokenGrant>> Find(
      const std::string& id) const override;

 private:
  io::Clock& clock_;
  std::map<std::string, TokenGrant> grants_;  // By id.
  std::optional<io::Instant> valid_until_;
  // Empty while the updates arrive without a gap.
  std::string interruption_ = "no leading master has sent them yet";
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_TOKENS_TOKEN_TABLE_H_
