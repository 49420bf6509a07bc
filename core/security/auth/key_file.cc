#include "core/security/auth/key_file.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/flags/text.h"
#include "core/security/auth/cipher.h"
#include "core/security/auth/strict_json.h"
#include "io/status_macros.h"

namespace quorate::auth {

absl::StatusOr<std::vector<std::string>> ParseKeyFile(absl::string_view bytes) {
  constexpr absl::string_view kRemedy =
      "; `openssl rand -hex 32` prints a new key";
  ASSIGN_OR_RETURN(const std::string text, DecodeFile(bytes));
  std::vector<std::string> keys;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    line = flags::Trim(line);
    if (line.empty() || line.front() == '#') continue;
    if (line.size() != 2 * Cipher::kKeyBytes ||
        !std::ranges::all_of(line, absl::ascii_isxdigit)) {
      return InvalidAt(absl::StrCat("line ", number),
                       absl::StrCat("expected 64 hexadecimal digits", kRemedy));
    }
    if (keys.size() == kMaxKeys) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the file has more than ", kMaxKeys,
          " keys; run `mesos secret rekey` and remove all but the first"));
    }
    keys.push_back(absl::HexStringToBytes(line));
  }
  if (!keys.empty()) return keys;
  return absl::InvalidArgumentError(
      absl::StrCat("the file contains no key", kRemedy));
}

}  // namespace quorate::auth
