// Translates the API's rlimits and capabilities to Linux's numbers.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_PRIVILEGES_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_PRIVILEGES_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/isolation_options.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/isolation.h"

namespace quorate::agent {

// A limit without values is unlimited. InvalidArgument for an unknown or
// repeated type, a single value, or a soft value above the hard one.
absl::StatusOr<std::vector<io::Rlimit>> RlimitsOf(
    const mesos::v1::RLimitInfo& info);

// A bit mask, as in io::Capabilities. InvalidArgument for UNKNOWN.
absl::StatusOr<uint64_t> CapabilityMask(const mesos::v1::CapabilityInfo& info);

bool NamesCapabilities(const mesos::v1::LinuxInfo& info);

// Combines the task's sets with the operator's. Absent if neither names any.
// An error names the capabilities that exceed a bounding set.
absl::StatusOr<std::optional<io::Capabilities>> CapabilitiesOf(
    const mesos::v1::LinuxInfo& info, const IsolationOptions& options);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_PRIVILEGES_H_
