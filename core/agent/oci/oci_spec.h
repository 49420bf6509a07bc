// Writes the config.json of the OCI runtime specification, version 1.0.2. The
// standard mounts, masked paths and device rules are those of Docker.

#ifndef QUORATE_CORE_AGENT_OCI_OCI_SPEC_H_
#define QUORATE_CORE_AGENT_OCI_OCI_SPEC_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "io/container_runtime.h"
#include "io/isolation.h"

namespace quorate::agent {

struct OciContainer {
  struct Device {
    io::DeviceNode node;
    std::string access;
  };

  std::vector<std::string> arguments;
  std::map<std::string, std::string> environment;
  std::string directory;
  io::UserIds user;
  bool terminal = false;
  io::Capabilities capabilities;
  // The process keeps its effective capabilities even if it is not root.
  bool ambient_capabilities = false;
  std::vector<io::Rlimit> rlimits;
  bool no_new_privileges = false;
  bool privileged = false;  // All devices, and writable /proc and /sys.
  std::string seccomp;      // JSON. Empty: unconfined.

  // By type, such as "pid": the path of a namespace to join, or empty for a new
  // one. The container shares the host's namespaces of the other types.
  std::map<std::string, std::string> namespaces;
  std::string hostname;
  std::map<std::string, std::string> sysctls;

  bool read_only_root = false;
  uint64_t shm_bytes = 0;  // 0: the default of 64 MB.
  std::string shared_shm;  // If not empty, is mounted on /dev/shm instead.
  std::vector<io::Mount> mounts;
  std::vector<launch_spec::DockerParameters::Tmpfs> tmpfs;
  std::vector<Device> devices;

  std::string cgroup;
  std::optional<uint64_t> memory_bytes;
  // The limit on memory and swap together; -1 means no limit.
  std::optional<int64_t> memory_swap_bytes;
  std::optional<double> cpu_weight;  // Both are in cpus.
  std::optional<double> cpu_quota;
  std::optional<int64_t> pids_limit;
  std::map<std::string, std::string> annotations;
  std::map<std::string, std::vector<std::string>> hooks;  // JSON, by stage.
  // The sources of read-only `mounts` that are known not to be directories.
  std::set<std::string> mounted_files = {};
  std::string apparmor_profile = {};  // Empty for none.
};

std::string OciConfig(const OciContainer& container);

// What differs between a container's main process and a further one.
struct OciExec {
  std::vector<std::string> arguments;
  std::map<std::string, std::string> environment;  // Added to the container's.
  std::optional<io::UserIds> user;
  bool terminal = false;
  std::string directory = {};  // Empty for the container's.
  // BundleWriter resolves these two with the image.
  std::string image_user = {};
  bool follows_entrypoint = false;
};

// The process description for `runc exec` in the container of `config`.
absl::StatusOr<std::string> OciExecProcess(absl::string_view config,
                                           const OciExec& exec);

// Adds "NAME=VALUE" to `environment`.
void AddVariable(absl::string_view assignment,
                 std::map<std::string, std::string>* environment);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_OCI_SPEC_H_
