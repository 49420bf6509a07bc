// mesos-agent's flags for the fetcher, images and container networks.

#ifndef QUORATE_PROD_CMD_AGENT_PROVISIONING_FLAGS_H_
#define QUORATE_PROD_CMD_AGENT_PROVISIONING_FLAGS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/agent/launch_steps/options.h"
#include "core/agent/state/options.h"
#include "core/flags/flags.h"
#include "prod/containers/runc/runc.h"
#include "prod/event_loop.h"

namespace quorate::options {

class ProvisioningFlags {
 public:
  void AddTo(flags::FlagSet* flags);

  // Call it after the flags have loaded, which validates them.
  agent::ProvisioningOptions ToOptions(const agent::AgentOptions& agent) const;

  // The authority of the masters, which serve built images. Precedes AddSteps.
  void set_ca_file(const std::string& path) { ca_file_ = path; }

  // Appends the launch steps, with their production backends.
  void AddSteps(prod::EventLoop* loop, agent::AgentOptions* agent) const;
  // Appends the same steps, but uses crun if it can run inside the cgroups of
  // `containers`.
  void AddSteps(prod::EventLoop* loop, prod::ProcessContainers* containers,
                agent::AgentOptions* agent) const;

 private:
  void AddFetcherFlags(flags::FlagSet* flags);
  void AddImageFlags(flags::FlagSet* flags);
  void AddStoreFlags(flags::FlagSet* flags);
  void AddRuntimeFlags(flags::FlagSet* flags);
  void AddNetworkFlags(flags::FlagSet* flags);

  agent::ProvisioningOptions options_;  // The flags that need no conversion.
  std::optional<std::string> fetcher_cache_dir_;
  flags::Bytes fetcher_cache_size_{options_.fetcher.cache_bytes};
  flags::Bytes fetcher_max_size_{options_.fetcher.max_bytes};
  std::optional<std::string> frameworks_home_;
  std::string containerizers_ = "mesos";
  std::string image_providers_ = "docker";
  std::string docker_registry_ = "https://registry-1.docker.io";
  std::optional<std::string> insecure_registries_;
  std::optional<std::string> docker_config_;
  std::optional<std::string> docker_store_dir_;
  std::optional<std::string> image_gc_config_;
  std::string oci_runtime_ = prod::kAutomaticRuntime;
  std::optional<std::string> cni_config_dir_;
  std::optional<std::string> default_container_dns_;
  std::string cni_plugins_dir_ = "/usr/lib/cni:/opt/cni/bin:/usr/libexec/cni";
  std::string ca_file_;
  bool spare_host_udp_ports_ = true;
};

}  // namespace quorate::options

#endif  // QUORATE_PROD_CMD_AGENT_PROVISIONING_FLAGS_H_
