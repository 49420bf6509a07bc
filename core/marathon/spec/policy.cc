#include "core/marathon/spec/policy.h"

#include <chrono>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace quorate::marathon {
namespace {

constexpr int kMaxValue = 100'000'000;
constexpr int kMaxDrainSeconds = 3600;
constexpr io::Duration kDrainTimeBehindHaproxy = std::chrono::seconds(3);

std::optional<int> ParseDrainSeconds(absl::string_view text) {
  int value = 0;
  if (!absl::SimpleAtoi(text, &value) || value < 0 ||
      value > kMaxDrainSeconds) {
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

io::Duration DrainTimeOf(const RunSpec& spec) {
  if (const std::optional<int> seconds =
          ParseDrainSeconds(LabelValue(spec.labels, kDrainLabel))) {
    return std::chrono::seconds(*seconds);
  }
  const auto label = spec.labels.lower_bound("HAPROXY_");
  return label != spec.labels.end() && label->first.starts_with("HAPROXY_")
             ? kDrainTimeBehindHaproxy
             : io::Duration::zero();
}

void ValidatePolicyLabels(const Labels& labels, absl::string_view path,
                          Problems& problems) {
  for (const auto& [name, value] : labels) {
    std::string error;
    if (name == kDeployDeadlineLabel || name == kMaxFailuresLabel) {
      if (ParsePositive(value)) continue;
      error = absl::StrCat("must be a whole number from 1 to ", kMaxValue);
    } else if (name == kDrainLabel) {
      if (ParseDrainSeconds(value)) continue;
      error =
          absl::StrCat("must be a whole number from 0 to ", kMaxDrainSeconds);
    } else if (name == kDeployOnFailureLabel) {
      if (value == "rollback" || value == "stop") continue;
      error = "must be 'rollback' or 'stop'";
    } else if (absl::StartsWithIgnoreCase(name, "QUORATE_DEPLOY_") ||
               absl::StartsWithIgnoreCase(name, "QUORATE_DRAIN") ||
               absl::StartsWithIgnoreCase(name, "QUORATE_MAX_")) {
      error = absl::StrCat("is not a known label; use ", kDeployDeadlineLabel,
                           ", ", kDeployOnFailureLabel, ", ", kDrainLabel,
                           " or ", kMaxFailuresLabel);
    } else {
      continue;
    }
    problems.Add(absl::StrCat(path, "/", name), error);
  }
}

}  // namespace quorate::marathon
