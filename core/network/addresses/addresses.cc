#include "core/network/addresses/addresses.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::overlay {

std::optional<Address> ParseAddress(absl::string_view text) {
  Address address = 0;
  for (const absl::string_view part : absl::StrSplit(text, '.')) {
    uint32_t byte = 0;
    if (!absl::SimpleAtoi(part, &byte)) return std::nullopt;
    address = address << 8 | byte;
  }
  if (AddressText(address) != text) return std::nullopt;
  return address;
}

std::string AddressText(Address address) {
  return absl::StrCat(address >> 24, ".", address >> 16 & 255, ".",
                      address >> 8 & 255, ".", address & 255);
}

std::optional<Range> Range::Parse(absl::string_view text) {
  const size_t slash = text.find('/');
  const std::optional<Address> first = ParseAddress(text.substr(0, slash));
  const absl::string_view prefix =
      slash == text.npos ? "32" : text.substr(slash + 1);
  uint32_t bits = 0;
  if (!first || !absl::SimpleAtoi(prefix, &bits) || bits > 32 ||
      absl::StrCat(bits) != prefix) {
    return std::nullopt;
  }
  const Range range{*first, uint64_t{1} << (32 - bits)};
  if (range.first % range.size != 0) return std::nullopt;
  return range;
}

absl::Status CheckRange(const std::string& text) {
  const Range range = Range::Parse(text).value_or(Range());
  const uint32_t top = range.first >> 24;
  if (range.size / kSubnetSize >= 4 && range.size <= kMaxRangeSize &&
      top != 0 && top != 127 && top < 224) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "expected a unicast IPv4 network such as 10.200.0.0/14, with a prefix of "
      "8 "
      "to 22 bits");
}

}  // namespace quorate::overlay
