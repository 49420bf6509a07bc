// The `label` filter of GET /v2/apps: conditions separated by commas, all of
// which must hold.
//
//   team                  the label exists
//   team==web, team!=web  it exists and has, or does not have, this value
//   team in (web, db)     it exists and has one of these values
//   team notin (web)      it exists and has none of these values
//
// A backslash makes the next character part of a name or a value.

#ifndef QUORATE_CORE_DEFINITIONS_REQUESTS_LABEL_SELECTOR_H_
#define QUORATE_CORE_DEFINITIONS_REQUESTS_LABEL_SELECTOR_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/definitions/spec/parts.h"

namespace quorate::marathon {

class LabelSelector {
 public:
  // An empty text selects everything. InvalidArgument if it is malformed.
  static absl::StatusOr<LabelSelector> Parse(absl::string_view text);

  bool Matches(const Labels& labels) const;

 private:
  struct Condition {
    std::string name;
    std::set<std::string> values;
    bool excludes = true;  // With no values, this tests only for existence.
  };

  static bool ConsumeCondition(absl::string_view& text, Condition& condition);

  std::vector<Condition> conditions_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_REQUESTS_LABEL_SELECTOR_H_
