#include "core/network/addresses/restricted_ports.h"

#include <bit>
#include <optional>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/network/addresses/addresses.h"
#include "core/network/addresses/names.h"
#include "core/network/addresses/public_address.h"

namespace quorate::overlay {
namespace {

std::string RangeText(const Range& range) {
  return absl::StrCat(AddressText(range.first), "/",
                      32 - std::countr_zero(range.size));
}

}  // namespace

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

absl::StatusOr<RestrictedPorts> ParseRestrictedPorts(absl::string_view text,
                                                     const char* variable) {
  constexpr size_t kMaxBytes = 32 << 10;
  const auto malformed = [variable] {
    return absl::InvalidArgumentError(absl::StrCat(
        variable,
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
      networks.insert(RangeText(*range));
    }
  }
  return ports;
}

// The chain precedes the translation of mapped ports. It judges only the first
// packet of a connection, and admits no other host over IPv6.
std::string RenderGuardedPorts(const std::string& table,
                               const RestrictedPorts& ports,
                               const std::set<std::string>& networks,
                               const std::set<Address>& callers) {
  const std::string in = absl::StrCat(" inet ", table, " ");
  std::string text = absl::StrCat(
      "add table", in, "\nadd set", in, "callers { type ipv4_addr; }\n",
      "add chain", in, "guard { type filter hook prerouting priority -102; }\n",
      "flush chain", in, "guard\n");
  for (const Address caller : callers)
    absl::StrAppend(&text, "add element", in, "callers { ", AddressText(caller),
                    " }\n");
  const auto add = [&](const auto&... words) {
    absl::StrAppend(&text, "add rule", in, "guard ", words..., "\n");
  };
  std::vector<uint32_t> numbers;
  for (const auto& [port, listed] : ports) numbers.push_back(port);
  add("meta l4proto != tcp accept");
  add("tcp flags & (syn | ack) != syn accept");
  add("tcp dport != { ", absl::StrJoin(numbers, ", "), " } accept");
  add("iifname \"lo\" accept");
  add("fib daddr type != local accept");
  add("ip saddr @callers accept");
  for (const char* range : kPrivateRanges) add("ip saddr ", range, " accept");
  for (const std::string& network : networks) {
    if (const std::optional<Range> range = Range::Parse(network))
      add("ip saddr ", RangeText(*range), " accept");
  }
  for (const auto& [port, listed] : ports) {
    for (const std::string& network : listed)
      add("tcp dport ", port, " ip saddr ", network, " accept");
    add("tcp dport ", port, " drop");
  }
  return text;
}

}  // namespace quorate::overlay
