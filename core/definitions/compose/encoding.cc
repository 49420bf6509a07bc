#include "core/definitions/compose/encoding.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/text.h"
#include "core/flags/text.h"

namespace quorate::cli {

absl::StatusOr<std::string> DecodeUtf8(absl::string_view bytes) {
  absl::StatusOr<std::string> decoded = flags::DecodeText(bytes);
  if (!decoded.ok()) return decoded;
  size_t number = 0;
  for (const absl::string_view line : absl::StrSplit(*decoded, '\n')) {
    ++number;
    if (text::ValidUtf8(line) == line) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("line ", number,
                     " is not in UTF-8, but perhaps in Windows-1252 or "
                     "Latin-1; save the file as UTF-8"));
  }
  return decoded;
}

}  // namespace quorate::cli
