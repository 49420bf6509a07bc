// Makes arbitrary bytes, such as the name of a task, safe to show.

#ifndef QUORATE_CORE_BASE_TEXT_TEXT_H_
#define QUORATE_CORE_BASE_TEXT_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::text {

// Writes each byte that is not part of a UTF-8 sequence as \xNN. Unlike U+FFFD,
// that keeps names apart which differ only in such bytes.
std::string ValidUtf8(absl::string_view bytes);

// As ValidUtf8, for one line of a terminal or a log. It also spells out the
// characters that end a line, control a terminal or reorder the text around
// them: "\n", "\r", "\x1b". The ASCII characters in `kept` stay as they are.
std::string Escaped(absl::string_view bytes, absl::string_view kept = "");

}  // namespace quorate::text

#endif  // QUORATE_CORE_BASE_TEXT_TEXT_H_
