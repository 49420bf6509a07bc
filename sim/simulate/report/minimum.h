// How many healthy instances each app must keep.

#ifndef QUORATE_SIM_SIMULATE_REPORT_MINIMUM_H_
#define QUORATE_SIM_SIMULATE_REPORT_MINIMUM_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::whatif {

class Minimum {
 public:
  struct Rule {
    int number = 1;
    bool is_percent = false;
  };

  // "50%,/shop=2,/shop/cache=0": a rule without an id is for all apps, and the
  // rule of the nearest id counts. InvalidArgument.
  static absl::StatusOr<Minimum> Parse(absl::string_view text);

  // For an app that asks for `wanted` instances; at most that many.
  int Of(absl::string_view app, int wanted) const;
  // By the id of an app or a group.
  const std::map<std::string, Rule, std::less<>>& rules() const {
    return rules_;
  }

 private:
  std::map<std::string, Rule, std::less<>> rules_ = {{"/", Rule()}};
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_REPORT_MINIMUM_H_
