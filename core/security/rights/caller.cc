#include "core/security/rights/caller.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/writer.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/followers.h"
#include "core/security/rights/confinement.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::rights {
namespace {

constexpr size_t kMaxListedRefusals = 10;

// Those who are in no team count as one more team.
budget::Party NewParty(const Rules& rules, budget::Party::Kind kind,
                       std::string name) {
  return {kind, std::move(name), rules.teams.size() + 1};
}

budget::Party TeamParty(const Rules& rules, const Team& team) {
  return NewParty(rules, budget::Party::Kind::kTeam, "the team " + team.name);
}

std::string RemedyFor(const Team& team, const Demands& demands) {
  if (!team.bounds.Has(Privilege::kContainers))
    return "; change the definition, or ask for that in --rights";
  const bool is_confined = std::ranges::none_of(
      BeyondConfinement(demands).all(),
      [](const auto& demand) { return demand.first == Resource::kUser; });
  return absl::StrCat(
      is_confined
          ? "; change the definition"
          : "; run it unprivileged, in an image and on a network of the team",
      ", or ask an administrator for ",
      problems::Advice(problems::Remedy::kGrantToTeam, team.name));
}

void WriteList(absl::string_view key, const std::set<std::string>& entries,
               json::JsonWriter& out) {
  out.Key(key).StartArray();
  for (const std::string& entry : entries) out.String(entry);
  out.EndArray();
}

}  // namespace

Caller::Caller(std::shared_ptr<const Rules> rules,
               std::optional<std::string> principal)
    : rules_(std::move(rules)), principal_(std::move(principal)) {
  if (rules_ == nullptr) return;
  overall_ = Right::kNone;
  const auto grants = rules_->by_principal.find(principal_.value_or(""));
  if (grants == rules_->by_principal.end()) return;
  overall_ = grants->second.overall;
  for (const auto& [index, right] : grants->second.by_team) {
    memberships_.push_back({&rules_->teams[index], right});
  }
}

const Caller::Membership* Caller::MembershipFor(absl::string_view id) const {
  for (const Membership& membership : memberships_) {
    if (membership.team->Owns(id)) return &membership;
  }
  return nullptr;
}

bool Caller::May(Right right, absl::string_view id) const {
  if (MayAll(right)) return true;
  const Membership* membership = MembershipFor(id);
  return membership != nullptr && membership->right >= right;
}

bool Caller::MayBelow(Right right, absl::string_view group) const {
  const auto is_below = [&](const std::string& owned) {
    return IsAtOrBelow(owned, group);
  };
  return May(right, group) ||
         std::ranges::any_of(memberships_, [&](const Membership& each) {
           return each.right >= right &&
                  (group == "/" ||
                   std::ranges::any_of(each.team->groups, is_below));
         });
}

absl::Status Caller::Check(Right right, absl::string_view id) const {
  if (May(right, id)) return absl::OkStatus();
  absl::Status lacks = Lacks(right, QuotedText(id));
  if (!absl::StartsWith(id, "/") || MembershipFor(id) != nullptr) return lacks;
  for (const auto& [team, held] : memberships_) {
    if (held < right || !team->bounds.Has(Privilege::kContainers)) continue;
    return absl::PermissionDeniedError(absl::StrCat(
        lacks.message(), ". The projects and volumes of the team ", team->name,
        " are in ", absl::StrJoin(team->groups, " and ")));
  }
  return lacks;
}

absl::Status Caller::Check(Need need, absl::string_view id) const {
  const Right right = need.right;
  switch (need.scope) {
    case Need::Scope::kId:
      return Check(right, id);
    case Need::Scope::kBelow:
      return MayBelow(right, id) ? absl::OkStatus() : Check(right, id);
    case Need::Scope::kSome:
      return MayBelow(right, "/") ? absl::OkStatus()
                                  : Lacks(right, "any group or job");
    case Need::Scope::kAll:
      break;
  }
  return MayAll(right) ? absl::OkStatus() : Lacks(right, "the whole cluster");
}

