// Selects the help of a command, or of one of its verbs.

#ifndef QUORATE_CORE_CLI_SETUP_HELP_H_
#define QUORATE_CORE_CLI_SETUP_HELP_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::cli {

// `usage` has the page of `command`, and then one for each verb:
//
//   usage: mesos label unset HOST KEY...
//   example: mesos label unset host2 disk
//
//   Removes labels from a host.
//
// Returns the page of the verb with which `words` begin, or else the first one
// with the first sentence of each verb.
std::string HelpPage(absl::string_view usage, absl::string_view command,
                     const std::vector<std::string>& words);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SETUP_HELP_H_
