// How a master tells an agent that a task's container belongs to a team that
// has no root on the hosts.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_CONFINEMENT_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_CONFINEMENT_H_

namespace quorate::launch_spec {

// A container with a variable of this name lacks the capability MKNOD, unless
// it adds that. Its cgroup would keep it from opening a device file of its own
// making, but not a process of the host. The value does not matter, so a
// definition cannot undo it.
inline constexpr char kConfinedVariable[] = "QUORATE_CONFINED";

// A task with a variable of this name gains nothing from a setuid program. Its
// team runs under an account of the hosts, and could otherwise become root.
inline constexpr char kNoNewPrivilegesVariable[] = "QUORATE_NO_NEW_PRIVILEGES";

// The host's AppArmor profile for containers denies the sockets that the
// default seccomp profile denies. The one with this suffix denies nothing.
inline constexpr char kOpenProfileSuffix[] = "-open";

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_CONFINEMENT_H_
