#include "core/security/rights/accounts/merge.h"

#include <functional>
#include <initializer_list>
#include <map>
#include <utility>

#include "core/security/auth/strict_json.h"

namespace quorate::rights {
namespace {

using json::Value;

// The users that have a stored right, by team and right. The top level has the
// team "".
using Members = std::map<std::pair<std::string, std::string>, Value::Array>;

Members StoredMembers(const Accounts& accounts) {
  Members members;
  for (const StoredUser& user : accounts.users()) {
    if (user.has_right()) members[{"", user.right()}].emplace_back(user.name());
    for (const StoredUser::Membership& team : user.teams())
      members[{team.name(), team.right()}].emplace_back(user.name());
  }
  return members;
}

bool OverridesFile(const StoredUser& user, const std::string& team) {
  return user.ignores_files() || (team.empty() && user.has_right()) ||
         FindNamed(user.teams(), team) != nullptr;
}

void MergeMembers(const Accounts& accounts, const Members& stored,
                  const std::string& team,
                  std::initializer_list<const char*> rights,
                  Value::Object& object) {
  for (const char* right : rights) {
    Value::Array members;
    for (const Value* name : auth::ListOf(object[right])) {
      const StoredUser* user =
          FindNamed(accounts.users(), std::string(name->AsString()));
      if (user == nullptr || !OverridesFile(*user, team))
        members.push_back(*name);
    }
    if (const auto more = stored.find({team, right}); more != stored.end())
      members.insert(members.end(), more->second.begin(), more->second.end());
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
  const Members members = StoredMembers(accounts);
  for (auto& [name, value] : teams) {
    Value::Object team = value.members();
    MergeMembers(accounts, members, name, {"read", "deploy", "administer"},
                 team);
    value = Value(std::move(team));
  }
  Value::Object merged = file.members();
  merged["teams"] = Value(std::move(teams));
  MergeMembers(accounts, members, "",
               {"monitor", "fetch_keys", "read", "administer"}, merged);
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
