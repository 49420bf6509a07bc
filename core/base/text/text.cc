#include "core/base/text/text.h"

#include <algorithm>
#include <bit>
#include <cstddef>

#include "absl/strings/str_cat.h"

namespace quorate::text {
namespace {

// Returns the length of the UTF-8 sequence with which `bytes` begins, and its
// code point; 0 if there is none.
size_t Decode(absl::string_view bytes, char32_t* code) {
  const auto head = static_cast<unsigned char>(bytes[0]);
  const auto length = static_cast<size_t>(std::countl_one(head));
  *code = head & (0x7F >> length);
  if (length == 0) return 1;
  if (length == 1 || length > 4 || length > bytes.size()) return 0;
  for (const unsigned char byte : bytes.substr(1, length - 1)) {
    if ((byte & 0xC0) != 0x80) return 0;
    *code = *code << 6 | (byte & 0x3F);
  }
  constexpr char32_t kSmallest[] = {0, 0, 0x80, 0x800, 0x10000};
  const bool is_surrogate = *code >= 0xD800 && *code <= 0xDFFF;
  return *code < kSmallest[length] || *code > 0x10FFFF || is_surrogate ? 0
                                                                       : length;
}

bool IsControl(char32_t code) {
  return code < 0x20 || (code >= 0x7F && code < 0xA0) ||
         // Line and paragraph separators, bidirectional overrides and isolates.
         (code >= 0x2028 && code <= 0x202E) ||
         (code >= 0x2066 && code <= 0x2069);
}

void AppendEscapes(absl::string_view bytes, std::string* out) {
  for (const unsigned char byte : bytes) {
    if (byte == '\n' || byte == '\r' || byte == '\t') {
      out->append(byte == '\n' ? "\\n" : byte == '\r' ? "\\r" : "\\t");
    } else {
      absl::StrAppend(out, "\\x", absl::Hex(byte, absl::kZeroPad2));
    }
  }
}

template <typename Predicate>
std::string EscapeIf(absl::string_view bytes, Predicate escapes) {
  std::string out;
  out.reserve(bytes.size());
  while (!bytes.empty()) {
    char32_t code = 0;
    const size_t length = Decode(bytes, &code);
    const absl::string_view piece =
        bytes.substr(0, std::max<size_t>(length, 1));
    if (length == 0 || escapes(code)) {
      AppendEscapes(piece, &out);
    } else {
      out.append(piece.data(), piece.size());
    }
    bytes.remove_prefix(piece.size());
  }
  return out;
}

}  // namespace

std::string ValidUtf8(absl::string_view bytes) {
  return EscapeIf(bytes, [](char32_t) { return false; });
}

std::string Escaped(absl::string_view bytes, absl::string_view kept) {
  return EscapeIf(bytes, [kept](char32_t code) {
    return IsControl(code) &&
           (code > 0x7F || kept.find(static_cast<char>(code)) == kept.npos);
  });
}

}  // namespace quorate::text
