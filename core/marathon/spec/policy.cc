#include "core/marathon/spec/policy.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/overlay/names.h"

namespace quorate::marathon {
namespace {

constexpr int kMaxValue = 100'000'000;
constexpr int kMaxWaitSeconds = 3600;
constexpr io::Duration kDefaultMinUptime = std::chrono::seconds(5);
constexpr io::Duration kDrainTimeWhenBalanced = std::chrono::seconds(3);

std::optional<int> ParseWaitSeconds(absl::string_view text) {
  int value = 0;
  if (!absl::SimpleAtoi(text, &value) || value < 0 || value > kMaxWaitSeconds) {
    return std::nullopt;
  }
  return value;
}

std::optional<int> ParsePositive(absl::string_view text) {
  int value = 0;
  if (!absl::SimpleAtoi(text, &value) || value < 1 || value > kMaxValue) {
    return std::nullopt;
  }
  return value;
}

absl::string_view LabelValue(const Labels& labels, const char* name) {
  const auto it = labels.find(name);
  return it == labels.end() ? absl::string_view() : it->second;
}

// Empty if the label is valid, or is no policy label.
std::string PolicyLabelError(const std::string& name,
                             const std::string& value) {
  if (name == kDeployDeadlineLabel || name == kMaxFailuresLabel ||
      name == kCanaryInstancesLabel || name == kCanaryPromoteLabel) {
    if (ParsePositive(value)) return "";
    return absl::StrCat("must be a whole number from 1 to ", kMaxValue);
  }
  if (name == kDrainLabel || name == kMinUptimeLabel) {
    if (ParseWaitSeconds(value)) return "";
    return absl::StrCat("must be a whole number from 0 to ", kMaxWaitSeconds);
  }
  if (name == kDeployOnFailureLabel) {
    if (value == "rollback" || value == "stop") return "";
    return "must be 'rollback' or 'stop'";
  }
  if (name == kImageVolumesLabel) {
    if (value == "require-mount" || value == "discard") return "";
    return "must be 'require-mount' or 'discard'";
  }
  if (name == kDnsInstancesLabel) {
    if (value == "healthy" || value == "running") return "";
    return "must be 'healthy' or 'running'";
  }
  if (absl::StartsWithIgnoreCase(name, "QUORATE_DNS_INST")) {
    return absl::StrCat("is not a known label; use ", kDnsInstancesLabel);
  }
  if (absl::StartsWithIgnoreCase(name, "QUORATE_CANAR")) {
    return absl::StrCat("is not a known label; use ", kCanaryInstancesLabel,
                        " or ", kCanaryPromoteLabel);
  }
  if (absl::StartsWithIgnoreCase(name, "QUORATE_DEPLOY_") ||
      absl::StartsWithIgnoreCase(name, "QUORATE_DRAIN") ||
      absl::StartsWithIgnoreCase(name, "QUORATE_MAX_")) {
    return absl::StrCat("is not a known label; use ", kDeployDeadlineLabel,
                        ", ", kDeployOnFailureLabel, ", ", kMinUptimeLabel,
                        ", ", kDrainLabel, " or ", kMaxFailuresLabel);
  }
  return "";
}

}  // namespace

FailurePolicy FailurePolicyOf(const RunSpec& spec) {
  FailurePolicy policy;
  if (const std::optional<int> seconds =
          ParsePositive(LabelValue(spec.labels, kDeployDeadlineLabel))) {
    policy.deploy_deadline = std::chrono::seconds(*seconds);
  }
  if (LabelValue(spec.labels, kDeployOnFailureLabel) == "stop") {
    policy.on_failure = FailurePolicy::OnFailure::kStop;
  }
  policy.max_failures =
      ParsePositive(LabelValue(spec.labels, kMaxFailuresLabel));
  return policy;
}

io::Duration MinUptimeOf(const RunSpec& spec) {
  if (const std::optional<int> seconds =
          ParseWaitSeconds(LabelValue(spec.labels, kMinUptimeLabel))) {
    return std::chrono::seconds(*seconds);
  }
  const auto deadline = FailurePolicyOf(spec).deploy_deadline;
  return deadline ? std::min(kDefaultMinUptime, *deadline / 4)
                  : kDefaultMinUptime;
}

CanaryPolicy CanaryPolicyOf(const RunSpec& spec) {
  CanaryPolicy policy;
  policy.instances =
      std::min(spec.instances,
               ParsePositive(LabelValue(spec.labels, kCanaryInstancesLabel))
                   .value_or(0));
  if (const std::optional<int> seconds =
          ParsePositive(LabelValue(spec.labels, kCanaryPromoteLabel))) {
    policy.promote_after = std::chrono::seconds(*seconds);
  }
  return policy;
}

io::Duration DrainTimeOf(const RunSpec& spec) {
  if (const std::optional<int> seconds =
          ParseWaitSeconds(LabelValue(spec.labels, kDrainLabel))) {
    return std::chrono::seconds(*seconds);
  }
  if (IsOnClusterNetwork(spec)) return kDrainTimeWhenBalanced;
  const auto label = spec.labels.lower_bound("HAPROXY_");
  return label != spec.labels.end() && label->first.starts_with("HAPROXY_")
             ? kDrainTimeWhenBalanced
             : io::Duration::zero();
}

bool IsOnClusterNetwork(const RunSpec& spec) {
  return !spec.networks.empty() &&
         overlay::IsClusterNetwork(spec.networks.front().name);
}

bool ListsAllRunning(const RunSpec& spec) {
  return LabelValue(spec.labels, kDnsInstancesLabel) == "running";
}

void ValidatePolicyLabels(const Labels& labels, absl::string_view path,
                          Problems& problems) {
  const auto report = [&](absl::string_view name, absl::string_view error) {
    problems.Add(absl::StrCat(path, "/", name), error);
  };
  for (const auto& [name, value] : labels) {
    const std::string error = PolicyLabelError(name, value);
    if (!error.empty()) report(name, error);
  }
  if (!labels.contains(kCanaryInstancesLabel)) {
    if (!labels.contains(kCanaryPromoteLabel)) return;
    report(kCanaryPromoteLabel,
           absl::StrCat("needs the label ", kCanaryInstancesLabel));
  } else if (LabelValue(labels, kDeployOnFailureLabel) == "stop") {
    report(kDeployOnFailureLabel,
           absl::StrCat("must be 'rollback' with the label ",
                        kCanaryInstancesLabel));
  }
}

}  // namespace quorate::marathon
