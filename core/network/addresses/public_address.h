// Whether the traffic of a host may cross the Internet.

#ifndef QUORATE_CORE_NETWORK_ADDRESSES_PUBLIC_ADDRESS_H_
#define QUORATE_CORE_NETWORK_ADDRESSES_PUBLIC_ADDRESS_H_

#include "absl/strings/string_view.h"
#include "core/network/addresses/addresses.h"

namespace quorate::overlay {

// Loopback, and the ranges that the Internet does not route.
inline constexpr const char* kPrivateRanges[] = {
    "10.0.0.0/8",     "100.64.0.0/10", "127.0.0.0/8",
    "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16"};

// False for text that is no IPv4 address.
inline bool IsPublicAddress(absl::string_view text) {
  const auto address = ParseAddress(text);
  if (!address) return false;
  for (const char* range : kPrivateRanges) {
    if (Range::Parse(range)->Contains(*address)) return false;
  }
  return true;
}

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_ADDRESSES_PUBLIC_ADDRESS_H_
