// The processes that the agent and the executor run on behalf of frameworks.
//
// A container outlives the process that launched it: an agent that restarts
// finds its containers by List and waits for them again. In production they
// are cgroups or process trees, in the simulator scripted processes.

#ifndef QUORATE_IO_CONTAINERS_H_
#define QUORATE_IO_CONTAINERS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::io {

// Defined in io/isolation.h.
struct ContainerLimits;
struct ContainerUsage;
struct Isolation;
struct IsolationSupport;

class StdioProvider;

inline constexpr size_t kMaxContainerIdBytes = 242;

// Whether `id` has the form that ContainerSpec::id requires.
bool IsContainerId(absl::string_view id);

struct ContainerSpec {
  // The id is never reused on this machine. It consists of at most 242
  // characters from [A-Za-z0-9._-].
  std::string id;
  // The program's path. A name without '/' is looked up in PATH.
  std::string program;
  std::vector<std::string> arguments;  // Including argv[0].
  // The complete environment; no variable is inherited.
  std::map<std::string, std::string> environment;
  std::string directory;  // Working directory; must exist.
  // Output is appended to these files, which are created if missing.
  std::string stdout_path;
  std::string stderr_path;
  // The user to run as, which also becomes the owner of `directory`. If empty,
  // the container runs as this process does.
  std::string user;
  // Whether it is part of the container in which this process runs, and so ends
  // at the latest with that container. An executor's tasks are nested.
  bool nested = false;
  // If not empty, the id of a running container of this process. The new
  // container counts against that one's limits and ends when it does.
  std::string parent;
  // The file for the standard input, opened with the caller's rights. If the
  // path is empty, so is the input.
  std::string stdin_path;
  std::shared_ptr<const Isolation> isolation;  // Null for no isolation.
};

struct ContainerInfo {
  std::string id;
  int64_t pid = 0;
  std::string parent;  // As in ContainerSpec.
};

// How a container ended. `wait_status` is the raw wait(2) status. It is absent
// if the container ended while no process could reap it.
struct ContainerExit {
  std::optional<int> wait_status;
  // The kernel killed one of its processes for lack of memory, which ends the
  // whole container. The peak is then set as well, if the kernel records it.
  bool out_of_memory = false;
  uint64_t memory_peak_bytes = 0;
  // With `out_of_memory`: the container was within its own limit.
  bool host_out_of_memory = false;
};

// The TCP sockets of a container that others can reach, which excludes those on
// loopback addresses.
struct ContainerSockets {
  std::vector<uint16_t> listening;  // The ports, in ascending order.
  size_t connections = 0;           // The open connections to these ports.
};

class Containers {
 public:
  using OnLaunched = std::function<void(absl::StatusOr<ContainerInfo>)>;
  using OnExited = std::function<void(const ContainerExit&)>;
  using OnListed =
      std::function<void(absl::StatusOr<std::vector<ContainerInfo>>)>;
  using OnMeasured = std::function<void(absl::StatusOr<uint64_t>)>;

  // Destruction leaves the containers running and drops pending callbacks.
  virtual ~Containers() = default;

  // Starts a container. Fails with AlreadyExists, NotFound (no such program or
  // directory), InvalidArgument, ResourceExhausted (no processes left) or
  // PermissionDenied (cannot switch to the user).
  virtual void Launch(const ContainerSpec& spec, OnLaunched done) = 0;

  // Calls back once, when the container has ended; at once if it has ended
  // already or is unknown (without a status). One waiter per container.
  // The exit of a container with a parent stays available, also to a restarted
  // process, until Destroy is called after its end or the parent ends.
  virtual void Wait(const std::string& id, OnExited done) = 0;

  // Sends `signal` to every process of the container. Returns NotFound if the
  // container is not running.
  virtual absl::Status Signal(const std::string& id, int signal) = 0;

  // Sends SIGKILL to all processes of the container, repeatedly until none is
  // left. Wait reports when that is done.
  virtual void Destroy(const std::string& id) = 0;

  // Lists all containers that are running under this root, sorted by id. After
  // a restart this list is authoritative.
  virtual void List(OnListed done) = 0;

  // Sends SIGTERM to every process. The end of the first process then no longer
  // kills the others: the container lasts until all have ended, or until
  // Destroy. NotFound when it is not running.
  virtual absl::Status Terminate(const std::string& id);

  // Returns what Launch and Update can enforce. They reject anything else.
  virtual IsolationSupport Support();

  // Replaces the limits, except that the hard memory limit is never lowered.
  // NotFound when the container is not running.
  virtual absl::Status Update(const std::string& id,
                              const ContainerLimits& limits);

  // Returns the resource usage, or NotFound if the container is not running.
  virtual absl::StatusOr<ContainerUsage> Usage(const std::string& id);

  // The bytes that the files below `path` occupy on its file system.
  virtual void MeasureDirectory(const std::string& path, OnMeasured done);
  // Counts the inodes below `path`.
  virtual void CountInodes(const std::string& path, OnMeasured done);

  // Pipes and terminals for Isolation::stdio. Null if there are none.
  virtual StdioProvider* stdio() { return nullptr; }

  // The cgroup directory through which root can freeze the container and its
  // children. Empty if there is none.
  virtual std::string FreezerOf(const std::string& /*id*/) { return ""; }
  // Whether the container is frozen, or is being frozen.
  virtual bool IsFrozen(const std::string& /*id*/) { return false; }
  virtual absl::Status Thaw(const std::string& /*id*/) {
    return absl::OkStatus();
  }

  // Fails with NotFound if the container is not running, or has no network of
  // its own. `done` may run before the call returns.
  using OnSockets = std::function<void(absl::StatusOr<ContainerSockets>)>;
  virtual void Sockets(const std::string& id, const OnSockets& done);
};

}  // namespace quorate::io

#endif  // QUORATE_IO_CONTAINERS_H_
