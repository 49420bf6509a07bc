#include "core/master/accounts/account_edit.h"

#include <algorithm>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "core/security/auth/strict_json.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/accounts/merge.h"
#include "core/security/rights/default_team.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using json::Value;
using rights::FindNamed;
using rights::FindOrAddNamed;
using rights::QuotedText;

absl::Status CheckExistence(absl::string_view noun, const std::string& name,
                            bool exists, bool creates) {
  if (exists != creates) return absl::OkStatus();
  if (exists) {
    return client::Because(
        client::kExistsCode,
        absl::FailedPreconditionError(
            absl::StrCat("The ", noun, " ", QuotedText(name),
                         " exists; change it with `mesos ", noun, " set`")));
  }
  return absl::NotFoundError(absl::StrCat("There is no ", noun, " ",
                                          QuotedText(name), "; `mesos ", noun,
                                          " list` shows the names"));
}

absl::Status CheckNewName(const std::string& name, absl::string_view marks) {
  if (!name.empty() && name.size() <= AccountEdit::kMaxNameBytes &&
      absl::ascii_isalnum(name.front()) && absl::ascii_isalnum(name.back()) &&
      std::ranges::all_of(name, [&](char c) {
        return absl::ascii_islower(c) || absl::ascii_isdigit(c) ||
               absl::StrContains(marks, c);
      })) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("The name must have 1 to ", AccountEdit::kMaxNameBytes,
                   " lower-case letters and digits, with any of '", marks,
                   "' between them"));
}

absl::Status CheckRight(const Value& right, absl::string_view where,
                        std::initializer_list<absl::string_view> names) {
  if (std::ranges::count(names, right.AsString()) > 0) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "A right ", where, " is one of ", absl::StrJoin(names, ", ")));
}

absl::Status NothingStored(const std::string& name) {
  return absl::NotFoundError(absl::StrCat(
      "Nothing is stored about ", QuotedText(name), ", so the files decide"));
}

absl::StatusOr<Value> EditedList(const Value& list, const Value& entries,
                                 bool adds) {
  Value::Array result;
  for (const Value* each : auth::ListOf(list)) result.push_back(*each);
  for (const Value* entry : auth::ListOf(entries)) {
    const size_t erased = std::erase_if(result, [&](const Value& each) {
      return each.AsString() == entry->AsString();
    });
    if (adds) result.push_back(*entry);
    if (adds || erased > 0) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("The list has no entry ", QuotedText(entry->AsString()),
                     "; see `mesos team list`"));
  }
  return Value(std::move(result));
}

}  // namespace

bool AccountEdit::HasUser(const std::string& name) const {
  const rights::StoredUser* user = FindNamed(accounts_.users(), name);
  if (user != nullptr && user->removed()) return false;
  return (user != nullptr && user->has_password()) || logins_.Has(name);
}

Value AccountEdit::Team(const std::string& name) const {
  rights::Accounts only;
  if (const auto* team = FindNamed(accounts_.teams(), name))
    *only.add_teams() = *team;
  return rights::MergeRights(rights_, only)["teams"][name];
}

absl::Status AccountEdit::SetUser(const std::string& name, bool creates,
                                  const Value& body,
                                  const std::optional<Password>& password) {
  RETURN_IF_ERROR(CheckExistence("user", name, HasUser(name), creates));
  rights::StoredUser& user = FindOrAddNamed(*accounts_.mutable_users(), name);
  if (creates) {
    RETURN_IF_ERROR(CheckNewName(name, "._@-"));
    if (!password) {
      return absl::InvalidArgumentError(
          "A new user needs `password` or `generate_password`");
    }
    const bool was_removed = user.removed();
    user.Clear();
    user.set_name(name);
    user.set_ignores_files(was_removed);
    changes_.emplace_back("added");
  } else if (password) {
    changes_.emplace_back("new password");
  }
  if (password) *user.mutable_password() = *password;
  RETURN_IF_ERROR(SetRights(user, body));
  if (name == rights::kFirstAdministrator && user.right() != "administer" &&
      (user.has_right() || creates)) {
    return absl::FailedPreconditionError(
        "The ACLs allow 'admin' everything, so its right must be administer; "
        "remove it, and use another name");
  }
  return absl::OkStatus();
}

absl::Status AccountEdit::SetRights(rights::StoredUser& user,
                                    const Value& body) {
  if (const Value& right = body["right"]; !right.is_null()) {
    RETURN_IF_ERROR(CheckRight(right, "over the cluster",
                               {"none", "monitor", "read", "administer"}));
    user.set_right(std::string(right.AsString()));
    changes_.push_back(user.right() + " over the cluster");
  }
  const Value& teams = body["teams"];
  if (!teams.is_null() && !teams.is_object())
    return absl::InvalidArgumentError("`teams` must map teams to rights");
  for (const auto& [team, right] : teams.members()) {
    RETURN_IF_ERROR(CheckExistence("team", team, !Team(team).is_null(), false));
    RETURN_IF_ERROR(CheckRight(right, "in a team",
                               {"none", "read", "deploy", "administer"}));
    FindOrAddNamed(*user.mutable_teams(), team)
        .set_right(std::string(right.AsString()));
    changes_.push_back(absl::StrCat(right.AsString(), " in the team ", team));
  }
  return absl::OkStatus();
}

