#include "core/marathon/spec/policy.h"

#include <chrono>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace quorate::marathon {
namespace {

constexpr int kMaxValue = 100'000'000;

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

void ValidatePolicyLabels(const Labels& labels, absl::string_view path,
                          Problems& problems) {
  for (const auto& [name, value] : labels) {
    std::string error;
    if (name == kDeployDeadlineLabel || name == kMaxFailuresLabel) {
      if (ParsePositive(value)) continue;
      error = absl::StrCat("must be a whole number from 1 to ", kMaxValue);
    } else if (name == kDeployOnFailureLabel) {
      if (value == "rollback" || value == "stop") continue;
      error = "must be 'rollback' or 'stop'";
    } else if (absl::StartsWithIgnoreCase(name, "QUORATE_DEPLOY_") ||
               absl::StartsWithIgnoreCase(name, "QUORATE_MAX_")) {
      error =
          absl::StrCat("is not a known label; use ", kDeployDeadlineLabel, ", ",
                       kDeployOnFailureLabel, " or ", kMaxFailuresLabel);
    } else {
      continue;
    }
    problems.Add(absl::StrCat(path, "/", name), error);
  }
}

}  // namespace quorate::marathon
