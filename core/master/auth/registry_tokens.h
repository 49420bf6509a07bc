// The tokens that a master checks requests against: those of its registry.

#ifndef QUORATE_CORE_MASTER_AUTH_REGISTRY_TOKENS_H_
#define QUORATE_CORE_MASTER_AUTH_REGISTRY_TOKENS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "core/coordination/registry/registrar.h"
#include "core/master/leadership/leadership_state.h"
#include "core/security/auth/access_token.h"
#include "io/clock.h"

namespace quorate::master {

class RegistryTokens final : public auth::TokenSource {
 public:
  // All arguments outlive this object.
  RegistryTokens(io::Clock& clock, const registry::Registrar& registrar,
                 const LeadershipState& leadership)
      : clock_(clock), registrar_(registrar), leadership_(leadership) {}

  // Begins to renew the lease whenever this master has caught up with another
  // that leads. Call it again when the leader changes.
  void Start();
  // A quorum has confirmed that this master leads.
  void Renew() { valid_until_ = clock_.Now() + auth::kTokenLease; }

  absl::StatusOr<std::optional<auth::TokenGrant>> Find(
      const std::string& id) const override;

 private:
  // The leader's log position at the time of one of its messages.
  struct Mark {
    uint64_t position;
    io::Instant time;
  };

  void FollowAfter(io::Duration delay);
  // Returns whether it has renewed the lease.
  bool FollowLeader();

  io::Clock& clock_;
  const registry::Registrar& registrar_;
  const LeadershipState& leadership_;
  std::optional<Mark> mark_;
  std::optional<io::Instant> valid_until_;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_REGISTRY_TOKENS_H_
