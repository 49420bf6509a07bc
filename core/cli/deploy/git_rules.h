// Decides which commit a name means, and which servers get the credentials.

#ifndef QUORATE_CORE_CLI_DEPLOY_GIT_RULES_H_
#define QUORATE_CORE_CLI_DEPLOY_GIT_RULES_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::cli::follow {

struct GitRef {
  std::string name;
  std::string commit;
};

// The patterns for `git ls-remote`. An empty `branch` is the default one.
std::vector<std::string> RefPatterns(const std::string& branch);

// `listing` is that command's output. Unlike in git, a branch wins over a tag,
// because a branch's protection does not cover tags.
absl::StatusOr<GitRef> ChooseRef(const std::string& branch,
                                 absl::string_view listing);

// True if git's `errors` say that this follower may not clone a repository. Any
// other failure may pass.
bool IsCloneRefused(absl::string_view errors);

// Other credentials are a token or USER:PASSWORD.
bool IsSshKey(absl::string_view credentials);

using GitSettings = std::vector<std::pair<std::string, std::string>>;

// Only the server of `url` gets the credentials. They suit one protocol, so a
// submodule that names this server with the other is fetched as `url` is.
GitSettings CredentialSettings(absl::string_view url,
                               absl::string_view credentials);

// A configuration of OpenSSH that offers the key only to the host of `url`.
std::string SshKeySettings(absl::string_view url, absl::string_view key_file);

}  // namespace quorate::cli::follow

#endif  // QUORATE_CORE_CLI_DEPLOY_GIT_RULES_H_
