#include "core/security/auth/tokens/token_table.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::auth {

void TokenTable::Apply(const wire::TokenUpdate& update) {
  if (update.complete()) {
    grants_.clear();
    interruption_.clear();
  }
  if (!interruption_.empty()) return;
  for (const std::string& id : update.removed()) grants_.erase(id);
  for (const wire::TokenUpdate::Token& token : update.added()) {
    grants_[TokenIdOf(token.hash())] = {
        token.hash(), token.principal(),
        io::WallTime(io::Duration(token.expires().nanoseconds()))};
  }
  valid_until_ = clock_.Now() + kTokenLease;
}

void TokenTable::Interrupt(std::string reason) {
  interruption_ = std::move(reason);
}

absl::StatusOr<std::optional<TokenGrant>> TokenTable::Find(
    const std::string& id) const {
  const auto found = grants_.find(id);
  if (valid_until_ && clock_.Now() < *valid_until_) {
    if (found != grants_.end()) return found->second;
    // During an interruption, the token may be a new one.
    if (interruption_.empty()) return std::optional<TokenGrant>();
  }
  return absl::UnavailableError(absl::StrCat(
      "This server cannot check tokens now: ",
      interruption_.empty() ? "the leading master is silent" : interruption_,
      "; try again, or use a password"));
}

}  // namespace quorate::auth
