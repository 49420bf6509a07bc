// A position in the definition that is being validated.
//
//   scope["upgradeStrategy"]["maximumOverCapacity"].InRange(value, 0, 1);

#ifndef QUORATE_CORE_DEFINITIONS_VALIDATION_SCOPE_H_
#define QUORATE_CORE_DEFINITIONS_VALIDATION_SCOPE_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/budget/pattern_budget.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/rules.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

class Scope {
 public:
  // The references must outlive the scope and those derived from it.
  Scope(const RunSpec& spec, const SpecRules& rules, Problems& problems,
        PatternBudget& patterns, std::string path)
      : spec_(spec),
        rules_(rules),
        problems_(problems),
        patterns_(patterns),
        path_(std::move(path)) {}

  const RunSpec& spec() const { return spec_; }
  const std::string& path() const { return path_; }
  Problems& problems() const { return problems_; }
  PatternBudget& patterns() const { return patterns_; }

  Scope operator[](absl::string_view key) const;
  Scope Item(size_t index) const;

  // Reports `error` unless `condition` holds. Returns `condition`.
  bool Check(bool condition, absl::string_view error) const;
  void InRange(double value, double min, double max) const;
  void NotEmpty(absl::string_view text) const;
  void NeedsFeature(const std::string& feature) const;

  // Calls `validate(item, scope of the item)`. Reports a list that is longer
  // than kMaxItems instead.
  static constexpr size_t kMaxItems = 4096;
  template <typename T, typename Validate>
  void Each(const std::vector<T>& items, Validate validate) const {
    if (!Check(items.size() <= kMaxItems, "must have at most 4096 items")) {
      return;
    }
    for (size_t i = 0; i < items.size(); ++i) validate(items[i], Item(i));
  }

 private:
  const RunSpec& spec_;
  const SpecRules& rules_;
  Problems& problems_;
  PatternBudget& patterns_;
  std::string path_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_VALIDATION_SCOPE_H_
