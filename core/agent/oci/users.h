// Resolves user and group names in an image.

#ifndef QUORATE_CORE_AGENT_OCI_USERS_H_
#define QUORATE_CORE_AGENT_OCI_USERS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/container_runtime.h"

namespace quorate::agent {

// The content of an image's /etc/passwd and /etc/group. Either may be empty.
struct AccountFiles {
  std::string passwd;
  std::string group;
};

// Resolves "USER[:GROUP]" as Docker does. Each part is a name or a number, and
// a number needs no entry. An empty user is root. NotFound for an unknown name.
absl::StatusOr<io::UserIds> ResolveImageUser(absl::string_view user,
                                             const AccountFiles& files);

absl::StatusOr<uint32_t> ResolveImageGroup(absl::string_view group,
                                           const AccountFiles& files);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_USERS_H_
