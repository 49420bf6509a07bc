// The table of the QUORATE_* labels. The names that are public are in policy.h.
// Code outside encoding.cc needs a name only for a message.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_LABELS_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_LABELS_H_

#include <array>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/policy.h"

namespace quorate::marathon {

inline constexpr char kModeLabel[] = "QUORATE_MODE";
inline constexpr char kRestartLabel[] = "QUORATE_RESTART";
inline constexpr char kRestartOrderLabel[] = "QUORATE_RESTART_ORDER";
inline constexpr char kPullLabel[] = "QUORATE_PULL";
inline constexpr char kLostHostLabel[] = "QUORATE_LOST_HOST";
inline constexpr char kSharedWritesLabel[] = "QUORATE_SHARED_WRITES";
inline constexpr char kAwaitStartLabel[] = "QUORATE_AWAIT_START";
inline constexpr char kIndexedLabel[] = "QUORATE_INDEXED";
inline constexpr char kPrimaryCheckLabel[] = "QUORATE_PRIMARY_CHECK";
inline constexpr char kTemplatesLabel[] = "QUORATE_TEMPLATES";
inline constexpr char kComposeServiceLabel[] = "QUORATE_COMPOSE_SERVICE";
inline constexpr char kComposeFileLabel[] = "QUORATE_COMPOSE_FILE";
inline constexpr char kScheduleLabel[] = "QUORATE_SCHEDULE";
inline constexpr char kTimeZoneLabel[] = "QUORATE_TIME_ZONE";
inline constexpr char kHooksLabel[] = "QUORATE_HOOKS";
inline constexpr char kEndpointModeLabel[] = "QUORATE_ENDPOINT_MODE";
inline constexpr char kExclusivePathsLabel[] = "QUORATE_EXCLUSIVE_PATHS";
inline constexpr char kComposeStepsLabel[] = "QUORATE_COMPOSE_STEPS";
inline constexpr char kComposeOriginLabel[] = "QUORATE_COMPOSE_ORIGIN";

// A label holds a choice, a number, or else any text.
struct LabelRule {
  const char* name;
  // Indexed by the enum or bool that the label encodes. The first is the
  // default, and may have no name.
  std::array<absl::string_view, 3> choices = {};
  int min = 0;
  int max = 0;

  bool is_choice() const { return !choices[1].empty(); }
  // The index of the choice, or the number. No value if `text` is neither.
  std::optional<int> Parse(absl::string_view text) const;
};

std::span<const LabelRule> LabelRules();
// Null for an unknown label.
const LabelRule* FindLabelRule(absl::string_view name);

// A sentence for each QUORATE_* label that is unknown, up to ten.
std::vector<std::string> UnknownLabels(const Labels& labels);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_LABELS_H_
