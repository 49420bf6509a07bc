#include "core/framework/v0/upid.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/flags/text.h"
#include "io/status_macros.h"

namespace quorate::v0 {
namespace {

// An agent's id may hold a token with two ids of 255 bytes.
constexpr size_t kMaxUpidBytes = 4096;

bool IsUpidWord(absl::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("()+-.:_~", c);
  });
}

// Accepts only the canonical form, because a resolver could read "010" as 8.
std::optional<uint32_t> IpNumber(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '.');
  if (parts.size() != 4) return std::nullopt;
  uint32_t number = 0;
  for (const absl::string_view part : parts) {
    uint32_t byte = 0;
    if (!absl::SimpleAtoi(part, &byte) || byte > 255 ||
        part != absl::StrCat(byte)) {
      return std::nullopt;
    }
    number = number << 8 | byte;
  }
  return number;
}

bool IsLoopback(absl::string_view ip) { return absl::StartsWith(ip, "127."); }

}  // namespace

absl::StatusOr<Upid> ParseUpid(absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> name =
      absl::StrSplit(text, absl::MaxSplits('@', 1));
  const std::pair<absl::string_view, absl::string_view> address =
      absl::StrSplit(name.second, absl::MaxSplits(':', 1));
  uint32_t port = 0;
  if (text.size() > kMaxUpidBytes || !IsUpidWord(name.first) ||
      !IsUpidWord(address.first) || !absl::SimpleAtoi(address.second, &port) ||
      port == 0 || port > UINT16_MAX) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", flags::Printable(text.substr(0, 200)),
                     "' is not a UPID such as scheduler(1)@10.0.0.7:41234"));
  }
  return Upid{std::string(name.first),
              {std::string(address.first), static_cast<uint16_t>(port)}};
}

absl::StatusOr<std::vector<Subnet>> ParseSubnets(absl::string_view text) {
  std::vector<Subnet> subnets;
  for (const std::string& item : flags::SplitList(text)) {
    const size_t slash = item.find('/');
    const std::optional<uint32_t> address = IpNumber(item.substr(0, slash));
    uint32_t bits = 32;
    if (!address ||
        (slash != item.npos &&
         (!absl::SimpleAtoi(item.substr(slash + 1), &bits) || bits > 32))) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", flags::Printable(item),
                       "' is not an IPv4 address or a network such as "
                       "10.0.0.0/8"));
    }
    const uint32_t mask = bits == 0 ? 0 : UINT32_MAX << (32 - bits);
    subnets.push_back({*address & mask, mask});
  }
  return subnets;
}

absl::StatusOr<Sender> CallbackPolicy::Identify(
    absl::string_view upid, const std::string& peer_ip) const {
  ASSIGN_OR_RETURN(Upid claimed, ParseUpid(upid));
  Sender sender{std::move(claimed), peer_ip};
  std::string& ip = sender.upid.address.ip;
  const auto is_local = [this](const std::string& address) {
    return address == own_ip || IsLoopback(address);
  };
  const std::optional<uint32_t> number = IpNumber(ip);
  if (number.value_or(0) == 0 || (IsLoopback(ip) && !is_local(peer_ip))) {
    ip = peer_ip;
  }
  if (ip == peer_ip || (is_local(ip) && is_local(peer_ip)) ||
      std::ranges::any_of(allowed, [&number](const Subnet& subnet) {
        return (*number & subnet.mask) == subnet.address;
      })) {
    return sender;
  }
  return absl::PermissionDeniedError(absl::StrCat(
      "the driver connects from ", peer_ip, " but asks to be called back at ",
      ip, "; set its LIBPROCESS_IP to ", peer_ip, ", or add ", ip,
      " to --v0_callback_networks"));
}

}  // namespace quorate::v0
