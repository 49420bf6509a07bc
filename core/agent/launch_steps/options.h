// Configuration of the launch steps that provide a container's files and
// network. Each field has an agent flag, which describes it.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_OPTIONS_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_OPTIONS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "io/clock.h"

namespace quorate::agent {

struct FetcherOptions {
  std::string cache_dir;
  uint64_t cache_bytes = uint64_t{2} << 30;
  uint64_t max_bytes = uint64_t{64} << 30;
  io::Duration stall_timeout = std::chrono::minutes(1);
  std::string frameworks_home;
};

struct ImageOptions {
  bool docker_containerizer = false;  // Accept ContainerInfo.type DOCKER.
  std::string store_dir;
  std::string default_registry = "docker.io";  // A host and an optional port.
  std::set<std::string> insecure_registries;
  std::string docker_config;  // JSON.
  io::Duration pull_timeout = std::chrono::minutes(30);
  io::Duration gc_delay = std::chrono::hours(24 * 7);
  io::Duration gc_interval = std::chrono::minutes(5);
  double gc_disk_headroom = 0.1;
  std::vector<std::string> gc_excluded_images;
};

struct RuntimeOptions {
  std::string sandbox_directory = "/mnt/mesos/sandbox";
  std::string seccomp_config_dir = "/usr/share/containers";
  std::string seccomp_profile_name = "seccomp.json";
  bool docker_enforce_task_user = false;
};

// One entry of --default_container_dns.
struct DefaultDns {
  bool docker = false;  // The entry is for type DOCKER, not MESOS.
  std::string network;  // Empty for all named networks.
  std::vector<std::string> servers;
  std::vector<std::string> search;
  std::vector<std::string> options;
};

struct NetworkOptions {
  std::string cni_config_dir;
  std::string bridge_name = "mesos0";
  std::string bridge_subnet = "172.31.240.0/20";
  std::vector<DefaultDns> default_dns;
};

struct ProvisioningOptions {
  std::string work_dir;
  std::string runtime_dir;
  FetcherOptions fetcher;
  ImageOptions images;
  RuntimeOptions runtime;
  NetworkOptions networks;

  // Holds one OCI bundle for each container with an image.
  std::string BundlesDir() const { return work_dir + "/provisioner/bundles"; }
  std::string BundleDir(const std::string& container_id) const {
    return BundlesDir() + "/" + container_id;
  }
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_OPTIONS_H_
