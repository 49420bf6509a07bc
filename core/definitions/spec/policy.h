// The policies of a definition (service.h), with their defaults applied.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_POLICY_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_POLICY_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/run_spec.h"
#include "io/clock.h"

namespace quorate::marathon {

inline constexpr char kDeployDeadlineLabel[] =
    "QUORATE_DEPLOY_DEADLINE_SECONDS";
inline constexpr char kDeployOnFailureLabel[] = "QUORATE_DEPLOY_ON_FAILURE";
inline constexpr char kMinUptimeLabel[] = "QUORATE_DEPLOY_MIN_UPTIME_SECONDS";
inline constexpr char kCanaryInstancesLabel[] = "QUORATE_CANARY_INSTANCES";
inline constexpr char kCanaryPromoteLabel[] = "QUORATE_CANARY_PROMOTE_SECONDS";
inline constexpr char kMaxFailuresLabel[] = "QUORATE_MAX_FAILURES";
inline constexpr char kDrainLabel[] = "QUORATE_DRAIN_SECONDS";
inline constexpr char kDnsInstancesLabel[] = "QUORATE_DNS_INSTANCES";
inline constexpr char kImageVolumesLabel[] = "QUORATE_IMAGE_VOLUMES";
inline constexpr char kSingleInstanceLabel[] = "MARATHON_SINGLE_INSTANCE_APP";

struct FailurePolicy {
  enum class OnFailure { kRollback, kStop };
  // A deployment that has not finished this long after its start has failed.
  std::optional<io::Duration> deploy_deadline;
  OnFailure on_failure = OnFailure::kRollback;
  // The definition is suspended after this many consecutive task failures.
  std::optional<int> max_failures;
};

// Reads the labels of a validated definition.
FailurePolicy FailurePolicyOf(const RunSpec& spec);

// How long a new instance must serve before it counts as available, where that
// is required: 5 s without the label, and at most a quarter of a deadline.
io::Duration MinUptimeOf(const RunSpec& spec);

struct CanaryPolicy {
  // An upgrade is held at this many new instances; at most spec.instances. 0
  // means that it is not held.
  int instances = 0;
  // The upgrade continues when the canaries have been available for this long.
  std::optional<io::Duration> promote_after;
};

CanaryPolicy CanaryPolicyOf(const RunSpec& spec);

// How long an instance keeps running after it has been withdrawn from load
// balancers. Without the label it is 3 s for a definition that has HAPROXY_*
// labels or is on a cluster network, and 0 for any other.
io::Duration DrainTimeOf(const RunSpec& spec);

bool IsOnClusterNetwork(const RunSpec& spec);

// True if DNS lists an instance whatever its checks say, so that peers can find
// each other before they are healthy.
bool ListsAllRunning(const RunSpec& spec);

// Reports malformed values and misspelled names among the policy labels.
void ValidatePolicyLabels(const Labels& labels, absl::string_view path,
                          Problems& problems);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_POLICY_H_
