#include "core/base/text/terminal.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace quorate::cli {
namespace {

constexpr absl::string_view kDigestPrefix = "sha256:";
constexpr size_t kDigestDigits = 64;
constexpr size_t kShownDigits = 12;
constexpr size_t kMinLastCellColumns = 24;
constexpr size_t kContinuationIndent = 4;

void ShortenDigests(std::string& line, size_t from) {
  while ((from = line.find(kDigestPrefix.data(), from)) != line.npos) {
    // A fingerprint has to be compared whole.
    const bool is_of_image =
        from > 0 && (line[from - 1] == '@' ||
                     absl::EndsWith(line.substr(0, from), "digest="));
    from += kDigestPrefix.size();
    if (is_of_image &&
        std::min(line.find_first_not_of("0123456789abcdef", from),
                 line.size()) == from + kDigestDigits)
      line.erase(from + kShownDigits, kDigestDigits - kShownDigits);
  }
}

// The last blank or end of a JSON member within `room` that is not in single
// quotes, or else the first beyond.
size_t FindLineBreak(absl::string_view rest, size_t room) {
  size_t found = rest.npos;
  for (size_t i = rest.find_first_not_of(' '); i < rest.size(); ++i) {
    if (rest[i] == '\'' && (i == 0 || rest[i - 1] == ' ') &&
        rest.find('\'', i + 1) != rest.npos)
      i = rest.find('\'', i + 1);
    const bool follows_member = i > 0 && rest[i - 1] == ',' && rest[i] == '"';
    if (rest[i] != ' ' && !follows_member) continue;
    if (i <= room || found == rest.npos) found = i;
    if (i >= room) break;
  }
  return found;
}

void AppendFitted(std::string line, size_t columns, std::string& out) {
  const size_t margin = std::min(line.find_first_not_of(' '), line.size());
  const absl::string_view text = absl::string_view(line).substr(margin);
  if (absl::StartsWith(text, "mesos ") || absl::StartsWith(text, "sudo "))
    return absl::StrAppend(&out, line, "\n");
  const size_t gap = text.rfind("  ");
  const size_t last_cell = gap == text.npos ? 0 : margin + gap + 2;
  ShortenDigests(line, last_cell);
  const size_t indent =
      last_cell > 0 && last_cell + kMinLastCellColumns <= columns
          ? last_cell
          : std::min(margin + kContinuationIndent, columns / 2);
  absl::string_view rest = line;
  for (size_t room = columns; rest.size() > room; room = columns - indent) {
    const size_t blank = FindLineBreak(rest, room);
    if (blank == rest.npos) break;
    absl::StrAppend(&out,
                    absl::StripTrailingAsciiWhitespace(rest.substr(0, blank)),
                    "\n", std::string(indent, ' '));
    rest = absl::StripLeadingAsciiWhitespace(rest.substr(blank));
  }
  absl::StrAppend(&out, rest, "\n");
}

}  // namespace

std::string FitToColumns(absl::string_view text, size_t columns) {
  std::string out;
  for (const absl::string_view line : absl::StrSplit(text, '\n'))
    AppendFitted(std::string(line), columns, out);
  return out;
}

std::string ShortImageName(absl::string_view image) {
  image = image.substr(0, image.find('@'));
  return std::string(image.substr(image.rfind('/') + 1));
}

std::string BytesText(double bytes) {
  constexpr const char* kUnits[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  size_t unit = 0;
  for (; bytes >= 1000 && unit + 1 < std::size(kUnits); ++unit) bytes /= 1024;
  return absl::StrFormat("%.*f %s", unit > 0 && bytes < 10 ? 1 : 0, bytes,
                         kUnits[unit]);
}

}  // namespace quorate::cli
