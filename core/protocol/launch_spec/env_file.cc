#include "core/protocol/launch_spec/env_file.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::launch_spec {

absl::Status ParseEnvFile(absl::string_view text,
                          std::map<std::string, std::string>* variables) {
  constexpr absl::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (absl::StrContains(text, '\0')) {
    return absl::InvalidArgumentError(
        "it has NUL bytes, as UTF-16 does; save it as UTF-8");
  }
  int number = 0;
  for (absl::string_view line :
       absl::StrSplit(absl::StripPrefix(text, kByteOrderMark), '\n')) {
    ++number;
    line = absl::StripLeadingAsciiWhitespace(absl::StripSuffix(line, "\r"));
    if (absl::StrContains(line, '\r')) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", number,
                       " has a carriage return; end lines with LF or CRLF"));
    }
    if (line.empty() || line.front() == '#') continue;
    const size_t equals = line.find('=');
    const absl::string_view name = line.substr(0, equals);
    if (!IsWord(name)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", number, " is not NAME=VALUE with a name without spaces"));
    }
    if (equals == line.npos) continue;
    (*variables)[std::string(name)] = std::string(line.substr(equals + 1));
  }
  return absl::OkStatus();
}

}  // namespace quorate::launch_spec
