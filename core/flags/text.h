// Text as operators write it: with stray blanks, Windows line ends, byte-order
// marks and typing errors.

#ifndef QUORATE_CORE_FLAGS_TEXT_H_
#define QUORATE_CORE_FLAGS_TEXT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::flags {

// Removes white space from both ends, including byte-order marks, no-break
// spaces and zero-width spaces.
absl::string_view Trim(absl::string_view text);

// Removes a leading UTF-8 byte-order mark and turns CRLF and CR into LF.
// InvalidArgument for UTF-16 and other text with NUL bytes.
absl::StatusOr<std::string> DecodeText(absl::string_view bytes);

// DecodeText and Trim; a no-break space inside becomes a blank.
// InvalidArgument, naming the character, if any other invisible character than
// a blank, a tab or a line end remains. The error does not quote the value.
absl::StatusOr<std::string> CleanValue(absl::string_view text);

// Splits at any of `separators` and trims the items. Empty items are dropped:
// "a, b," has two.
std::vector<std::string> SplitList(absl::string_view text,
                                   absl::string_view separators = ",\n");

// Spells out invisible characters, for a one-line message: "a\r<U+FEFF>".
std::string Printable(absl::string_view text);

// The first of the candidates that are the fewest edits away from `word`, if
// that is at most `max_edits`. An edit inserts, removes or replaces one
// character, or swaps two neighbours.
std::optional<std::string> Nearest(absl::string_view word,
                                   const std::vector<std::string>& candidates,
                                   size_t max_edits);

}  // namespace quorate::flags

#endif  // QUORATE_CORE_FLAGS_TEXT_H_
