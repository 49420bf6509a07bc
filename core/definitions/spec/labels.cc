#include "core/definitions/spec/labels.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/one_off.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/flags/text.h"

namespace quorate::marathon {
namespace {

constexpr int kMaxValue = 100'000'000;
constexpr int kMaxWaitSeconds = 3600;
constexpr size_t kMaxShownBytes = 64;
constexpr size_t kMaxUnknownLabels = 10;

constexpr LabelRule kLabelRules[] = {
    {kModeLabel, {"", "once", "every-agent"}},
    {kIndexedLabel, {"false", "true"}},
    {kTemplatesLabel, {"false", "true"}},
    {kPrimaryCheckLabel, {"false", "true"}},
    {kImageVolumesLabel, {"", "require-mount", "discard"}},
    {kDnsInstancesLabel, {"healthy", "running"}},
    {kEndpointModeLabel, {"vip", "dnsrr"}},
    {kRestartLabel, {"always", "on-failure"}},
    {kRestartOrderLabel, {"stop-first", "start-first"}},
    {kPullLabel, {"missing", "always"}},
    {.name = kMaxFailuresLabel, .min = 1, .max = kMaxValue},
    {kDeployOnFailureLabel, {"", "rollback", "stop"}},
    {.name = kDeployDeadlineLabel, .min = 1, .max = kMaxValue},
    {.name = kMinUptimeLabel, .max = kMaxWaitSeconds},
    {.name = kDrainLabel, .max = kMaxWaitSeconds},
    {.name = kCanaryInstancesLabel, .min = 1, .max = kMaxValue},
    {.name = kCanaryPromoteLabel, .min = 1, .max = kMaxValue},
    {kLostHostLabel, {"", "replace", "wait"}},
    {kSharedWritesLabel, {"false", "true"}},
    {kAwaitStartLabel},
    {kComposeServiceLabel},
    {kComposeOriginLabel},
    {kComposeStepsLabel},
    {kHooksLabel},
    {kScheduleLabel},
    {kTimeZoneLabel},
    {kOneOffLabel, {"false", "true"}},
    {kComposeFileLabel},
    {kExclusivePathsLabel, {"false", "true"}},
    {kImageLabel},
    {"QUORATE_RESTARTED_AT"}};

// /v2 has always refused these unknown names, and must accept all others.
bool IsRefusedName(const std::string& name) {
  for (const char* prefix :
       {"QUORATE_CANAR", "QUORATE_DEPLOY_", "QUORATE_DNS_INST", "QUORATE_DRAIN",
        "QUORATE_MAX_"}) {
    if (absl::StartsWithIgnoreCase(name, prefix)) return true;
  }
  for (const char* known :
       {kModeLabel, kRestartLabel, kIndexedLabel, kTemplatesLabel}) {
    if (absl::EqualsIgnoreCase(name, known)) return true;
  }
  return name == "QUORATE_MODES" || name == "QUORATE_RESTART_POLICY" ||
         name == "QUORATE_INDEX" || name == "QUORATE_TEMPLATE";
}

std::string RemedyForUnknown(const std::string& name) {
  const std::string upper =
      absl::AsciiStrToUpper(name.substr(0, kMaxShownBytes));
  std::vector<std::string> known;
  for (const LabelRule& rule : kLabelRules) known.emplace_back(rule.name);
  std::optional<std::string> meant =
      flags::Nearest(upper, known, /*max_edits=*/3);
  // Otherwise the longest common start decides, from four letters of a word.
  ptrdiff_t longest = meant ? std::ssize(upper) : std::ssize("QUORATE_") + 2;
  for (const std::string& each : known) {
    const ptrdiff_t common =
        std::ranges::mismatch(each, upper).in1 - each.begin();
    if (common > longest) meant = each;
    longest = std::max(longest, common);
  }
  return meant ? "use " + *meant : "rename or remove it";
}

// Empty if the label is accepted.
std::string LabelError(const std::string& name, const std::string& value) {
  const LabelRule* rule = FindLabelRule(name);
  if (rule == nullptr)
    return IsRefusedName(name)
               ? "is not a known label; " + RemedyForUnknown(name)
               : "";
  if (rule->Parse(value)) return "";
  if (rule->max > 0)
    return absl::StrCat("must be a whole number from ", rule->min, " to ",
                        rule->max);
  std::string error;
  for (const absl::string_view choice : rule->choices) {
    if (!choice.empty())
      absl::StrAppend(&error, error.empty() ? "must be '" : " or '", choice,
                      "'");
  }
  return error;
}

}  // namespace

std::optional<int> LabelRule::Parse(absl::string_view text) const {
  const auto choice = std::ranges::find(choices, text);
  if (!text.empty() && choice != choices.end()) return choice - choices.begin();
  int number = 0;
  if (max > 0 && absl::SimpleAtoi(text, &number) && number >= min &&
      number <= max)
    return number;
  return std::nullopt;
}

std::span<const LabelRule> LabelRules() { return kLabelRules; }

const LabelRule* FindLabelRule(absl::string_view name) {
  for (const LabelRule& rule : kLabelRules) {
    if (name == rule.name) return &rule;
  }
  return nullptr;
}

std::vector<std::string> UnknownLabels(const Labels& labels) {
  std::vector<std::string> sentences;
  for (const auto& [name, value] : labels) {
    if (!absl::StartsWithIgnoreCase(name, "QUORATE_") || FindLabelRule(name))
      continue;
    sentences.push_back(absl::StrCat(
        "The label ", absl::CHexEscape(name.substr(0, kMaxShownBytes)),
        " is unknown, and has no effect; ", RemedyForUnknown(name), "."));
    if (sentences.size() == kMaxUnknownLabels) break;
  }
  return sentences;
}

void ValidatePolicyLabels(const Labels& labels, absl::string_view path,
                          Problems& problems) {
  const auto report = [&](absl::string_view name, absl::string_view error) {
    problems.Add(absl::StrCat(path, "/", name), error);
  };
  for (const auto& [name, value] : labels) {
    const std::string error = LabelError(name, value);
    if (!error.empty()) report(name, error);
  }
  if (!labels.contains(kCanaryInstancesLabel)) {
    if (!labels.contains(kCanaryPromoteLabel)) return;
    report(kCanaryPromoteLabel,
           absl::StrCat("needs the label ", kCanaryInstancesLabel));
  } else if (labels.contains(kDeployOnFailureLabel) &&
             labels.at(kDeployOnFailureLabel) == "stop") {
    report(kDeployOnFailureLabel,
           absl::StrCat("must be 'rollback' with the label ",
                        kCanaryInstancesLabel));
  }
}

}  // namespace quorate::marathon
