// Limits the time that compiling the regular expressions of a request takes.
// The event loop compiles them, and a pattern of a few bytes can take tens of
// milliseconds.
//
// The cost of a pattern is the number of its RE2 instructions, plus 1 for each
// four bytes of its text and 200 for each Unicode class.

#ifndef QUORATE_CORE_BASE_BUDGET_PATTERN_BUDGET_H_
#define QUORATE_CORE_BASE_BUDGET_PATTERN_BUDGET_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace quorate {

class PatternBudget {
 public:
  static constexpr int64_t kPerDefinition = 20'000;
  static constexpr int64_t kPerRequest = 500'000;

  void StartDefinition() { definition_cost_ = 0; }

  // InvalidArgument if `pattern` is malformed or exceeds a budget. Once a
  // budget is exceeded, patterns are refused without being compiled.
  absl::Status Admit(const std::string& pattern);

 private:
  absl::Status Spend(int64_t cost);

  int64_t definition_cost_ = 0;
  int64_t request_cost_ = 0;
};

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_BUDGET_PATTERN_BUDGET_H_
