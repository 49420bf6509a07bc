// How a master tells an agent that a task's container belongs to a team that
// has no root on the hosts.

#ifndef QUORATE_CORE_LAUNCH_SPEC_CONFINEMENT_H_
#define QUORATE_CORE_LAUNCH_SPEC_CONFINEMENT_H_

namespace quorate::launch_spec {

// A container with a variable of this name lacks the capability MKNOD, unless
// it adds that. Its cgroup would keep it from opening a device file of its own
// making, but not a process of the host. The value does not matter, so a
// definition cannot undo it.
inline constexpr char kConfinedVariable[] = "QUORATE_CONFINED";

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_LAUNCH_SPEC_CONFINEMENT_H_
