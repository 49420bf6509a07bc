// The name that `mesos hosts` shows for an agent's host. Such an agent has its
// address as its host name, so the master adds this attribute to its offers.

#ifndef QUORATE_CORE_WIRE_HOST_ATTRIBUTE_H_
#define QUORATE_CORE_WIRE_HOST_ATTRIBUTE_H_

namespace quorate::wire {

inline constexpr char kHostAttribute[] = "quorate_host";

}  // namespace quorate::wire

#endif  // QUORATE_CORE_WIRE_HOST_ATTRIBUTE_H_
