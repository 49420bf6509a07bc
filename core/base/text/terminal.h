// Lays out lines for a person at a terminal. Scripts get them unchanged.

#ifndef QUORATE_CORE_BASE_TEXT_TERMINAL_H_
#define QUORATE_CORE_BASE_TEXT_TERMINAL_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace quorate::cli {

// Returns `text` with a line end, in lines of at most `columns`. The last cell
// of a table's row continues below itself, and the digests of images there have
// 12 digits. Words, 'quoted commands' and lines that are a command stay whole,
// so that they can be copied.
std::string FitToColumns(absl::string_view text, size_t columns);

// "registry.example/shop/web:3@sha256:..." is "web:3".
std::string ShortImageName(absl::string_view image);

// "0 B", "1.5 KiB", "230 MiB".
std::string BytesText(double bytes);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_BASE_TEXT_TERMINAL_H_
