#include "core/chronos/job/constraints.h"

#include <re2/re2.h>

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/chronos/job/job.pb.h"
#include "core/protocol/schedules/calendar.h"
#include "core/protocol/wire/host_attribute.h"

namespace quorate::chronos {

absl::StatusOr<Constraints> Constraints::Compile(const JobDefinition& job) {
  if (job.constraints_size() > kMaxConstraints) {
    return absl::InvalidArgumentError(
        absl::StrCat("more than ", kMaxConstraints, " constraints"));
  }
  Constraints compiled;
  for (const Constraint& constraint : job.constraints()) {
    Rule& rule = compiled.rules_.emplace_back(
        Rule{.attribute = constraint.attribute(),
             .value = constraint.value(),
             .negated = constraint.op() == Constraint::UNLIKE});
    if (constraint.op() == Constraint::EQUALS) continue;
    rule.pattern = std::make_shared<re2::RE2>(rule.value, re2::RE2::Quiet);
    if (!rule.pattern->ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(rule.value),
          " is not an RE2 regular expression: ", rule.pattern->error()));
    }
  }
  return compiled;
}

bool Constraints::Rule::Matches(const AgentAttribute& candidate) const {
  if (attribute == "hostname" &&
      (candidate.name == wire::kAddressesAttribute ||
       (candidate.name == wire::kHostAttribute &&
        (!pattern || wire::IsPatternForNames(value))))) {
    for (const absl::string_view each : absl::StrSplit(candidate.value, ',')) {
      if (Matches({attribute, std::string(each)})) return true;
    }
  }
  if (candidate.name != attribute) return false;
  if (pattern) return re2::RE2::FullMatch(candidate.value, *pattern);
  // An agent reports "level:2" as a scalar, which clients also write as "2.0".
  double wanted = 0;
  double actual = 0;
  return candidate.value == value ||
         (absl::SimpleAtod(value, &wanted) &&
          absl::SimpleAtod(candidate.value, &actual) && wanted == actual);
}

size_t Constraints::CompiledBytes() const {
  size_t bytes = 0;
  for (const Rule& rule : rules_) {
    if (rule.pattern) bytes += 1024 + size_t{16} * rule.pattern->ProgramSize();
  }
  return bytes;
}

bool Constraints::Allow(const std::vector<AgentAttribute>& attributes) const {
  return std::all_of(rules_.begin(), rules_.end(), [&](const Rule& rule) {
    return rule.negated != std::any_of(attributes.begin(), attributes.end(),
                                       [&](const AgentAttribute& attribute) {
                                         return rule.Matches(attribute);
                                       });
  });
}

}  // namespace quorate::chronos
