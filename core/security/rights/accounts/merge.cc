#include "core/security/rights/accounts/merge.h"

#include <functional>
#include <initializer_list>
#include <optional>
#include <utility>

#include "core/security/auth/strict_json.h"

namespace quorate::rights {
namespace {

using json::Value;

// The stored right of a user in a team, or at the top level if `team` is empty.
std::optional<std::string> StoredRight(const StoredUser& user,
                                       const std::string& team) {
  if (team.empty() && user.has_right()) return user.right();
  if (const auto* membership = FindNamed(user.teams(), team))
    return membership->right();
  if (user.ignores_files()) return "none";
  return std::nullopt;
}

void MergeMembers(const Accounts& accounts, const std::string& team,
                  std::initializer_list<const char*> rights,
                  Value::Object& object) {
  for (const char* right : rights) {
    Value::Array members;
    for (const Value* name : auth::ListOf(object[right])) {
      const StoredUser* user =
          FindNamed(accounts.users(), std::string(name->AsString()));
      if (user == nullptr || !StoredRight(*user, team))
        members.push_back(*name);
    }
    for (const StoredUser& user : accounts.users()) {
      if (StoredRight(user, team) == right) members.emplace_back(user.name());
    }
    object[right] = Value(std::move(members));
  }
}

}  // namespace

Value MergeRights(const Value& file, const Accounts& accounts) {
  Value::Object teams = file["teams"].members();
  for (const StoredTeam& stored : accounts.teams()) {
    if (stored.ignores_files()) teams.erase(stored.name());
    if (stored.removed()) continue;
    // A change to a team of the file ends with that team.
    if (!stored.ignores_files() && !teams.contains(stored.name())) continue;
    Value::Object team = teams[stored.name()].members();
    for (const StoredTeam::Setting& setting : stored.settings())
      team[setting.name()] = json::Parse(setting.json()).value_or(Value());
    teams[stored.name()] = Value(std::move(team));
  }
  for (auto& [name, value] : teams) {
    Value::Object team = value.members();
    MergeMembers(accounts, name, {"read", "deploy", "administer"}, team);
    value = Value(std::move(team));
  }
  Value::Object merged = file.members();
  merged["teams"] = Value(std::move(teams));
  MergeMembers(accounts, "", {"monitor", "fetch_keys", "read", "administer"},
               merged);
  return Value(std::move(merged));
}

Accounts AccountsForAgents(const Accounts& accounts) {
  Accounts reduced = accounts;
  reduced.clear_teams();
  for (StoredUser& user : *reduced.mutable_users()) {
    user.clear_teams();
    if (user.has_password() && !user.password().generated())
      user.mutable_password()->clear_hashes();
  }
  return reduced;
}

}  // namespace quorate::rights
