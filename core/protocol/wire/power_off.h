// The channel on which an agent says that its host is shutting down.
//
// The agent repeats a PowerOffNotice, without a framework id. The master stops
// offering the agent, and relays the notice to each Marathon, which answers it.
// Neither stores anything; both forget a notice that is not repeated.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_POWER_OFF_H_
#define QUORATE_CORE_PROTOCOL_WIRE_POWER_OFF_H_

#include <chrono>

namespace quorate::wire {

inline constexpr char kPowerOff[] = "quorate/power-off";

inline constexpr std::chrono::milliseconds kPowerOffRepeat{250};
inline constexpr std::chrono::seconds kPowerOffExpiry{3};

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_POWER_OFF_H_
