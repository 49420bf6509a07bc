// Names of the swarm's random streams.
//
// These strings must never change. World::NewRandom derives a stream from its
// name, so another name would turn every kept seed into a different run.

#ifndef QUORATE_SIM_SWARMS_STREAM_NAMES_H_
#define QUORATE_SIM_SWARMS_STREAM_NAMES_H_

namespace quorate::sim {

// Followed by the name of the fault's knob, which must not change either.
inline constexpr char kFaultStreamPrefix[] = "weather ";
inline constexpr char kSupervisorStream[] = "weather supervisor";
inline constexpr char kAbsenceStream[] = "weather absence";
inline constexpr char kDataLossStream[] = "ruin";

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_STREAM_NAMES_H_
