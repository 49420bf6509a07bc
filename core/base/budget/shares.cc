#include "core/base/budget/shares.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace quorate::budget {

size_t Party::Share(size_t size, Usage usage) const {
  const auto left_of = [others = usage.total - usage.own](size_t limit) {
    return limit - std::min(limit, others);
  };
  const size_t guaranteed = std::max<size_t>(size / 4 / teams, 1);
  switch (kind) {
    case Kind::kTeam:
      return std::max(guaranteed, left_of(size / 2));
    case Kind::kReserved:
      return std::max(guaranteed, left_of(size));
    case Kind::kLogin:
      return left_of(size) - left_of(size) / 4;
    case Kind::kEveryone:
      break;
  }
  return left_of(size);
}

absl::Status Party::Check(const Pool& pool, Usage usage, size_t amount) const {
  if (MayTake(pool.size, usage, amount)) return absl::OkStatus();
  const std::string cause =
      kind == Kind::kEveryone
          ? absl::StrCat("there would be ", usage.total + amount,
                         ", and the limit is ")
          : absl::StrCat(name, " would have ", usage.own + amount,
                         ", and its share is now ", Share(pool.size, usage),
                         " of ");
  return absl::ResourceExhaustedError(absl::StrCat(
      "Too many ", pool.units, ": ", cause, pool.size, "; ", pool.remedy));
}

}  // namespace quorate::budget
