// The parts of app and pod definitions. Field names follow the JSON API, and
// initial values are the API's defaults. An empty string means "not set".

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_PARTS_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_PARTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorate::marathon {

using Labels = std::map<std::string, std::string>;

struct EnvValue {
  // The value, or the key in RunSpec::secrets if `is_secret`.
  std::string text;
  bool is_secret = false;
  bool operator==(const EnvValue&) const = default;
};
using Env = std::map<std::string, EnvValue>;

// Memory and disk are in MiB.
struct ResourceSpec {
  double cpus = 1;
  double mem = 128;
  double disk = 0;
  int gpus = 0;
  bool operator==(const ResourceSpec&) const = default;
};

// Infinity stands for "unlimited".
struct ResourceLimits {
  std::optional<double> cpus;
  std::optional<double> mem;
  bool operator==(const ResourceLimits&) const = default;
};

struct Constraint {
  enum class Op { kUnique, kCluster, kGroupBy, kLike, kUnlike, kMaxPer, kIs };
  std::string field;
  Op op = Op::kUnique;
  // An RE2 pattern for kLike and kUnlike; a positive integer for kMaxPer and,
  // if present, for kGroupBy.
  std::optional<std::string> value;
  bool operator==(const Constraint&) const = default;
};

// An entry of an app's `fetch` or of a pod container's `artifacts`.
struct Artifact {
  std::string uri;
  bool extract = true;
  bool executable = false;
  bool cache = false;
  std::string dest_path;
  bool operator==(const Artifact&) const = default;
};

struct NetworkSpec {
  enum class Mode { kHost, kContainer, kBridge };
  Mode mode = Mode::kHost;
  std::string name;  // Set for kContainer only.
  Labels labels;
  bool operator==(const NetworkSpec&) const = default;
};

// A port of an app on the host network.
struct PortDefinition {
  // The service port. With App::require_ports it is the host port too.
  int port = 0;
  std::string protocol = "tcp";  // "tcp", "udp" or "udp,tcp".
  std::string name;
  Labels labels;
  bool operator==(const PortDefinition&) const = default;
};

// A port of an app on a bridge or container network.
struct PortMapping {
  int container_port = 0;  // 0 means the same as the host port.
  // 0 means any offered port. Without a value the port is not published.
  std::optional<int> host_port;
  int service_port = 0;
  std::string protocol = "tcp";
  std::string name;
  Labels labels;
  std::vector<std::string> network_names;
  bool operator==(const PortMapping&) const = default;
};

// A port of a pod's container.
struct PodEndpoint {
  std::string name;
  std::optional<int> container_port;
  std::optional<int> host_port;  // 0 means any offered port.
  std::vector<std::string> protocols;
  Labels labels;
  std::vector<std::string> network_names;
  bool operator==(const PodEndpoint&) const = default;
};

struct PersistentVolume {
  std::string type = "root";  // "root", "path" or "mount".
  int64_t size = 0;           // MiB.
  std::optional<int64_t> max_size;
  std::string profile_name;
  std::vector<Constraint> constraints;
  bool operator==(const PersistentVolume&) const = default;
};

struct ExternalVolume {
  std::string name;
  std::string provider;
  std::optional<int64_t> size;  // GiB.
  Labels options;
  bool shared = false;
  bool operator==(const ExternalVolume&) const = default;
};

struct VolumeSpec {
  // Only pods have kEphemeral volumes, and only apps have kExternal ones.
  enum class Kind { kHost, kPersistent, kExternal, kSecret, kEphemeral };
  Kind kind = Kind::kHost;
  std::string name;            // Pods only.
  std::string container_path;  // Apps only; pods use VolumeMount.
  bool read_only = false;      // Apps only.
  std::string host_path;       // For kHost.
  std::string secret;          // For kSecret: a key in RunSpec::secrets.
  std::optional<PersistentVolume> persistent;  // For kPersistent.
  std::optional<ExternalVolume> external;      // For kExternal.
  bool operator==(const VolumeSpec&) const = default;
};

struct VolumeMount {
  std::string name;
  std::string mount_path;
  bool read_only = false;
  bool operator==(const VolumeMount&) const = default;
};

struct ImageSpec {
  std::string name;
  bool force_pull = false;
  std::string pull_secret;  // A key in RunSpec::secrets.
  bool operator==(const ImageSpec&) const = default;
};

struct LinuxSpec {
  std::string seccomp_profile;
  std::optional<bool> seccomp_unconfined;  // Present if `seccomp` was given.
  std::string ipc_mode;                    // "PRIVATE" or "SHARE_PARENT".
  std::optional<int> shm_size;             // MiB.
  bool operator==(const LinuxSpec&) const = default;
};

// A health check, or the `check` of an app or of a pod's container.
struct HealthCheckSpec {
  // Marathon itself runs kHttp, kHttps and kTcp, and the executor runs the
  // others. Pods and `check` use only the executor's protocols.
  enum class Protocol {
    kHttp,
    kHttps,
    kTcp,
    kCommand,
    kMesosHttp,
    kMesosHttps,
    kMesosTcp,
    kImage,  // The HEALTHCHECK of an app's image.
  };
  // With kImage, this is the value of the numbers that the image decides.
  static constexpr int kAsInImage = -1;

  Protocol protocol = Protocol::kHttp;
  std::string path;  // Empty means "/".
  // Apps only. If neither is present, the check uses the app's only port.
  std::optional<int> port;
  std::optional<int> port_index;
  std::string endpoint;  // Pods only: a PodEndpoint's name.
  std::string command;   // For kCommand: a shell command.
  // For kCommand without a shell: a program with its arguments.
  std::vector<std::string> argv;
  int grace_period_seconds = 300;
  int interval_seconds = 60;
  int timeout_seconds = 20;
  int delay_seconds = 15;
  int max_consecutive_failures = 3;  // 0 means that the task is never killed.
  bool ignore_http_1xx = false;
  bool ipv6 = false;

  bool RunsOnExecutor() const { return protocol >= Protocol::kCommand; }
  bool operator==(const HealthCheckSpec&) const = default;
};

struct ReadinessCheckSpec {
  std::string name = "readinessCheck";
  bool https = false;
  std::string path = "/";
  std::string port_name = "http-api";
  int interval_seconds = 30;
  int timeout_seconds = 10;
  std::vector<int> ready_statuses = {200};
  bool preserve_last_response = false;
  bool operator==(const ReadinessCheckSpec&) const = default;
};

struct UpgradeStrategy {
  double minimum_health_capacity = 1;
  double maximum_over_capacity = 1;
  bool operator==(const UpgradeStrategy&) const = default;
};

struct BackoffStrategy {
  double seconds = 1;
  double factor = 1.15;
  double max_launch_delay_seconds = 300;
  bool operator==(const BackoffStrategy&) const = default;
};

struct UnreachableStrategy {
  bool disabled = false;
  int64_t inactive_after_seconds = 0;
  int64_t expunge_after_seconds = 0;
  bool operator==(const UnreachableStrategy&) const = default;
};

enum class KillSelection { kYoungestFirst, kOldestFirst };

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_PARTS_H_
