#include "core/definitions/validation/scope.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace quorate::marathon {

Scope Scope::operator[](absl::string_view key) const {
  return Scope(spec_, rules_, problems_, patterns_,
               absl::StrCat(path_, "/", key));
}

Scope Scope::Item(size_t index) const {
  return Scope(spec_, rules_, problems_, patterns_, ItemPath(path_, index));
}

bool Scope::Check(bool condition, absl::string_view error) const {
  if (!condition) problems_.Add(path_, error);
  return condition;
}

void Scope::InRange(double value, double min, double max) const {
  if (value >= min && value <= max) return;
  problems_.Add(path_, absl::StrFormat("must be from %.15g to %.15g, not %.15g",
                                       min, max, value));
}

void Scope::NotEmpty(absl::string_view text) const {
  Check(!text.empty(), "must not be empty");
}

void Scope::NeedsFeature(const std::string& feature) const {
  Check(rules_.features.contains(feature),
        absl::StrCat("Feature ", feature,
                     " is not enabled. Enable with --enable_features ", feature,
                     " on Marathon, and restart it"));
}

}  // namespace quorate::marathon
