// Pure functions between a container's resources, its limits and its usage.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_LIMITS_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_LIMITS_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "core/agent/containerizer/isolation_options.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/agent/containerizer/termination.h"
#include "core/protocol/api/statistics.pb.h"

namespace quorate::agent {

// Whether the container has a parent.
bool IsChild(const ContainerConfig& config);

// The sum of the container's scalar resources with that name.
double Requested(const ContainerConfig& config, absl::string_view name);

// Whether the container's cpus and its mem are enforced.
bool EnforcesCpu(const ContainerConfig& config,
                 const IsolationOptions& options);
bool EnforcesMemory(const ContainerConfig& config,
                    const IsolationOptions& options);

// The explicit limit, or else the request. Absent if the limit is infinite.
std::optional<double> HardLimit(const ContainerConfig& config,
                                const std::string& name);

// A nested container has limits of its own only with share_cgroups=false.
io::ContainerLimits LimitsOf(const ContainerConfig& config,
                             const IsolationOptions& options);

// Absent if the container has no disk resource.
std::optional<uint64_t> DiskQuota(const ContainerConfig& config);

// `peak_bytes` is 0 if unknown.
Termination OutOfMemory(const Launch& launch, uint64_t peak_bytes);
Termination OverDiskQuota(const ContainerConfig& config, uint64_t used_bytes);

// A persistent volume has its own quota, and does not count toward the
// sandbox's.
uint64_t VolumeQuota(const mesos::v1::Resource& volume);
Termination OverVolumeQuota(const mesos::v1::Resource& volume,
                            uint64_t used_bytes);

mesos::v1::ResourceStatistics ToStatistics(const ContainerConfig& config,
                                           const io::ContainerUsage& usage,
                                           std::optional<uint64_t> disk_bytes,
                                           io::WallTime now);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_LIMITS_H_
