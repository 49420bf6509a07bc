// Where `mesos` finds the servers of a cluster. Each source yields environment
// variables, so that one set of names serves the shell, profiles and hosts.

#ifndef QUORATE_CORE_CLI_SETUP_SETTINGS_H_
#define QUORATE_CORE_CLI_SETUP_SETTINGS_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"

namespace quorate::cli {

using Variables = std::map<std::string, std::string>;

// The variables that a profile may set.
const std::vector<std::string>& ProfileVariables();

// Parses lines of NAME=value as a shell would write them, with comments, quotes
// and `export`. A relative file name is resolved against `directory`, and "~/"
// against `home`. InvalidArgument, with the line, for anything else.
absl::StatusOr<Variables> ParseProfile(absl::string_view bytes,
                                       absl::string_view directory,
                                       absl::string_view home);

// Has no value for a file that is missing or unreadable.
using ReadFile = std::function<std::optional<std::string>(const std::string&)>;

// What the configuration of the packaged services on this host says about the
// cluster. Empty if it names no master.
Variables HostVariables(const ReadFile& read);

// "a:5050,b:5051" for "http://a/ b:5051". A zk:// URL stays as it is.
std::string NormalizeMasters(absl::string_view text);

// The webui_url of the framework called `name`, in the JSON answer to
// GET_FRAMEWORKS. Empty unless there is exactly one such framework.
std::string FrameworkUrl(const json::Value& answer, absl::string_view name);

// The webui_url of the framework whose name and principal are both `name`,
// since any framework may take any name. A framework with only that name is
// accepted if the caller has no login to send, or if the framework has no
// principal, which means that the masters authenticate none. PermissionDenied
// otherwise.
absl::StatusOr<std::string> TrustedFrameworkUrl(const json::Value& answer,
                                                absl::string_view name,
                                                bool sends_login);

// The file with which root logs in on a master's host from `mesos init`. The
// master provides one when the password of "admin" has been changed or removed.
std::string RootLoginPath(const ReadFile& read);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SETUP_SETTINGS_H_
