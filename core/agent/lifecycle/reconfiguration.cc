#include "core/agent/lifecycle/reconfiguration.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/resources/attributes.h"
#include "core/resources/domain.h"
#include "core/resources/resources.h"

namespace quorate::agent {
namespace {

using mesos::v1::AgentInfo;
using mesos::v1::Attribute;
using mesos::v1::Value;

std::string ResourcesText(const AgentInfo& info) {
  const auto resources = Resources::FromProto(info.resources());
  return resources.ok() ? resources->ToText() : "?";
}

bool AllowsResources(const AgentInfo& before, const AgentInfo& now,
                     Reconfiguration policy) {
  if (ResourcesText(before) == ResourcesText(now)) return true;
  const auto had = Resources::FromProto(before.resources());
  const auto has = Resources::FromProto(now.resources());
  return policy == Reconfiguration::kAdditive && had.ok() && has.ok() &&
         has->Contains(*had);
}

std::multiset<std::string> Unordered(const Attributes& attributes) {
  std::multiset<std::string> all;
  for (const Attribute& attribute : attributes) {
    all.insert(attribute.SerializeAsString());
  }
  return all;
}

Amount RangesOf(const Attribute& attribute) {
  Amount amount;
  for (const Value::Range& range : attribute.ranges().range()) {
    amount.ranges.emplace_back(range.begin(), range.end());
  }
  return amount;
}

bool Preserves(const Attribute& now, const Attribute& before) {
  if (now.name() != before.name() || now.type() != before.type()) return false;
  return now.type() == Value::RANGES
             ? RangesOf(now).Contains(RangesOf(before))
             : now.SerializeAsString() == before.SerializeAsString();
}

bool AllowsAttributes(const Attributes& before, const Attributes& now,
                      Reconfiguration policy) {
  if (policy == Reconfiguration::kEqual) {
    return Unordered(before) == Unordered(now);
  }
  return std::all_of(before.begin(), before.end(), [&](const Attribute& old) {
    return std::any_of(now.begin(), now.end(), [&](const Attribute& current) {
      return Preserves(current, old);
    });
  });
}

}  // namespace

absl::Status CheckReconfiguration(const AgentInfo& before, const AgentInfo& now,
                                  Reconfiguration policy) {
  std::vector<std::string> differences;
  const auto report = [&](absl::string_view flag, const auto& was,
                          const auto& is) {
    differences.push_back(
        absl::StrCat("--", flag, " was '", was, "', now it is '", is, "'"));
  };
  if (before.hostname() != now.hostname()) {
    report("hostname", before.hostname(), now.hostname());
  }
  if (before.port() != now.port()) report("port", before.port(), now.port());
  if (!AllowsResources(before, now, policy)) {
    report("resources", ResourcesText(before), ResourcesText(now));
  }
  if (!AllowsAttributes(before.attributes(), now.attributes(), policy)) {
    report("attributes", AttributesToText(before.attributes()),
           AttributesToText(now.attributes()));
  }
  // An agent without a domain counts as local, and may gain one.
  const bool gains_domain =
      policy == Reconfiguration::kAdditive && !before.has_domain();
  if (!gains_domain &&
      before.domain().SerializeAsString() != now.domain().SerializeAsString()) {
    report("domain", DomainToText(before.domain()), DomainToText(now.domain()));
  }
  if (differences.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "Incompatible agent info detected: ", absl::StrJoin(differences, "; ")));
}

}  // namespace quorate::agent
