#include "core/marathon/planning/constraints.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/protocol/wire/host_attribute.h"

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

// True if the groups can still end up even after one more instance has joined a
// group of `here`. An upgrade depends on this when the only free room is in a
// group that is ahead. Without a `number`, only an upgrade knows all groups.
bool FitsEvenShare(const Counts& counts, const Counts& outdated, int here,
                   int number, int instances) {
  if (number == 0 && outdated.empty()) return false;
  int64_t groups = std::ssize(counts);
  for (const auto& [value, count] : outdated) groups += !counts.contains(value);
  groups = std::max<int64_t>(groups, number);
  const int64_t share = instances / groups;
  const int64_t larger = std::ranges::count_if(
      counts, [&](const auto& group) { return group.second > share; });
  return here < share || (here == share && larger < instances % groups);
}

// Instances have several values after a move for maintenance was cut short, or
// when an unreachable one has returned. Only the largest group grows then.
bool IsLargest(const Counts& counts, int here) {
  return std::ranges::all_of(
      counts, [&](const auto& group) { return group.second <= here; });
}

const Counts& CountsOf(const Spread* spread, const std::string& field) {
  static const auto* const kNone = new Counts;
  if (spread == nullptr) return *kNone;
  const auto it = spread->find(field);
  return it == spread->end() ? *kNone : it->second;
}

int CountOf(const Counts& counts, const std::string& value) {
  const auto it = counts.find(value);
  return it == counts.end() ? 0 : it->second;
}

// Whether the constraint means the host by the name that `mesos hosts` shows,
// or by a former address. `pattern` is null unless it is LIKE or UNLIKE.
bool NamesJoinedHost(const Constraint& constraint, const re2::RE2* pattern,
                     const Agent& agent) {
  if (constraint.op == Op::kGroupBy || constraint.op == Op::kMaxPer ||
      !constraint.value)
    return false;
  const std::string* name = agent.Field(wire::kHostAttribute);
  if (name == nullptr) return false;
  const auto matches = [&](const std::string& text) {
    return pattern ? re2::RE2::FullMatch(text, *pattern)
                   : constraint.value == text;
  };
  if ((!pattern || wire::IsPatternForNames(*constraint.value)) &&
      matches(*name))
    return true;
  const std::string* addresses = agent.Field(wire::kAddressesAttribute);
  if (addresses == nullptr) return false;
  const std::vector<std::string> all = absl::StrSplit(*addresses, ',');
  return std::ranges::any_of(all, matches);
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
  return Allow(agent, spread, Target());
}

bool Constraints::Allow(const Agent& agent, const Spread& spread,
                        const Target& target) const {
  return std::ranges::all_of(compiled_, [&](const Compiled& compiled) {
    return compiled.Allows(agent, spread, target);
  });
}

bool Constraints::ExceedsLimitWithOutdated(const Agent& agent,
                                           const Spread& spread,
                                           const Spread& outdated) const {
  return std::ranges::any_of(compiled_, [&](const Compiled& compiled) {
    const auto& [field, op, unused] = compiled.constraint;
    const std::string* value = agent.Field(field);
    if (value == nullptr || (op != Op::kUnique && op != Op::kMaxPer)) {
      return false;
    }
    const int old = CountOf(CountsOf(&outdated, field), *value);
    return old > 0 && old + CountOf(CountsOf(&spread, field), *value) >=
                          (op == Op::kUnique ? 1 : compiled.number);
  });
}

bool Constraints::Compiled::Allows(const Agent& agent, const Spread& spread,
                                   const Target& target) const {
  const std::string* value = agent.Field(constraint.field);
  if (value == nullptr) return constraint.op == Op::kUnlike;
  if (value == &agent.hostname &&
      NamesJoinedHost(constraint, pattern.get(), agent))
    return constraint.op != Op::kUnlike;
  const Counts& counts = CountsOf(&spread, constraint.field);
  const int here = CountOf(counts, *value);
  const std::string wanted = constraint.value.value_or("");
  switch (constraint.op) {
    case Op::kUnique:
      return here == 0;
    case Op::kCluster:
      return wanted.empty() ? IsLargest(counts, here)
                            : IsSameValue(*value, wanted);
    case Op::kGroupBy:
      return KeepsBalance(counts, here, number) ||
             FitsEvenShare(counts, CountsOf(target.outdated, constraint.field),
                           here, number, target.instances);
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
