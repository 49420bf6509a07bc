#include "core/marathon/placement/constraints.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <string>

#include "absl/strings/numbers.h"

namespace quorate::marathon {
namespace {

using Op = Constraint::Op;
using Counts = std::map<std::string, int>;

// Numbers are compared to three decimals, like Mesos scalars.
bool IsSameValue(const std::string& a, const std::string& b) {
  double x = 0;
  double y = 0;
  return a == b || (absl::SimpleAtod(a, &x) && absl::SimpleAtod(b, &y) &&
                    std::abs(x - y) < 0.0005);
}

// A group that has instances gets another one only if all `groups` are in use
// and none of them is smaller.
bool KeepsBalance(const Counts& counts, int here, int groups) {
  return here == 0 || (std::ssize(counts) >= groups &&
                       std::ranges::all_of(counts, [&](const auto& group) {
                         return group.second >= here;
                       }));
}

}  // namespace

Constraints::Constraints(const std::vector<Constraint>& constraints) {
  for (const Constraint& constraint : constraints) {
    Compiled compiled{.constraint = constraint};
    const std::string value = constraint.value.value_or("");
    if (constraint.op == Op::kLike || constraint.op == Op::kUnlike) {
      compiled.pattern = std::make_shared<re2::RE2>(value, re2::RE2::Quiet);
    } else if (!absl::SimpleAtoi(value, &compiled.number)) {
      compiled.number = 0;
    }
    compiled_.push_back(std::move(compiled));
  }
}

bool Constraints::Allow(const Agent& agent, const Spread& spread) const {
  return std::ranges::all_of(compiled_, [&](const Compiled& compiled) {
    return compiled.Allows(agent, spread);
  });
}

bool Constraints::Compiled::Allows(const Agent& agent,
                                   const Spread& spread) const {
  const std::string* value = agent.Field(constraint.field);
  if (value == nullptr) return constraint.op == Op::kUnlike;
  const Counts none;
  const auto placed = spread.find(constraint.field);
  const Counts& counts = placed == spread.end() ? none : placed->second;
  const auto group = counts.find(*value);
  const int here = group == counts.end() ? 0 : group->second;
  const std::string wanted = constraint.value.value_or("");
  switch (constraint.op) {
    case Op::kUnique:
      return here == 0;
    case Op::kCluster:
      return wanted.empty() ? counts.empty() || here > 0
                            : IsSameValue(*value, wanted);
    case Op::kGroupBy:
      return KeepsBalance(counts, here, number);
    case Op::kLike:
      return re2::RE2::FullMatch(*value, *pattern);
    case Op::kUnlike:
      return !re2::RE2::FullMatch(*value, *pattern);
    case Op::kMaxPer:
      return here < number;
    case Op::kIs:
      return IsSameValue(*value, wanted);
  }
  return false;
}

}  // namespace quorate::marathon
