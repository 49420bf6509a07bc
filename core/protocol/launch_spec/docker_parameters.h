// DockerInfo.parameters: options of `docker run`, translated for the launch
// steps. An option that is not implemented is refused by name.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_DOCKER_PARAMETERS_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_DOCKER_PARAMETERS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/launch_spec/log_parameters.h"
#include "io/isolation.h"

namespace quorate::launch_spec {

// In `hosts`, this stands for an address of the container's host.
inline constexpr char kHostGateway[] = "host-gateway";

struct DockerParameters {
  struct Device {
    std::string host_path;
    std::string container_path;
    std::string access;  // Letters of "rwm".
  };
  struct Tmpfs {
    std::string path;
    std::vector<std::string> options;
  };

  std::map<std::string, std::string> environment;
  std::vector<std::string> env_files;  // `environment` overrides them.
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> sysctls;
  std::optional<std::string> entrypoint;  // Empty clears the image's.
  std::string user;
  std::vector<std::string> groups;
  std::string workdir;
  std::string name;
  std::optional<int> stop_signal;
  std::optional<int> stop_timeout_seconds;  // -1 is unlimited.
  LogParameters log;

  std::string network;
  std::string hostname;
  std::vector<std::string> addresses;  // On the first network.
  std::vector<std::string> network_aliases;
  std::vector<std::string> dns_servers;
  std::vector<std::string> dns_search;
  std::vector<std::string> dns_options;
  std::vector<std::pair<std::string, std::string>> hosts;  // Name, address.

  std::vector<mesos::v1::Volume> volumes;
  std::vector<Tmpfs> tmpfs;
  std::vector<Device> devices;
  bool read_only = false;
  uint64_t shm_bytes = 0;

  uint64_t added_capabilities = 0;  // All bits are set for "ALL".
  uint64_t dropped_capabilities = 0;
  bool privileged = false;  // Includes DockerInfo.privileged.
  bool no_new_privileges = false;
  bool seccomp_unconfined = false;
  bool host_pid = false;
  bool host_ipc = false;
  std::optional<bool> init;
  std::vector<io::Rlimit> rlimits;
  std::optional<int64_t> pids_limit;
  // The limit of memory and swap together; -1 is unlimited.
  std::optional<int64_t> memory_swap_bytes;
  bool names_new_privileges = false;  // `no_new_privileges` is not a default.
  std::vector<std::string> unset_variables;  // The image does not set these.
  bool interactive = false;                  // The standard input never ends.
  // The container does not start unless the host has mounted these paths.
  std::vector<std::string> mount_points;
};

// Adds one parameter to `parameters`, which an error may leave half changed.
absl::Status AddDockerParameter(const std::string& key,
                                const std::string& value,
                                DockerParameters* parameters);

bool IsDockerType(const mesos::v1::ContainerInfo& container);

// The defaults if the container is not of type DOCKER.
absl::StatusOr<DockerParameters> ParseDockerParameters(
    const mesos::v1::ContainerInfo& container);

// "CAP_CHOWN" for 0. Empty for an unknown number.
std::string CapabilityName(int number);
// "RLIMIT_NOFILE" for RLIMIT_NOFILE.
std::string RlimitName(int resource);

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_DOCKER_PARAMETERS_H_
