// A service: what its instances run, how clients reach them, and what happens
// when one ends, is upgraded or loses its host.
//
//   Service web = {.id = "/shop/web", .instances = 3};
//   web.task.cmd = "serve";
//   web.restart.max_failures = 5;
//   RunSpec app = EncodeService(web);  // See encoding.h.
//
// An optional field without a value has its default, which may depend on the
// rest of the service.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_SERVICE_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_SERVICE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

enum class ServiceMode { kReplicated, kOnce, kEveryAgent };

// What to do about the VOLUMEs of an image that nothing mounts.
enum class ImageVolumes { kWarn, kRequireMount, kDiscard };

// What an instance is launched from, and where it may be placed. The container
// has no volumes or port mappings, and the networks have no aliases; those are
// in the Service.
struct TaskTemplate : App {
  std::string role = "*";
  std::string user;
  Env env;
  std::map<std::string, std::string> secrets;  // From name to source.
  std::vector<NetworkSpec> networks = {NetworkSpec{}};
  std::vector<Constraint> constraints;
  std::vector<std::string> accepted_resource_roles;
  std::optional<ResourceSpec> executor_resources;
  bool indexed = false;       // Each instance has a number, from 1.
  bool placeholders = false;  // {{.Task.Slot}} and the like are filled in.
  // Only the instance that passes `check` gets the service's connections.
  bool check_selects_primary = false;
  std::optional<ResolvedImage> resolved_image;
  std::string hooks;  // See launch_spec::ParseHooks.
  bool operator==(const TaskTemplate&) const = default;
};

struct Mount {
  struct FileAccess {
    std::string mode;  // In octal. If it is empty, the files keep their modes.
    std::optional<int64_t> uid;
    std::optional<int64_t> gid;
    bool operator==(const FileAccess&) const = default;
  };
  struct HostPath {
    std::string path;
    bool operator==(const HostPath&) const = default;
  };
  struct NamedVolume {
    std::string name;          // A relative name is in the service's group.
    bool shared = false;       // Several instances may write to it at once.
    bool nocopy = false;       // A new volume does not get the image's files.
    std::string subpath = {};  // Only this part of the volume is mounted.
    bool operator==(const NamedVolume&) const = default;
  };
  // Keeps the instances on one host, together with all others that have a pin
  // of this name. It needs no `target`.
  struct HostPin {
    std::string name;
    bool operator==(const HostPin&) const = default;
  };
  struct Upload {
    // Only a client has the last two, until it uploads them.
    enum class Kind { kDigest, kLocalPath, kContent };
    Kind kind = Kind::kDigest;
    std::string value;
    FileAccess access;
    bool operator==(const Upload&) const = default;
  };
  struct SecretFile {
    std::string secret;  // A key in TaskTemplate::secrets.
    FileAccess access;
    bool operator==(const SecretFile&) const = default;
  };

  std::string target;
  bool read_only = false;
  // A VolumeSpec is one of Marathon's other kinds, such as a persistent volume.
  std::variant<HostPath, NamedVolume, HostPin, Upload, SecretFile, VolumeSpec>
      source;

  // Null if the source is of another kind.
  template <typename Source>
  const Source* As() const {
    return std::get_if<Source>(&source);
  }
  bool is_files() const { return As<Upload>() || As<SecretFile>(); }
  bool operator==(const Mount&) const = default;
};

// Whether every host has its own version of `path`, which holds no data.
bool IsSystemPath(const std::string& path);

// A port of the container, and how the load balancers serve it.
struct ServiceRoute {
  PortMapping port;
  std::optional<std::string> hosts;  // Lists are separated by commas.
  std::optional<std::string> paths;
  std::optional<std::string> stripped_prefix;
  std::optional<std::string> allowed_networks;
  std::optional<std::string> bind_address;
  bool disabled = false;
  bool only_by_host = false;  // The service port is not opened.
  bool plain_tcp = false;
  bool acme = false;
  bool redirect_to_https = false;
  bool hsts = false;
  bool sticky = false;
  bool operator==(const ServiceRoute&) const = default;
};

struct RestartPolicy {
  bool only_on_failure = false;  // An exit with 0 gets no replacement.
  // The service is suspended after this many consecutive failures.
  std::optional<int> max_failures;
  BackoffStrategy backoff;
};

struct UpgradePolicy {
  enum class OnFailure { kUnspecified, kRollback, kStop };
  UpgradeStrategy capacity;
  KillSelection kill_selection = KillSelection::kYoungestFirst;
  OnFailure on_failure = OnFailure::kUnspecified;
  std::optional<int> deadline_seconds;
  std::optional<int> min_uptime_seconds;
  std::optional<int> drain_seconds;
  std::optional<int> canaries;
  std::optional<int> promote_after_seconds;
  // `capacity` also holds in a restart, which then makes new containers.
  bool restart_starts_first = false;
  // `mesos restart` first resolves the image's tag again.
  bool restart_pulls = false;
};

// A host is first suspected, and later unreachable. lost_hosts.h has the rules.
struct LostHostPolicy {
  enum class OnSuspicion { kUnspecified, kReplace, kWait };
  OnSuspicion on_suspicion = OnSuspicion::kUnspecified;
  UnreachableStrategy unreachable;
  // Its shared paths take a second writer, although it has one replica.
  bool shares_writes = false;
};

// The fields are empty unless the service comes from a Compose file.
struct ComposeSource {
  std::string service;
  // The host and the directory from which the project was first deployed.
  std::string origin;
  std::string steps = {};  // A checksum of its pre_start steps.
  std::string file = {};   // Its file, if that lacks one of the default names.
  bool one_off = false;  // The app is a copy of the service, from `mesos run`.
};

// Makes a one-shot service a job, which Chronos runs. The run that a deployment
// makes is then only a trial, which starts the container without its command.
struct JobSchedule {
  std::string cron;            // Empty unless the service is a job.
  std::string time_zone = {};  // Empty for UTC.
};

struct Service {
  std::string id;
  int instances = 1;
  ServiceMode mode = ServiceMode::kReplicated;
  TaskTemplate task;
  // Mounts and routes need `task.container`.
  std::vector<Mount> mounts;
  ImageVolumes image_volumes = ImageVolumes::kWarn;

  std::vector<ServiceRoute> routes;
  std::string balancer_group;
  // Further names of the service, by cluster network.
  std::map<std::string, std::vector<std::string>> aliases;
  bool lists_unhealthy = false;  // DNS lists all running instances.

  RestartPolicy restart;
  UpgradePolicy upgrade;
  LostHostPolicy lost_host;

  std::vector<std::string> dependencies;
  // The dependencies that need only run, and need not be healthy.
  std::vector<std::string> start_only_dependencies;
  ComposeSource compose;
  // The user's labels. One that encodes a policy or a route overrides that
  // field.
  Labels labels;
  JobSchedule schedule = {};
  // Its names on cluster networks stand for its instances' own addresses.
  bool names_instances = false;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_SERVICE_H_
