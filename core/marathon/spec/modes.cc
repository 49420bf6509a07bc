#include "core/marathon/spec/modes.h"

#include "absl/strings/str_split.h"

namespace quorate::marathon {
namespace {

bool HasLabelValue(const RunSpec& spec, const char* name, const char* value) {
  if (spec.labels.empty()) return false;
  const auto label = spec.labels.find(name);
  return label != spec.labels.end() && label->second == value;
}

}  // namespace

bool RunsOnce(const RunSpec& spec) {
  return HasLabelValue(spec, kModeLabel, kOnceMode);
}

bool RunsOnEveryAgent(const RunSpec& spec) {
  return HasLabelValue(spec, kModeLabel, kEveryAgentMode);
}

bool IsReplicated(const RunSpec& spec) {
  return !RunsOnce(spec) && !RunsOnEveryAgent(spec);
}

bool RestartsOnlyOnFailure(const RunSpec& spec) {
  return HasLabelValue(spec, kRestartLabel, "on-failure");
}

std::set<std::string> StartOnlyDependencies(const RunSpec& spec) {
  const auto label = spec.labels.find(kAwaitStartLabel);
  if (label == spec.labels.end()) return {};
  return absl::StrSplit(label->second, absl::ByAnyChar(", "),
                        absl::SkipEmpty());
}

bool IsIndexed(const RunSpec& spec) {
  return HasLabelValue(spec, kIndexedLabel, "true");
}

bool UsesTemplates(const RunSpec& spec) {
  return HasLabelValue(spec, kTemplatesLabel, "true");
}

}  // namespace quorate::marathon
