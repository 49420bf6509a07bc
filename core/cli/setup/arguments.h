// Separates the flags of a command line from its words.

#ifndef QUORATE_CORE_CLI_SETUP_ARGUMENTS_H_
#define QUORATE_CORE_CLI_SETUP_ARGUMENTS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace quorate::cli {

struct Arguments {
  std::vector<std::string> flags;  // Each is "--name" or "--name=value".
  std::vector<std::string> words;
};

// Accepts "--name value" for the flags in `with_value`, dashes for underscores
// in a name, and Docker's letters such as -it and -u USER. Everything after
// "--" is a word. With `flags_first`, so is everything after the first word.
absl::StatusOr<Arguments> SplitArguments(
    const std::vector<std::string>& arguments,
    const std::set<std::string>& with_value, bool flags_first);
// `letters` has the flags for which a command takes other letters.
absl::StatusOr<Arguments> SplitArguments(
    const std::vector<std::string>& arguments,
    const std::set<std::string>& with_value, bool flags_first,
    const std::map<char, std::string>& letters);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_SETUP_ARGUMENTS_H_
