// Former names of scenarios. They stay valid in --scenario and in seeds files;
// all output uses the current names.

#ifndef QUORATE_SCENARIOS_RUNNER_FORMER_NAMES_H_
#define QUORATE_SCENARIOS_RUNNER_FORMER_NAMES_H_

#include <span>

#include "absl/strings/string_view.h"

namespace quorate::scenarios {

struct FormerName {
  absl::string_view former;
  absl::string_view current;
};

// Includes the names of scenarios that are not linked into this program.
std::span<const FormerName> FormerNames();

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_FORMER_NAMES_H_
