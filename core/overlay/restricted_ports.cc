#include "core/overlay/restricted_ports.h"

#include <bit>
#include <optional>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/overlay/addresses.h"
#include "core/overlay/names.h"

namespace quorate::overlay {

std::string FormatRestrictedPorts(const RestrictedPorts& ports) {
  std::string text;
  for (const auto& [port, networks] : ports) {
    absl::StrAppend(&text, text.empty() ? "" : " ", port);
    for (const std::string& network : networks) {
      if (Range::Parse(network)) absl::StrAppend(&text, ",", network);
    }
  }
  return text;
}

absl::StatusOr<RestrictedPorts> ParseRestrictedPorts(absl::string_view text) {
  constexpr size_t kMaxBytes = 32 << 10;
  const auto malformed = [] {
    return absl::InvalidArgumentError(absl::StrCat(
        kRestrictedPortsVariable,
        " must list PORT[,NETWORK]... separated by blanks, in at most 32 KiB"));
  };
  if (text.size() > kMaxBytes) return malformed();
  RestrictedPorts ports;
  for (const absl::string_view item :
       absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    const std::vector<absl::string_view> words = absl::StrSplit(item, ',');
    uint32_t port = 0;
    if (!absl::SimpleAtoi(words.front(), &port) || !IsPort(port))
      return malformed();
    std::set<std::string>& networks = ports[port];
    for (size_t i = 1; i < words.size(); ++i) {
      const std::optional<Range> range = Range::Parse(words[i]);
      if (!range) return malformed();
      networks.insert(absl::StrCat(AddressText(range->first), "/",
                                   32 - std::countr_zero(range->size)));
    }
  }
  return ports;
}

}  // namespace quorate::overlay
