#include "core/base/http/serialize.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::http {
namespace {

// What the sender writes itself, from the message as a whole.
bool IsOwnField(absl::string_view name) {
  static constexpr absl::string_view kOwn[] = {"Connection", "Content-Length",
                                               "Date", "Keep-Alive",
                                               "Transfer-Encoding"};
  return std::any_of(std::begin(kOwn), std::end(kOwn),
                     [name](absl::string_view own) {
                       return absl::EqualsIgnoreCase(own, name);
                     });
}

}  // namespace

void AppendStatusLine(int status, std::string* out) {
  absl::StrAppend(out, "HTTP/1.1 ", status, " ", ReasonPhrase(status), "\r\n");
}

void AppendDate(io::WallTime now, std::string* out) {
  static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed",
                                          "Thu", "Fri", "Sat"};
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr",
                                            "May", "Jun", "Jul", "Aug",
                                            "Sep", "Oct", "Nov", "Dec"};
  // sys_time lends its calendar; it counts from the same epoch.
  const auto seconds = std::chrono::floor<std::chrono::seconds>(
      std::chrono::sys_time<io::Duration>(now.time_since_epoch()));
  const auto day = std::chrono::floor<std::chrono::days>(seconds);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss time(seconds - day);
  constexpr absl::string_view kField =
      "Date: Thu, 01 Jan 1970 00:00:00 GMT\r\n";
  out->append(kField.data(), kField.size());
  char* const field = out->data() + out->size() - kField.size();
  const auto put = [field](size_t at, int64_t value) {
    field[at] = static_cast<char>('0' + value / 10 % 10);
    field[at + 1] = static_cast<char>('0' + value % 10);
  };
  const int year = static_cast<int>(date.year());
  std::copy_n(kDays[std::chrono::weekday(day).c_encoding()], 3, field + 6);
  put(11, static_cast<unsigned>(date.day()));
  std::copy_n(kMonths[static_cast<unsigned>(date.month()) - 1], 3, field + 14);
  put(18, year / 100);
  put(20, year % 100);
  put(23, time.hours().count());
  put(26, time.minutes().count());
  put(29, time.seconds().count());
}

void AppendField(absl::string_view name, absl::string_view value,
                 std::string* out) {
  out->append(name.data(), name.size()).append(": ");
  const size_t begin = out->size();
  out->append(value.data(), value.size());
  std::replace_if(
      out->begin() + static_cast<ptrdiff_t>(begin), out->end(),
      [](char c) { return absl::ascii_iscntrl(c) && c != '\t'; }, ' ');
  out->append("\r\n");
}

void AppendFields(const Headers& headers, std::string* out) {
  for (const auto& [name, value] : headers.fields()) {
    if (!IsOwnField(name)) AppendField(name, value, out);
  }
}

std::string Chunk(absl::string_view bytes) {
  return absl::StrCat(absl::Hex(bytes.size()), "\r\n", bytes, "\r\n");
}

bool ConnectionHas(const Headers& headers, absl::string_view word) {
  const std::optional<std::string> joined = headers.GetJoined("Connection");
  if (!joined) return false;
  for (absl::string_view item : absl::StrSplit(*joined, ',')) {
    if (absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(item), word)) {
      return true;
    }
  }
  return false;
}

}  // namespace quorate::http
