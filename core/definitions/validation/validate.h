// Checks the values of a normalized definition. The rules are Marathon's, plus
// upper limits that keep later arithmetic in range.

#ifndef QUORATE_CORE_DEFINITIONS_VALIDATION_VALIDATE_H_
#define QUORATE_CORE_DEFINITIONS_VALIDATION_VALIDATE_H_

#include "absl/strings/string_view.h"
#include "core/base/budget/pattern_budget.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/rules.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

inline constexpr int kMaxInstances = 1'000'000;

// Adds the problems of `spec`, whose position in the request is `path`.
void Validate(const RunSpec& spec, const SpecRules& rules,
              absl::string_view path, Problems& problems);
// Validates one of several definitions that share the budget of a request.
void Validate(const RunSpec& spec, const SpecRules& rules,
              absl::string_view path, Problems& problems,
              PatternBudget& patterns);

// Checks only the instance count. A stored definition stays scalable even if
// the flags no longer allow its other fields.
void ValidateInstances(const RunSpec& spec, absl::string_view path,
                       Problems& problems);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_VALIDATION_VALIDATE_H_
