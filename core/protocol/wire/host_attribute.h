// The name that `mesos hosts` shows for an agent's host. Such an agent has its
// address as its host name, so the master adds this attribute to its offers.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_HOST_ATTRIBUTE_H_
#define QUORATE_CORE_PROTOCOL_WIRE_HOST_ATTRIBUTE_H_

#include <cstddef>
#include <string>

namespace quorate::wire {

inline constexpr char kHostAttribute[] = "quorate_host";

// Only for a host that has moved: its address and its former ones, with commas.
inline constexpr char kAddressesAttribute[] = "quorate_addresses";

// A regular expression for host names also applies to the name of a joined host
// only if it has a letter. One like ".*3" is meant for addresses.
inline bool IsPatternForNames(const std::string& pattern) {
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] >= 'a' && pattern[i] <= 'z') return true;
    if (pattern[i] == '\\') ++i;
  }
  return false;
}

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_HOST_ATTRIBUTE_H_
