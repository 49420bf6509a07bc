// The format of the files that the Docker parameter `env-file` names.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_ENV_FILE_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_ENV_FILE_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::launch_spec {

// Adds the lines NAME=VALUE to `variables`; a later one replaces an earlier
// one. Values are literal, including their quotes. A line with only a name sets
// nothing. An error gives the line's number, but never its text, which may be
// a secret.
absl::Status ParseEnvFile(absl::string_view text,
                          std::map<std::string, std::string>* variables);

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_ENV_FILE_H_
