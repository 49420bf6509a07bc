// Registry credentials, in the form of Docker's config.json.

#ifndef QUORATE_CORE_AGENT_IMAGES_CREDENTIALS_H_
#define QUORATE_CORE_AGENT_IMAGES_CREDENTIALS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::agent {

enum class CredentialSource {
  kOperator,
  // Must not name credential helpers, which would run as the agent's user.
  kTask,
};

// Reduces a config.json, or a .dockercfg of old Docker versions, to the entries
// that a pull uses. Errors do not quote the text.
absl::StatusOr<std::string> ParseDockerConfig(absl::string_view text,
                                              CredentialSource source);

// Reduces a result of ParseDockerConfig to the entries that can apply to
// `registry`. Empty if there are none.
std::string CredentialsForRegistry(absl::string_view config,
                                   absl::string_view registry);

// The login for `registry` among those that the masters have `stored`, or
// otherwise the agent's `own` configuration.
std::string StoredOrOwnCredentials(absl::string_view stored,
                                   const std::string& own,
                                   absl::string_view registry);

// Whose stored images a task may use, whatever has become of their logins.
struct ImageRights {
  std::string team;  // Empty if the task has none.
  // Whether the task's credentials are ones that any task could pull with.
  bool shared_login = false;
  // Identifies the task's app, pod or job. Empty if it has none.
  std::string workload = {};
};
// For a task that uses StoredOrOwnCredentials.
ImageRights RightsOf(absl::string_view stored, absl::string_view registry);

std::string DockerConfigFor(absl::string_view registry, absl::string_view user,
                            absl::string_view password);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_CREDENTIALS_H_