absl::Status Caller::CheckBounds(absl::string_view id,
                                 const Demands& demands) const {
  if (MayAll(Right::kDeploy)) return absl::OkStatus();
  RETURN_IF_ERROR(Check(Right::kDeploy, id));
  const Team& team = *MembershipFor(id)->team;
  std::vector<std::string> refused = team.bounds.Refused(demands);
  if (refused.empty()) return absl::OkStatus();
  refused.resize(std::min(refused.size(), kMaxListedRefusals));
  return NotAuthorized(
      absl::StrCat(QuotedText(id), " needs ", absl::StrJoin(refused, ", "),
                   " of the team ", team.name, RemedyFor(team, demands)));
}

absl::Status Caller::CheckFetchKeys() const {
  if (MayAll(Right::kAdminister)) return absl::OkStatus();
  const auto grants = rules_->by_principal.find(principal_.value_or(""));
  if (grants != rules_->by_principal.end() && grants->second.fetches_keys) {
    return absl::OkStatus();
  }
  return NotAuthorized(
      "the caller lacks the right \"fetch_keys\", which is for load balancers");
}

std::string Caller::RoleOfJob(absl::string_view name,
                              const std::string& usual) const {
  if (rules_ == nullptr) return usual;
  for (const Team& team : rules_->teams) {
    if (!team.Owns(name)) continue;
    const std::set<std::string>& roles = team.bounds.entries(Resource::kRole);
    if (roles.empty() || roles.contains(usual)) break;
    return roles.contains(team.name) ? team.name : *roles.begin();
  }
  return usual;
}

std::string Caller::FollowerOf(absl::string_view id) const {
  if (rules_ != nullptr) {
    for (const Team& team : rules_->teams) {
      if (team.Owns(id)) return wire::kFollowerPrefix + team.name;
    }
  }
  return absl::StrCat(wire::kFollowerPrefix, "*");
}

budget::Party Caller::party() const {
  if (rules_ == nullptr) return {};
  if (overall_ == Right::kMonitor || overall_ == Right::kAdminister) {
    return NewParty(*rules_, budget::Party::Kind::kReserved,
                    "the principal " + QuotedText(principal_.value_or("")));
  }
  if (!memberships_.empty()) return TeamParty(*rules_, *memberships_[0].team);
  return NewParty(*rules_, budget::Party::Kind::kTeam,
                  "everyone without a team");
}

budget::Party Caller::PartyOf(absl::string_view id) const {
  if (rules_ == nullptr) return {};
  for (const Team& team : rules_->teams) {
    if (team.Owns(id)) return TeamParty(*rules_, team);
  }
  return NewParty(*rules_, budget::Party::Kind::kReserved,
                  "the administration");
}

absl::Status Caller::CheckShare(
    const std::vector<std::string>& ids, const budget::Pool& pool, size_t total,
    size_t amount, const std::function<size_t(const Team&)>& held_by) const {
  const budget::Usage all{.own = total, .total = total};
  if (MayAll(Right::kAdminister))
    return budget::Party().Check(pool, all, amount);
  for (const Membership& membership : memberships_) {
    const Team& team = *membership.team;
    const budget::Party party = TeamParty(*rules_, team);
    if (party.MayTake(pool.size, all, amount) ||
        std::ranges::none_of(ids,
                             [&](const auto& id) { return team.Owns(id); })) {
      continue;
    }
    RETURN_IF_ERROR(party.Check(pool, {held_by(team), total}, amount));
  }
  return absl::OkStatus();
}

absl::Status Caller::Lacks(Right right, absl::string_view object) const {
  return NotAuthorized(
      absl::StrCat(principal_ ? QuotedText(*principal_) : "an anonymous caller",
                   " lacks the right \"", NameOf(right), "\" for ", object,
                   "; /quorate/rights shows what --rights grants"));
}

std::string Caller::ToJson() const {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("enforced").Bool(rules_ != nullptr).Key("principal");
  principal_ ? out.String(*principal_) : out.Null();
  out.Key("right").String(NameOf(overall_)).Key("teams").StartArray();
  for (const auto& [team, right] : memberships_) {
    out.StartObject().Key("name").String(team->name);
    out.Key("right").String(NameOf(right));
    WriteList("groups", team->groups, out);
    WriteList("jobs", team->job_prefixes, out);
    for (const Resource each : kResources) {
      WriteList(KeyOf(each), team->bounds.entries(each), out);
    }
    out.EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

absl::Status NotAuthorized(absl::string_view reason) {
  return absl::PermissionDeniedError(absl::StrCat("Not authorized: ", reason));
}

}  // namespace quorate::rights
