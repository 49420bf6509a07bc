#include "core/marathon/spec/modes.h"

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

bool IsIndexed(const RunSpec& spec) {
  return HasLabelValue(spec, kIndexedLabel, "true");
}

bool UsesTemplates(const RunSpec& spec) {
  return HasLabelValue(spec, kTemplatesLabel, "true");
}

}  // namespace quorate::marathon
