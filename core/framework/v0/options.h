// The configuration of the v0 gateways of a master and of an agent.

#ifndef QUORATE_CORE_FRAMEWORK_V0_OPTIONS_H_
#define QUORATE_CORE_FRAMEWORK_V0_OPTIONS_H_

#include <cstdint>
#include <vector>

namespace quorate::v0 {

// A range of IPv4 addresses, such as 10.0.0.0/8, in host byte order.
struct Subnet {
  uint32_t address = 0;
  uint32_t mask = 0;
};

struct Options {
  bool enabled = false;  // --v0_drivers
  // A driver may ask to be called back at these addresses, besides the one that
  // it connects from.
  std::vector<Subnet> callback_networks;
  // Lets a subscribed scheduler keep its principal on another connection.
  bool allow_reconnect = false;
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_OPTIONS_H_
