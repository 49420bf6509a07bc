// Limits, namespaces and privileges of a container (io/containers.h), and what
// a container uses.

#ifndef QUORATE_IO_ISOLATION_H_
#define QUORATE_IO_ISOLATION_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorate::io {

// Limits on a container together with its children. Absent means no limit.
struct ContainerLimits {
  std::optional<double> cpu_weight;  // In cpus; applies under contention.
  std::optional<double> cpu_quota;   // In cpus; applies always.
  std::optional<uint64_t> memory_bytes;
  // Memory above this amount is reclaimed first when the machine runs short.
  std::optional<uint64_t> memory_soft_bytes;
  std::optional<uint64_t> pids;  // Processes and threads.

  bool operator==(const ContainerLimits&) const = default;
};

// A bind mount that only the container sees.
struct Mount {
  std::string source;  // Both paths are absolute and must exist.
  std::string target;
  bool read_only = false;
};

struct Rlimit {
  int resource = 0;              // RLIMIT_*
  std::optional<uint64_t> soft;  // Absent means unlimited.
  std::optional<uint64_t> hard;
};

// Bit N stands for the Linux capability with number N.
struct Capabilities {
  uint64_t effective = 0;
  uint64_t bounding = 0;
};

// The limits of a rotated log.
struct LogRotation {
  uint64_t max_bytes = 0;  // The size of one file; 0 turns rotation off.
  int max_files = 1;       // Including the current one.
};

struct Isolation {
  enum class Namespace {
    kHost,
    kPrivate,
    kParent,  // The namespace of ContainerSpec::parent.
  };

  ContainerLimits limits;

  Namespace pid = Namespace::kHost;
  Namespace ipc = Namespace::kHost;
  // Size of /dev/shm in a private IPC namespace; 0 is the kernel's default.
  uint64_t shm_bytes = 0;
  // Path of a network namespace to join. Empty: the host's.
  std::string network_namespace;
  // If not empty, the container has a UTS namespace with this host name.
  std::string hostname;
  std::vector<Mount> mounts;  // Mounted in this order.
  // Joins every namespace of the parent's main process. The namespace and
  // mount fields above are then ignored.
  bool enter_parent = false;

  std::vector<Rlimit> rlimits;
  std::optional<Capabilities> capabilities;  // Absent: the user's own.
  bool no_new_privileges = false;

  // Descriptors of the calling process that replace the standard input, output
  // and error of ContainerSpec; -1 keeps the path. They must stay open until
  // Launch has called back.
  std::array<int, 3> stdio = {-1, -1, -1};
  // The standard input is a terminal and becomes the controlling terminal.
  bool terminal = false;

  // The program is a container runtime. It keeps the caller's identity;
  // ContainerSpec::user only owns the directory and the output files.
  bool runtime = false;
  // If not empty, the program starts the container's main process, writes its
  // pid to this file and exits with 0, as `runc run --detach` does. Launch
  // calls back after that, and fails if the program exits otherwise.
  std::string pid_file;
  // The runtime's log. Its last message explains a failed launch.
  std::string runtime_log;

  // If not 0, Terminate sends this signal instead of SIGTERM, and both it and
  // Signal reach only the main process, as `docker stop` and `docker kill` do.
  // The container then always ends with its main process.
  int stop_signal = 0;
  // An OOM kill ends only the process that the kernel chose, as in Docker.
  // Otherwise it ends the container, as in Mesos.
  bool survives_oom_kill = false;

  // The exit stays available, also to a restarted process, until Destroy is
  // called after the end. Meanwhile List shows the container with the pid 0.
  bool keep_exit = false;
  // If set, the container writes to pipes. Its supervisor copies them to the
  // files stdout and stderr in ContainerSpec::directory, and rotates those.
  std::optional<LogRotation> logs;
};

// What a backend can enforce on this machine.
struct IsolationSupport {
  bool cpu = false;
  bool memory = false;
  bool pids = false;
  // Namespaces, mounts and capabilities, which need root.
  bool namespaces = false;
  // ContainerSpec::parent, Isolation::pid_file and Isolation::logs.
  bool nesting = false;
  // Why a field above is false, for the operator.
  std::string explanation;
};

// The resource usage of a container together with its children.
struct ContainerUsage {
  double cpu_user_seconds = 0;
  double cpu_system_seconds = 0;
  uint64_t cpu_periods = 0;
  uint64_t cpu_throttled_periods = 0;
  double cpu_throttled_seconds = 0;
  uint64_t memory_bytes = 0;  // Including the page cache.
  uint64_t memory_rss_bytes = 0;
  uint64_t memory_cache_bytes = 0;
  uint64_t memory_peak_bytes = 0;  // 0 if unknown.
  uint32_t processes = 0;
  uint32_t threads = 0;
  // The kernel has killed a process of the container itself, not of a child,
  // for lack of memory. See Isolation::survives_oom_kill for what follows.
  bool out_of_memory = false;
  uint64_t oom_kills = 0;  // The number of those kills.
  // With `out_of_memory`: the container was within its own limit.
  bool host_out_of_memory = false;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_ISOLATION_H_
