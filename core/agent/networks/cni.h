// Network configurations and results of the Container Network Interface.

#ifndef QUORATE_CORE_AGENT_NETWORKS_CNI_H_
#define QUORATE_CORE_AGENT_NETWORKS_CNI_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/agent/launch_steps/options.h"
#include "core/agent/networks/network.pb.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/disk.h"

namespace quorate::agent {

// The configuration or configuration list whose "name" is `network`, from the
// configuration directory, or else the built-in bridge. Blocks.
absl::StatusOr<std::string> FindCniNetwork(io::Disk& disk,
                                           const NetworkOptions& options,
                                           const std::string& network);

// The plugin calls that attach a container to a network. The portmap plugin is
// appended if there are port mappings and no plugin declares that capability.
absl::StatusOr<NetworkRecord::Attachment> PlanAttachment(
    absl::string_view configuration, const mesos::v1::NetworkInfo& request,
    const std::string& interface);

// `result` may be empty.
std::string WithPreviousResult(const std::string& configuration,
                               const std::string& result);

// The container's addresses in a plugin's result, without prefix lengths.
std::vector<std::string> AddressesOf(absl::string_view result);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NETWORKS_CNI_H_
