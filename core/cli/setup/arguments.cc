#include "core/cli/setup/arguments.h"

#include <algorithm>
#include <map>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

// Returns true if the last flag takes the next argument as its value.
absl::StatusOr<bool> AddShortFlags(const std::string& argument,
                                   const std::set<std::string>& with_value,
                                   std::map<char, std::string> names,
                                   Arguments& out) {
  names.insert({{'T', "piped"},
                {'a', "a"},
                {'d', "detach"},
                {'e', "env"},
                {'f', "follow"},
                {'h', "help"},
                {'i', "interactive"},
                {'n', "tail"},
                {'t', "tty"},
                {'u', "user"},
                {'v', "volumes"},
                {'w', "workdir"}});
  for (size_t i = 1; i < argument.size(); ++i) {
    const auto name = names.find(argument[i]);
    if (name == names.end())
      return absl::InvalidArgumentError(
          absl::StrCat("unknown flag in '", argument, "'"));
    out.flags.push_back("--" + name->second);
    if (!with_value.contains(name->second)) continue;
    if (++i == argument.size()) return true;
    absl::StrAppend(&out.flags.back(), argument[i] == '=' ? "" : "=",
                    argument.substr(i));
    break;
  }
  return false;
}

// "--dry-run=a-b" becomes "--dry_run=a-b". The dash of "--no-" stays.
std::string WithUnderscores(std::string flag) {
  const size_t begin = absl::StartsWith(flag, "--no-") ? 5 : 2;
  const size_t end = std::min(flag.find('='), flag.size());
  std::replace(flag.begin() + begin, flag.begin() + end, '-', '_');
  return flag;
}

}  // namespace

absl::StatusOr<Arguments> SplitArguments(
    const std::vector<std::string>& arguments,
    const std::set<std::string>& with_value, bool flags_first) {
  return SplitArguments(arguments, with_value, flags_first, {});
}

absl::StatusOr<Arguments> SplitArguments(
    const std::vector<std::string>& arguments,
    const std::set<std::string>& with_value, bool flags_first,
    const std::map<char, std::string>& letters) {
  Arguments out;
  bool only_words = false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (argument == "--" &&
        (flags_first ? out.words.size() <= 1 : !only_words)) {
      only_words = true;
    } else if (only_words || argument == "-" ||
               !absl::StartsWith(argument, "-")) {
      out.words.push_back(argument);
      only_words = only_words || flags_first;
    } else if (absl::StartsWith(argument, "--")) {
      out.flags.push_back(WithUnderscores(argument));
      if (with_value.contains(out.flags.back().substr(2)) &&
          i + 1 < arguments.size() &&
          !absl::StartsWith(arguments[i + 1], "--")) {
        absl::StrAppend(&out.flags.back(), "=", arguments[++i]);
      }
    } else {
      ASSIGN_OR_RETURN(const bool takes_next,
                       AddShortFlags(argument, with_value, letters, out));
      if (takes_next && i + 1 < arguments.size())
        absl::StrAppend(&out.flags.back(), "=", arguments[++i]);
    }
  }
  return out;
}

}  // namespace quorate::cli