// The removal is stored even if this master's file lacks the name, since that
// of another server may have it.
absl::Status AccountEdit::RemoveUser(const std::string& name, bool reverts) {
  if (reverts && FindNamed(accounts_.users(), name) == nullptr)
    return NothingStored(name);
  if (!reverts)
    RETURN_IF_ERROR(CheckExistence("user", name, HasUser(name), false));
  rights::EraseNamed(*accounts_.mutable_users(), name);
  if (!reverts) {
    rights::StoredUser& user = FindOrAddNamed(*accounts_.mutable_users(), name);
    user.set_removed(true);
    user.set_ignores_files(true);
  }
  changes_.emplace_back(HasUser(name) ? "reverted to the files" : "removed");
  return absl::OkStatus();
}

absl::Status AccountEdit::SetTeam(const std::string& name, bool creates,
                                  const Value& body) {
  RETURN_IF_ERROR(CheckExistence("team", name, !Team(name).is_null(), creates));
  if (creates) rights::EraseNamed(*accounts_.mutable_teams(), name);
  rights::StoredTeam& team = FindOrAddNamed(*accounts_.mutable_teams(), name);
  const auto set = [&team](absl::string_view key, const Value& value) {
    FindOrAddNamed(*team.mutable_settings(), std::string(key))
        .set_json(json::ToText(value));
  };
  if (creates) {
    RETURN_IF_ERROR(CheckNewName(name, "-"));
    team.set_ignores_files(true);
    EraseMemberships(name);
    const Value defaults = json::Parse(rights::DefaultTeamJson(name)).value();
    for (const auto& [key, value] : defaults.members()) set(key, value);
    changes_.emplace_back("added");
  }
  for (const auto& [word, given] : body.members()) {
    absl::string_view key = word;
    const bool adds = absl::ConsumeSuffix(&key, "+");
    absl::StatusOr<Value> value = given;
    if (adds || absl::ConsumeSuffix(&key, "-"))
      value = EditedList(Team(name)[key], given, adds);
    if (key == "read" || key == "deploy" || key == "administer") {
      return absl::InvalidArgumentError(absl::StrCat(
          "Set members with ",
          problems::Advice(problems::Remedy::kSetMember, name, key)));
    }
    RETURN_IF_ERROR(value.status());
    set(key, *value);
    changes_.push_back(absl::StrCat(key, " = ", json::ToText(*value)));
  }
  return absl::OkStatus();
}

absl::Status AccountEdit::RemoveTeam(const std::string& name, bool reverts) {
  if (reverts && FindNamed(accounts_.teams(), name) == nullptr)
    return NothingStored(name);
  if (!reverts)
    RETURN_IF_ERROR(CheckExistence("team", name, !Team(name).is_null(), false));
  rights::EraseNamed(*accounts_.mutable_teams(), name);
  if (!reverts) {
    rights::StoredTeam& team = FindOrAddNamed(*accounts_.mutable_teams(), name);
    team.set_removed(true);
    team.set_ignores_files(true);
  }
  const bool is_gone = Team(name).is_null();
  if (is_gone) EraseMemberships(name);
  changes_.emplace_back(is_gone ? "removed" : "reverted to the files");
  return absl::OkStatus();
}

void AccountEdit::EraseMemberships(const std::string& team) {
  for (rights::StoredUser& user : *accounts_.mutable_users())
    rights::EraseNamed(*user.mutable_teams(), team);
}

absl::Status AccountEdit::Finish() {
  if (changes_.empty())
    return absl::InvalidArgumentError("The request names nothing to change");
  if (accounts_.users_size() > kMaxUsers ||
      accounts_.teams_size() > kMaxTeams ||
      accounts_.ByteSizeLong() > kMaxBytes) {
    return absl::FailedPreconditionError(absl::StrCat(
        "A cluster stores ", kMaxUsers, " users and ", kMaxTeams,
        " teams with ", kMaxBytes >> 10,
        " KiB in all, including the removed ones; forget some with `mesos "
        "user revert` or `mesos team revert`"));
  }
  const Value merged = rights::MergeRights(rights_, accounts_);
  if (std::ranges::none_of(merged["administer"].items(), [&](const Value& who) {
        return HasUser(std::string(who.AsString()));
      })) {
    return absl::FailedPreconditionError(
        "The last administrator must stay; first add another with `mesos user "
        "add NAME --right=administer`");
  }
  accounts_.set_revision(accounts_.revision() + 1);
  return rights::Rules::From(merged).status();
}

std::string AccountEdit::Summary() const {
  return absl::StrJoin(changes_, "; ");
}

}  // namespace quorate::master
