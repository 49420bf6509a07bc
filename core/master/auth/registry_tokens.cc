#include "core/master/auth/registry_tokens.h"

#include "core/master/state/events.h"

namespace quorate::master {
namespace {

// A standby may be hearing from a leader that has yet to notice that it was
// deposed, so its lease is shorter.
constexpr io::Duration kStandbyLease =
    auth::kTokenLease - std::chrono::seconds(20);
constexpr io::Duration kRenewalInterval = std::chrono::seconds(5);
constexpr io::Duration kRenewalRetry = std::chrono::seconds(1);

}  // namespace

void RegistryTokens::Start() { FollowAfter(io::Duration::zero()); }

void RegistryTokens::FollowAfter(io::Duration delay) {
  timer_ = clock_.RunAfter(delay, [this] {
    if (leadership_.phase == LeadershipState::Phase::kLeading) return;
    FollowAfter(FollowLeader() ? kRenewalInterval : kRenewalRetry);
  });
}

// A master that is still reading the log may not have reached a revocation.
bool RegistryTokens::FollowLeader() {
  if (registrar_.awaits_snapshot() || !leadership_.leader ||
      leadership_.leader->id() != leadership_.log_leader_id) {
    return false;
  }
  const log::LogStatus status = registrar_.log().status();
  for (const log::LogStatus::Peer& peer : status.peers) {
    if (mark_ || peer.id != status.leader_id || peer.silent >= kStandbyLease) {
      continue;
    }
    mark_ = Mark{peer.learned_upto, clock_.Now() - peer.silent};
  }
  if (!mark_ || status.learned_upto < mark_->position) return false;
  valid_until_ = mark_->time + kStandbyLease;
  mark_.reset();
  return true;
}

absl::StatusOr<std::optional<auth::TokenGrant>> RegistryTokens::Find(
    const std::string& id) const {
  if (!valid_until_ || clock_.Now() >= *valid_until_) {
    return absl::UnavailableError(
        "This master cannot check tokens until it is in contact with a leading "
        "master; try again, or use a password");
  }
  const auto& tokens = registrar_.state().tokens();
  const auto found = tokens.find(id);
  if (found == tokens.end()) return std::optional<auth::TokenGrant>();
  const registry::Registry::Token& token = found->second;
  return auth::TokenGrant{token.hash(), token.principal(),
                          ToWallTime(token.expires())};
}

}  // namespace quorate::master
