// The text with which a host joins a cluster:
//
//   qjt1-agent-AUTHORITY_HASH-SECRET@10.0.0.1:5050,10.0.0.2:5050

#ifndef QUORATE_CORE_HOSTS_JOIN_TOKEN_H_
#define QUORATE_CORE_HOSTS_JOIN_TOKEN_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/hosts/endpoints.h"
#include "io/random.h"

namespace quorate::hosts {

// The host of a master also runs an agent.
enum class Role { kAgent, kMaster };
const char* RoleName(Role role);
absl::StatusOr<Role> ParseRole(absl::string_view name);

struct JoinToken {
  Role role = Role::kAgent;
  std::string authority_hash;
  std::string secret;
  std::vector<io::Endpoint> masters;  // At least one.

  std::string ToString() const;
};

// InvalidArgument, without quoting the text.
absl::StatusOr<JoinToken> ParseJoinToken(absl::string_view text);

// The public name of the token that has this secret.
std::string JoinTokenId(absl::string_view secret);

// The SHA-256 of `text` in hexadecimal, as sha256sum prints it.
std::string HexHash(absl::string_view text);
// 128 bits in hexadecimal. `random` is Environment::random() itself.
std::string NewHexSecret(io::Random& random);

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_JOIN_TOKEN_H_
