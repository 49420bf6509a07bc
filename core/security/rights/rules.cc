#include "core/security/rights/rules.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/flags/text.h"
#include "core/protocol/wire/followers.h"
#include "core/protocol/wire/names.h"
#include "core/security/auth/strict_json.h"
#include "io/status_macros.h"

namespace quorate::rights {
namespace {

using auth::InvalidAt;

// Both ascend, so the highest right of a principal is read last.
constexpr Right kOverallRights[] = {Right::kMonitor, Right::kRead,
                                    Right::kAdminister};
constexpr Right kTeamRights[] = {Right::kRead, Right::kDeploy,
                                 Right::kAdminister};

using OnEntry = std::function<absl::Status(const std::string&)>;

// `place` is empty, or ends with a dot.
absl::Status ReadList(const json::Value& object, absl::string_view place,
                      absl::string_view key, const OnEntry& on_entry) {
  for (const json::Value* item : auth::ListOf(object[key])) {
    const std::string entry(item->AsString());
    absl::Status status;
    if (entry.empty()) {
      status =
          absl::InvalidArgumentError("expected a list of non-empty strings");
    } else if (flags::Trim(entry) != entry ||
               flags::Printable(entry) != entry) {
      status = absl::InvalidArgumentError(
          absl::StrCat(QuotedText(entry),
                       " has a blank at an end or an invisible "
                       "character; remove it"));
    } else {
      status = on_entry(entry);
    }
    if (!status.ok())
      return InvalidAt(absl::StrCat(place, key), status.message());
  }
  return absl::OkStatus();
}

absl::Status Expect(bool holds, absl::string_view entry,
                    absl::string_view form) {
  return holds ? absl::OkStatus()
               : absl::InvalidArgumentError(
                     absl::StrCat(QuotedText(entry), " is not ", form));
}

absl::Status CheckPrincipal(const std::string& name) {
  return Expect(name != "*" && !absl::StrContains(name, ':'), name,
                "the name of a principal; there is no wildcard");
}

bool IsGroupPath(absl::string_view path) {
  if (!absl::ConsumePrefix(&path, "/")) return false;
  const std::vector<absl::string_view> parts = absl::StrSplit(path, '/');
  return std::ranges::all_of(parts, [](absl::string_view part) {
    return !part.empty() && part.front() != '.' &&
           part.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") ==
               part.npos;
  });
}

bool IsJobPrefix(absl::string_view prefix) {
  return std::ranges::all_of(prefix, [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("._-", c);
  });
}

absl::Status ReadOwned(const json::Value& value, const std::string& place,
                       Team& team) {
  RETURN_IF_ERROR(ReadList(value, place, "groups", [&](const auto& group) {
    team.groups.insert(group);
    team.bounds.AllowNetworksOf(group);
    return Expect(
        IsGroupPath(absl::StripSuffix(group, "-*")), group,
        "the lower-case path of a group below the root, such as /shop");
  }));
  return ReadList(value, place, "jobs", [&](const auto& prefix) {
    team.job_prefixes.insert(prefix);
    return Expect(IsJobPrefix(prefix), prefix,
                  "the beginning of a job name, such as shop-");
  });
}

// Root in a container can leave a setuid program where the account finds it.
absl::Status CheckStaysConfined(const Team& team) {
  const std::set<std::string>& users = team.bounds.entries(Resource::kUser);
  if (!team.bounds.Has(Privilege::kContainers) || users.empty() ||
      users.contains("root")) {
    return absl::OkStatus();
  }
  return InvalidAt(
      "teams." + team.name,
      "root in a container and an account on the hosts together amount to "
      "root on the hosts; remove either \"users\" or the privilege containers");
}

absl::Status ReadTeam(const std::string& name, const json::Value& value,
                      Rules& rules) {
  RETURN_IF_ERROR(Expect(!name.empty() && IsJobPrefix(name), name,
                         "a team's name; use letters, digits and '._-'"));
  std::vector<std::string> keys = {"groups", "jobs"};
  for (const Right right : kTeamRights) keys.emplace_back(NameOf(right));
  for (const Resource each : kResources) keys.emplace_back(KeyOf(each));
  RETURN_IF_ERROR(auth::CheckKeys(value, keys, "teams." + name));
  const std::string place = absl::StrCat("teams.", name, ".");
  Team team{.name = name};
  RETURN_IF_ERROR(ReadOwned(value, place, team));
  for (const Right right : kTeamRights) {
    RETURN_IF_ERROR(ReadList(value, place, NameOf(right), [&](const auto& who) {
      rules.by_principal[who].by_team[rules.teams.size()] = right;
      return CheckPrincipal(who);
    }));
  }
  for (const Resource each : kResources) {
    RETURN_IF_ERROR(ReadList(value, place, KeyOf(each), [&](const auto& entry) {
      return team.bounds.Allow(each, entry);
    }));
  }
  if (value[KeyOf(Resource::kBalancerGroup)].is_null()) {
    RETURN_IF_ERROR(team.bounds.Allow(Resource::kBalancerGroup, "*"));
  }
  RETURN_IF_ERROR(CheckStaysConfined(team));
  rules.teams.push_back(std::move(team));
  return absl::OkStatus();
}

// If any prefix begins with another, so do two that are neighbours in order.
absl::Status CheckDisjoint(const std::vector<Team>& teams) {
  std::vector<std::pair<std::string, std::string>> prefixes;  // With the team.
  for (const Team& team : teams) {
    for (const std::string& prefix : team.Prefixes()) {
      prefixes.emplace_back(prefix, team.name);
    }
  }
  std::ranges::sort(prefixes);
  const auto outer =
      std::ranges::adjacent_find(prefixes, [](const auto& a, const auto& b) {
        return b.first.starts_with(a.first);
      });
  if (outer == prefixes.end()) return absl::OkStatus();
  const auto describe = [](const auto& entry) {
    return absl::StrCat(QuotedText(absl::StripSuffix(entry.first, "/")),
                        " of the team ", entry.second);
  };
  return InvalidAt("teams",
                   absl::StrCat(describe(outer[0]), " includes ",
                                describe(outer[1]), "; remove one of the two"));
}

}  // namespace

absl::string_view NameOf(Right right) {
  constexpr absl::string_view kNames[] = {"none", "monitor", "read", "deploy",
                                          "administer"};
  return kNames[static_cast<size_t>(right)];
}

bool Team::Owns(absl::string_view id) const {
  if (const std::string service = wire::ServiceOfJob(id); !service.empty())
    return Owns(service);
  return std::ranges::any_of(
             groups,
             [&](const auto& group) { return EntryIncludes(group, id); }) ||
         std::ranges::any_of(job_prefixes, [&](const auto& prefix) {
           return absl::StartsWith(id, prefix);
         });
}

std::vector<std::string> Team::Prefixes() const {
  std::vector<std::string> prefixes(job_prefixes.begin(), job_prefixes.end());
  for (const std::string& group : groups) {
    prefixes.push_back(group.ends_with('*') ? group.substr(0, group.size() - 1)
                                            : group + "/");
  }
  return prefixes;
}

absl::StatusOr<Rules> Rules::Parse(absl::string_view text) {
  ASSIGN_OR_RETURN(const json::Value file, auth::ParseStrictJson(text));
  return From(file);
}

absl::StatusOr<Rules> Rules::From(const json::Value& file) {
  RETURN_IF_ERROR(auth::CheckKeys(
      file, {"administer", "read", "monitor", "fetch_keys", "teams"},
      "the top level"));
  Rules rules;
  for (const Right right : kOverallRights) {
    RETURN_IF_ERROR(ReadList(file, "", NameOf(right), [&](const auto& who) {
      rules.by_principal[who].overall = right;
      return CheckPrincipal(who);
    }));
  }
  RETURN_IF_ERROR(ReadList(file, "", "fetch_keys", [&](const auto& who) {
    Grants& grants = rules.by_principal[who];
    grants.overall = std::max(grants.overall, Right::kMonitor);
    grants.fetches_keys = true;
    return CheckPrincipal(who);
  }));
  const json::Value& teams = file["teams"];
  if (!teams.is_null() && !teams.is_object()) {
    return InvalidAt("teams", "expected an object with one key for each team");
  }
  for (const auto& [name, team] : teams.members()) {
    RETURN_IF_ERROR(ReadTeam(name, team, rules));
  }
  RETURN_IF_ERROR(CheckDisjoint(rules.teams));
  if (rules.by_principal.empty()) {
    return absl::InvalidArgumentError(
        "no principal has any right; list at least one in \"administer\"");
  }
  for (size_t i = 0; i < rules.teams.size(); ++i)
    rules.by_principal[wire::kFollowerPrefix + rules.teams[i].name].by_team[i] =
        Right::kDeploy;
  rules.by_principal[absl::StrCat(wire::kFollowerPrefix, "*")].overall =
      Right::kDeploy;
  return rules;
}

std::vector<std::string> Rules::Warnings() const {
  std::vector<std::string> warnings;
  std::map<std::string, std::string> team_of_user;
  for (const Team& team : teams) {
    for (const std::string& user : team.bounds.entries(Resource::kUser)) {
      const auto [first, is_new] = team_of_user.emplace(user, team.name);
      if (user == "root") {
        warnings.push_back(absl::StrCat(
            "the team ", team.name,
            " may run tasks as root, which can reach every task on an agent"));
      } else if (!is_new) {
        warnings.push_back(absl::StrCat(
            "the teams ", first->second, " and ", team.name, " share the user ",
            QuotedText(user), ", so their tasks can read each other's files"));
      }
    }
  }
  return warnings;
}

}  // namespace quorate::rights
