// IPv4 addresses as numbers, and the layout of a host's subnet.

#ifndef QUORATE_CORE_NETWORK_ADDRESSES_ADDRESSES_H_
#define QUORATE_CORE_NETWORK_ADDRESSES_ADDRESSES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::overlay {

using Address = uint32_t;  // In host order.

std::optional<Address> ParseAddress(absl::string_view text);
std::string AddressText(Address address);

struct Range {
  // Reads "10.0.0.0/8", or a single address.
  static std::optional<Range> Parse(absl::string_view text);

  bool Contains(Address address) const {
    return address >= first && address - first < size;
  }
  bool Overlaps(const Range& other) const {
    return Contains(other.first) || other.Contains(first);
  }

  Address first = 0;
  uint64_t size = 0;
};

inline constexpr uint32_t kMaxRangeSize = 1 << 24;
// Checks the value of --cluster_network.
absl::Status CheckRange(const std::string& text);

// A subnet has its host's own address, which is also the tasks' gateway and
// resolver; then the tasks; and then the host's end of WireGuard.
inline constexpr uint32_t kSubnetSize = 256;
inline constexpr uint32_t kGatewayOffset = 1;
inline constexpr uint32_t kWireGuardOffset = 254;

inline Address SubnetOf(Address address) {
  return address & ~(kSubnetSize - 1);
}

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_ADDRESSES_ADDRESSES_H_
