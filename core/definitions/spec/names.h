// The API's names for the enums of definitions, indexed by enumerator.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_NAMES_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_NAMES_H_

#include <cstddef>
#include <span>

#include "absl/strings/string_view.h"

namespace quorate::marathon {

using Names = std::span<const absl::string_view>;

inline constexpr absl::string_view kConstraintOpNames[] = {
    "UNIQUE", "CLUSTER", "GROUP_BY", "LIKE", "UNLIKE", "MAX_PER", "IS"};
inline constexpr absl::string_view kNetworkModeNames[] = {"host", "container",
                                                          "container/bridge"};
inline constexpr absl::string_view kHealthProtocolNames[] = {
    "HTTP",       "HTTPS",       "TCP",       "COMMAND",
    "MESOS_HTTP", "MESOS_HTTPS", "MESOS_TCP", "IMAGE"};
inline constexpr absl::string_view kContainerTypeNames[] = {"DOCKER", "MESOS"};
inline constexpr absl::string_view kKillSelectionNames[] = {"YOUNGEST_FIRST",
                                                            "OLDEST_FIRST"};

// For fields that are stored as a bool: the name of false, then that of true.
inline constexpr absl::string_view kSchemeNames[] = {"HTTP", "HTTPS"};
inline constexpr absl::string_view kIpProtocolNames[] = {"IPv4", "IPv6"};
inline constexpr absl::string_view kReadOnlyNames[] = {"RW", "RO"};

template <typename Enum>
constexpr absl::string_view NameOf(Enum value, Names names) {
  return names[static_cast<size_t>(value)];
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_NAMES_H_
