#include "sim/simulate/report/minimum.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/definitions/spec/id.h"
#include "core/flags/text.h"
#include "core/flags/values.h"

namespace quorate::whatif {

absl::StatusOr<Minimum> Minimum::Parse(absl::string_view text) {
  Minimum minimum;
  for (const std::string& item : flags::SplitList(text)) {
    const size_t equals = item.find('=');
    const bool has_id = equals != std::string::npos;
    absl::string_view number =
        absl::string_view(item).substr(has_id ? equals + 1 : 0);
    Rule rule{.is_percent = absl::ConsumeSuffix(&number, "%")};
    if (!flags::ParseValue(number, &rule.number).ok() || rule.number < 0 ||
        (rule.is_percent && rule.number > 100)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", item, "' is no minimum such as 2, 50% or /shop/db=2"));
    }
    minimum.rules_[marathon::ResolveId(has_id ? item.substr(0, equals) : "")] =
        rule;
  }
  return minimum;
}

int Minimum::Of(absl::string_view app, int wanted) const {
  while (!rules_.contains(app)) app = marathon::ParentId(app);
  const Rule& rule = rules_.find(app)->second;
  return rule.is_percent ? (wanted * rule.number + 99) / 100
                         : std::min(rule.number, wanted);
}

}  // namespace quorate::whatif
