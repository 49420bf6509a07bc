// The interface of mesos-containerizer, the supervisor above a container's main
// process:
//
//   mesos-containerizer [--logs=BYTES,FILES,UID,GID] CHILD_PID EXIT_FILE
//   [PID_FILE | --keep {ro|rw SOURCE TARGET}...]
//
// It starts with all signals blocked, as a child subreaper, and as the parent
// of CHILD_PID. With PID_FILE, that child is a container runtime which starts
// the main process and exits; otherwise it is the main process itself.
//
// When the main process ends, the supervisor kills its remaining descendants,
// writes the wait status to EXIT_FILE in decimal, and ends in the same way.
// After SIGTERM it waits for those descendants instead of killing them.
//
// With --keep, it mounts each SOURCE again in the container when the host has
// replaced TARGET, since the kernel then removes the mount in all namespaces.
//
// With --logs, its descriptors 0 and 1 are the pipes to which the container
// writes. It copies them to the files stdout and stderr in its working
// directory with the file access of UID and GID, and rotates those. They are
// complete before EXIT_FILE is written.
//
// Otherwise, if its own standard output or error is a pipe, the supervisor
// waits a few seconds for that to be empty before it ends. The log of a task is
// then complete when its executor reports the end.

#ifndef QUORATE_PROD_PLATFORM_PROCESS_SUPERVISION_H_
#define QUORATE_PROD_PLATFORM_PROCESS_SUPERVISION_H_

namespace quorate::prod {

inline constexpr char kSupervisorName[] = "mesos-containerizer";

inline constexpr char kKeepOption[] = "--keep";
inline constexpr int kMaxKeptMounts = 8;

// If open, a pidfd. The supervisor kills the container when that process ends.
inline constexpr int kSupervisorOwnerFd = 3;

// Open only with PID_FILE, and closed once the runtime has exited. If the
// runtime failed, the supervisor first writes two ints: kRuntimeFailed and the
// runtime's wait status.
inline constexpr int kSupervisorReportFd = 4;
inline constexpr int kRuntimeFailed = 100;

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_PROCESS_SUPERVISION_H_
