// The launch step that gives a container its network namespace, attaches that
// to CNI networks, and provides the files for name resolution.
//
// A nested container without networks of its own joins those of its parent. A
// built-in executor holds a pod's namespace but stays outside it.

#ifndef QUORATE_CORE_AGENT_NETWORKS_NETWORK_STEP_H_
#define QUORATE_CORE_AGENT_NETWORKS_NETWORK_STEP_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/options.h"
#include "core/agent/networks/network_files.h"
#include "core/agent/networks/network_plan.h"
#include "core/agent/networks/plugin_runner.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "io/container_networks.h"
#include "io/environment.h"
#include "io/host_network.h"

namespace quorate::agent {

class NetworkStep final : public LaunchStep {
 public:
  NetworkStep(io::Environment& environment, const ProvisioningOptions& options,
              std::unique_ptr<io::ContainerNetworks> backend);
  // Without `host`, cluster networks are refused.
  NetworkStep(io::Environment& environment, const ProvisioningOptions& options,
              std::unique_ptr<io::ContainerNetworks> backend,
              std::unique_ptr<io::HostNetwork> host);
  ~NetworkStep() override;

  Stage stage() const override { return Stage::kNetwork; }
  std::set<Feature> features() const override { return {Feature::kNetworks}; }
  OverlayMember* overlay_member() override { return overlay_.get(); }
  void SetServing(const Launch& launch, bool serving) override;
  absl::Status Check(const ContainerConfig& config) const override;
  bool MayOverlap(const Launch& launch, Stage earlier) const override;
  // Is not cancelled, because an interrupted plugin may leave anything behind.
  void Prepare(Launch& launch, Done done) override;
  void Cleanup(const Launch& launch, Done done) override;
  void Recover(const std::vector<Launch*>& live, Done done) override;

 private:
  struct Namespace {
    std::string path;
    std::string hostname;
    std::vector<mesos::v1::NetworkInfo> networks;  // With their addresses.
    std::vector<std::string> addresses;
    std::string first_result;
    // The container's lines for /etc/hosts on its first network.
    std::string aliases;
    std::vector<std::string> cluster_networks;
    // The sandbox of the container that created this namespace.
    std::string sandbox;
    launch_spec::DockerParameters parameters;  // Those of that container.
  };
  // A container whose /etc/hosts lists the aliases on its networks.
  struct HostsReader {
    std::set<std::string> networks;
    std::optional<std::string> aliases;  // As last written, if that is known.
  };

  absl::Status RestrictPorts(const Launch& launch);
  void Join(Launch& launch, Done done);
  void Create(Launch& launch, const NetworkPlan& plan, Done done);
  void Connect(Launch& launch, const NetworkPlan& plan,
               const NetworkRecord& record, Done done);
  void Attach(Launch& launch, const NetworkPlan& plan, NetworkRecord record,
              Done done);
  // Fails if a requested address was not assigned.
  absl::Status AddNamespace(const Launch& launch, const NetworkPlan& plan,
                            const NetworkRecord& record);
  absl::Status ShareNamespace(const Launch& launch, const NetworkPlan& plan);
  DefaultDns DefaultDnsOf(const Launch& launch) const;
  // The namespace of the container or of its nearest ancestor, or null.
  const Namespace* Find(const Launch& launch) const;
  void Enter(Launch& launch, const NetworkPlan& plan) const;
  void ProvideNames(Launch& launch, const NetworkPlan& plan, Done done);
  void AddNameFiles(Launch& launch, const NetworkPlan& plan, Done done);
  HostsReader& AddHostsReader(const std::string& id, const Namespace& network);
  std::string AliasesFor(const HostsReader& reader) const;
  // Brings the /etc/hosts of all running containers up to date.
  void PublishAliases();

  void Detach(const std::string& id, Done done);
  void DetachAll(std::set<std::string> ids, absl::Status status, Done done);
  void StartOverlay(std::function<void()> done);
  absl::Status Restore(Launch& launch,
                       const absl::StatusOr<NetworkRecord>& record);

  const std::unique_ptr<io::ContainerNetworks> backend_;
  const NetworkFiles files_;
  const std::vector<DefaultDns> default_dns_;
  const std::string addresses_dir_;  // The leases within the agent's subnet.
  const std::unique_ptr<OverlayMember> overlay_;      // May be null.
  std::map<std::string, HostsReader> hosts_readers_;  // By container.
  std::map<std::string, Namespace> namespaces_;  // By the owning container.
  std::set<std::string> with_files_;
  PluginRunner plugins_;
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NETWORKS_NETWORK_STEP_H_
