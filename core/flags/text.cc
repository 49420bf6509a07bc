#include "core/flags/text.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text/text.h"
#include "io/status_macros.h"

namespace quorate::flags {
namespace {

constexpr absl::string_view kByteOrderMark = "\xEF\xBB\xBF";
constexpr absl::string_view kNoBreakSpace = "\xC2\xA0";

// Characters that come along when text is copied from a web page or a document.
struct Invisible {
  absl::string_view bytes;
  absl::string_view name;
};
constexpr Invisible kInvisible[] = {
    {kByteOrderMark, "<U+FEFF>"}, {kNoBreakSpace, "<U+00A0>"},
    {"\xC2\xAD", "<U+00AD>"},     {"\xE2\x80\x8B", "<U+200B>"},
    {"\xE2\x80\x8E", "<U+200E>"}, {"\xE2\x80\x8F", "<U+200F>"},
    {"\xE2\x81\xA0", "<U+2060>"},
};

// The invisible character at the start of `text`, or an empty view.
absl::string_view InvisiblePrefix(absl::string_view text) {
  if (absl::ascii_iscntrl(text.front())) return text.substr(0, 1);
  for (const Invisible& invisible : kInvisible) {
    if (absl::StartsWith(text, invisible.bytes)) return invisible.bytes;
  }
  return {};
}

size_t EditDistance(absl::string_view a, absl::string_view b) {
  // distance[i][j] is between the first i characters of a and the first j of b.
  std::vector<std::vector<size_t>> distance(a.size() + 1,
                                            std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t j = 0; j <= b.size(); ++j) {
      size_t& best = distance[i][j];
      if (i == 0 || j == 0) {
        best = i + j;
        continue;
      }
      best = std::min({distance[i - 1][j] + 1, distance[i][j - 1] + 1,
                       distance[i - 1][j - 1] + (a[i - 1] != b[j - 1])});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        best = std::min(best, distance[i - 2][j - 2] + 1);
      }
    }
  }
  return distance[a.size()][b.size()];
}

}  // namespace

absl::string_view Trim(absl::string_view text) {
  size_t before;
  do {
    before = text.size();
    text = absl::StripAsciiWhitespace(text);
    for (const Invisible& invisible : kInvisible) {
      absl::ConsumePrefix(&text, invisible.bytes);
      absl::ConsumeSuffix(&text, invisible.bytes);
    }
  } while (text.size() != before);
  return text;
}

absl::StatusOr<std::string> DecodeText(absl::string_view bytes) {
  if (absl::StartsWith(bytes, "\xFF\xFE") ||
      absl::StartsWith(bytes, "\xFE\xFF") || absl::StrContains(bytes, '\0')) {
    return absl::InvalidArgumentError(
        "the text is UTF-16 or contains NUL bytes; save it as UTF-8");
  }
  absl::ConsumePrefix(&bytes, kByteOrderMark);
  return absl::StrReplaceAll(bytes, {{"\r\n", "\n"}, {"\r", "\n"}});
}

absl::StatusOr<std::string> CleanValue(absl::string_view text) {
  ASSIGN_OR_RETURN(const std::string decoded, DecodeText(text));
  std::string value =
      absl::StrReplaceAll(Trim(decoded), {{kNoBreakSpace, " "}});
  for (size_t i = 0; i < value.size(); ++i) {
    const absl::string_view found =
        InvisiblePrefix(absl::string_view(value).substr(i));
    if (found.empty() || found == "\n" || found == "\t") continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the value contains the invisible character ",
                     Printable(found), " at byte ", i + 1, "; remove it"));
  }
  return value;
}

std::vector<std::string> SplitList(absl::string_view text,
                                   absl::string_view separators) {
  std::vector<std::string> items;
  for (absl::string_view item :
       absl::StrSplit(text, absl::ByAnyChar(separators))) {
    item = Trim(item);
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

std::string Printable(absl::string_view text) {
  std::string printable = text::Escaped(text);
  for (const Invisible& invisible : kInvisible) {
    absl::StrReplaceAll({{invisible.bytes, invisible.name}}, &printable);
  }
  return printable;
}

std::optional<std::string> Nearest(absl::string_view word,
                                   const std::vector<std::string>& candidates,
                                   size_t max_edits) {
  std::optional<std::string> nearest;
  size_t fewest = max_edits + 1;
  for (const std::string& candidate : candidates) {
    if (word.size() >= candidate.size() + fewest) continue;
    const size_t edits = EditDistance(word, candidate);
    if (edits < fewest) {
      fewest = edits;
      nearest = candidate;
    }
  }
  return nearest;
}

}  // namespace quorate::flags
