#include "core/master/offers/constraints.h"

#include <re2/re2.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/budget/pattern_budget.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::AgentInfo;
using mesos::v1::scheduler::AttributeConstraint;
using mesos::v1::scheduler::OfferConstraints;
using Selector = AttributeConstraint::Selector;

absl::Status InvalidConstraints(absl::string_view problem) {
  return absl::InvalidArgumentError(
      absl::StrCat("Offer constraints are not valid: ", problem));
}

struct Selected {
  bool exists = false;
  const std::string* text = nullptr;  // Null unless it is text.
};

Selected Select(const Selector& selector, const AgentInfo& agent) {
  const auto& domain = agent.domain().fault_domain();
  const bool has_domain = agent.domain().has_fault_domain();
  switch (selector.pseudoattribute_type()) {
    case Selector::HOSTNAME:
      return {true, &agent.hostname()};
    case Selector::REGION:
      return has_domain ? Selected{true, &domain.region().name()} : Selected{};
    case Selector::ZONE:
      return has_domain ? Selected{true, &domain.zone().name()} : Selected{};
    case Selector::UNKNOWN:
      break;
  }
  // Of several attributes with one name, the first counts.
  for (const mesos::v1::Attribute& attribute : agent.attributes()) {
    if (attribute.name() != selector.attribute_name()) continue;
    const bool is_text = attribute.type() == mesos::v1::Value::TEXT;
    return {true, is_text ? &attribute.text().value() : nullptr};
  }
  return {};
}

struct Constraint {
  AttributeConstraint proto;
  std::shared_ptr<const RE2> regex;

  bool Holds(const AgentInfo& agent) const {
    const auto& predicate = proto.predicate();
    const Selected selected = Select(proto.selector(), agent);
    if (predicate.has_exists()) return selected.exists;
    if (predicate.has_not_exists()) return !selected.exists;
    const bool negated =
        predicate.has_text_not_equals() || predicate.has_text_not_matches();
    if (!selected.exists) return negated;
    if (selected.text == nullptr) return true;
    if (regex) return RE2::FullMatch(*selected.text, *regex) != negated;
    return negated ? *selected.text != predicate.text_not_equals().value()
                   : *selected.text == predicate.text_equals().value();
  }
};
using Group = std::vector<Constraint>;

class Compiler {
 public:
  absl::StatusOr<AgentPredicate> Compile(
      const OfferConstraints::RoleConstraints& role) {
    if (role.groups().empty())
      return InvalidConstraints("a role has no groups");
    std::vector<Group> groups;
    for (const auto& group : role.groups()) {
      if (group.attribute_constraints().empty()) {
        return InvalidConstraints("a group has no constraints");
      }
      groups.emplace_back();
      for (const AttributeConstraint& proto : group.attribute_constraints()) {
        ASSIGN_OR_RETURN(Constraint constraint, Compile(proto));
        groups.back().push_back(std::move(constraint));
      }
    }
    return AgentPredicate([groups = std::move(groups)](const AgentInfo& agent) {
      return std::any_of(groups.begin(), groups.end(), [&](const Group& group) {
        return std::all_of(group.begin(), group.end(),
                           [&](const auto& one) { return one.Holds(agent); });
      });
    });
  }

 private:
  absl::StatusOr<Constraint> Compile(const AttributeConstraint& proto) {
    if (++constraints_ > kMaxOfferConstraints) {
      return InvalidConstraints(
          absl::StrCat("there are more than ", kMaxOfferConstraints));
    }
    const Selector& selector = proto.selector();
    if (selector.has_attribute_name() ==
        (selector.pseudoattribute_type() != Selector::UNKNOWN)) {
      return InvalidConstraints(
          "a selector needs either 'attribute_name' or 'pseudoattribute_type' "
          "(HOSTNAME, REGION or ZONE)");
    }
    const auto& is = proto.predicate();
    if (is.has_exists() + is.has_not_exists() + is.has_text_equals() +
            is.has_text_not_equals() + is.has_text_matches() +
            is.has_text_not_matches() !=
        1) {
      return InvalidConstraints("a predicate needs exactly one of its fields");
    }
    if (!is.has_text_matches() && !is.has_text_not_matches()) {
      return Constraint{proto, nullptr};
    }
    ASSIGN_OR_RETURN(
        auto regex,
        CompileRegex(is.has_text_matches() ? is.text_matches().regex()
                                           : is.text_not_matches().regex()));
    return Constraint{proto, std::move(regex)};
  }

  absl::StatusOr<std::shared_ptr<const RE2>> CompileRegex(
      const std::string& pattern) {
    constexpr size_t kMaxQuoted = 100;
    std::shared_ptr<const RE2>& regex = regexes_[pattern];
    if (regex != nullptr) return regex;
    if (regexes_.size() > kMaxOfferRegexes) {
      return InvalidConstraints(absl::StrCat("there are more than ",
                                             kMaxOfferRegexes,
                                             " different regular expressions"));
    }
    patterns_.StartDefinition();
    if (const absl::Status admitted = patterns_.Admit(pattern);
        !admitted.ok()) {
      return InvalidConstraints(
          absl::StrCat("'", pattern.substr(0, kMaxQuoted),
                       "' is not a usable RE2 expression: the constraint ",
                       admitted.message().substr(0, 3 * kMaxQuoted)));
    }
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(kMaxOfferRegexBytes);
    regex = std::make_shared<const RE2>(pattern, options);
    if (regex->ok()) return regex;
    return InvalidConstraints(
        absl::StrCat("'", pattern.substr(0, kMaxQuoted),
                     "' is not a usable RE2 expression: ",
                     regex->error().substr(0, kMaxQuoted)));
  }

  size_t constraints_ = 0;
  PatternBudget patterns_;
  std::map<std::string, std::shared_ptr<const RE2>> regexes_;
};

bool HasRole(const mesos::v1::FrameworkInfo& info, const std::string& role) {
  if (info.roles().empty()) return info.role() == role;
  return std::find(info.roles().begin(), info.roles().end(), role) !=
         info.roles().end();
}

}  // namespace

absl::StatusOr<std::map<std::string, AgentPredicate>> CompileConstraints(
    const OfferConstraints& constraints,
    const mesos::v1::FrameworkInfo& framework) {
  if (constraints.ByteSizeLong() > kMaxOfferConstraintBytes) {
    return InvalidConstraints(absl::StrCat(
        "they are larger than ", kMaxOfferConstraintBytes >> 20, " MiB"));
  }
  // In the order of the roles, so that the error is the same in every run.
  std::map<std::string, AgentPredicate> compiled;
  for (const auto& entry : constraints.role_constraints())
    compiled[entry.first];
  Compiler compiler;
  for (auto& [role, predicate] : compiled) {
    if (!HasRole(framework, role)) {
      return InvalidConstraints(absl::StrCat(
          "the framework does not have the role '", role.substr(0, 255), "'"));
    }
    ASSIGN_OR_RETURN(predicate,
                     compiler.Compile(constraints.role_constraints().at(role)));
  }
  return compiled;
}

}  // namespace quorate::master
