// The files of containers' networks. For each container that needs them:
//
//   <work_dir>/provisioner/networks/ID/ its NetworkRecord, which outlives a
//                                       reboot as some address leases do
//   <runtime_dir>/networks/ID/          netns, hosts, hostname, resolv.conf
//
// All calls but NamespacePath block.

#ifndef QUORATE_CORE_AGENT_NETWORKS_NETWORK_FILES_H_
#define QUORATE_CORE_AGENT_NETWORKS_NETWORK_FILES_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/launch_steps/options.h"
#include "core/agent/networks/name_files.h"
#include "core/agent/networks/network.pb.h"
#include "core/agent/networks/network_plan.h"
#include "io/container_networks.h"
#include "io/disk.h"
#include "io/isolation.h"

namespace quorate::agent {

class NetworkFiles {
 public:
  NetworkFiles(io::ContainerNetworks& backend,
               const ProvisioningOptions& options);

  std::string NamespacePath(const std::string& id) const {
    return Directory(id) + "/netns";
  }

  // Plans the plugin calls, makes their record durable and creates the
  // namespace.
  absl::StatusOr<NetworkRecord> Create(io::Disk& disk, const std::string& id,
                                       const NetworkPlan& plan) const;
  absl::Status Save(io::Disk& disk, const std::string& id,
                    const NetworkRecord& record) const;
  // An empty record if there is none.
  absl::StatusOr<NetworkRecord> Load(io::Disk& disk,
                                     const std::string& id) const;

  // Returns the mounts that put the files into /etc. Without an image, only
  // files that the host has can be replaced.
  absl::StatusOr<std::vector<io::Mount>> WriteNameFiles(io::Disk& disk,
                                                        const std::string& id,
                                                        NameSources sources,
                                                        bool has_image) const;

  // Replaces the aliases in the /etc/hosts of a container, if it has one.
  absl::Status UpdateAliases(io::Disk& disk, const std::string& id,
                             const std::string& aliases) const;

  // The containers that have any file.
  absl::StatusOr<std::set<std::string>> List(io::Disk& disk) const;
  absl::Status Remove(io::Disk& disk, const std::string& id) const;

 private:
  std::string Directory(const std::string& id) const {
    return runtime_dir_ + "/" + id;
  }
  std::string RecordDirectory(const std::string& id) const {
    return records_dir_ + "/" + id;
  }

  io::ContainerNetworks& backend_;
  const NetworkOptions options_;
  const std::string work_dir_;
  const std::string records_dir_;
  const std::string runtime_dir_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NETWORKS_NETWORK_FILES_H_
