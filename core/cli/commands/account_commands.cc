#include "core/cli/commands/account_commands.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/http/message.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/security/auth/access_token.h"

namespace quorate::cli::commands {
namespace {

constexpr char kUserUsage[] =
    R"(usage: mesos user list|add|set|passwd|remove|revert ...
example: mesos user add alice --team=shop

The masters store users, and send each change to all hosts.

usage: mesos user list
example: mesos user list

Lists the users with their rights.

usage: mesos user add [flags] USER
example: mesos user add alice --team=shop

Adds a user, and prints a random password.

  --team=TEAM[:RIGHT]  read, deploy (the default), administer or none in this
                       team; may be repeated
  --right=RIGHT        monitor, read, administer or none over the whole cluster
  --password-stdin     asks for the password, or reads it from standard input

usage: mesos user set [--team=TEAM[:RIGHT]]... [--right=RIGHT] USER
example: mesos user set alice --team=blog:read

Changes a user's rights. It takes the flags of 'mesos user add'.

usage: mesos user passwd [--password-stdin] [USER]
example: mesos user passwd alice

Changes a password. USER gets a random one, which is printed. Without USER, it
asks for your current and your new password, or reads them as two lines.

  --password-stdin     asks for USER's password, or reads it from standard input

usage: mesos user remove USER
example: mesos user remove alice

Removes a user. It revokes the user's tokens, also those made for others.

usage: mesos user revert USER
example: mesos user revert alice

Forgets what is stored about a user. The files of the masters' --credentials and
--rights, which that overrides, then decide again.
)";

constexpr char kTeamUsage[] =
    R"(usage: mesos team list|add|set|remove|revert ...
example: mesos team add shop

A team owns projects and jobs. 'mesos user add USER --team=TEAM' adds a member.

usage: mesos team list
example: mesos team list

Lists the teams.

usage: mesos team add TEAM [KEY=LIST]...
example: mesos team add shop host_names=shop.example.com

Adds a team, which owns the project TEAM and the jobs TEAM-*. KEY=LIST is as in
'mesos team set'.

usage: mesos team set TEAM KEY=LIST...
example: mesos team set shop host_names+=www.example.com

Changes what a team owns and may do. KEY is a key of a team in the masters'
--rights, and LIST has commas. KEY+=LIST adds entries, and KEY-=LIST removes
them.

usage: mesos team remove TEAM
example: mesos team remove shop

Removes a team. Its services, jobs, volumes and secrets stay.

usage: mesos team revert TEAM
example: mesos team revert shop

Forgets what is stored about a team. The file of the masters' --rights, which
that overrides, then decides again.
)";

constexpr char kRegistryUsage[] = R"(usage: mesos registry list|login|logout ...
example: mesos registry login ghcr.io --username=robot

Manages the logins with which all hosts pull private images.

usage: mesos registry list
example: mesos registry list

Lists the stored logins, without their passwords.

usage: mesos registry login --username=USER [flags] HOST[:PORT]
example: mesos registry login ghcr.io --username=robot

Stores a login, if the registry accepts it from a host. It asks for the
password, or reads it from standard input. Docker Hub is docker.io.

  --username=USER  the name at the registry
  --team=TEAM      only for this team's services and jobs, instead of all
  --no-check       stores the login without asking the registry

usage: mesos registry logout [--team=TEAM] HOST[:PORT]
example: mesos registry logout ghcr.io

Deletes a login. With --team, it deletes that team's.
)";

constexpr size_t kMaxPasswordInputBytes = 32 << 10;
// The leader may wait for the other masters, a hash, or 15 s for a registry.
constexpr io::Duration kAccountTimeout = std::chrono::seconds(25);

json::Value FetchAccounts(Session& session, const std::string& path) {
  return session.Check(session.MasterJson({.target = path}));
}

void SendAccountChange(Session& session, const std::string& method,
                       const std::string& target,
                       const json::Value::Object& body = {}) {
  const json::Value answer = session.Check(
      session.MasterJson({.method = method,
                          .target = target,
                          .body = json::ToText(json::Value(body))}));
  std::vector<std::string> lines = {Printable(answer["message"].AsString())};
  if (answer["password"].is_string())
    lines.push_back("password: " + Printable(answer["password"].AsString()));
  session.Show(answer, lines);
}

// Returns one text for each prompt. The last takes the rest of a piped input.
std::vector<std::string> ReadPasswords(Session& session,
                                       const std::vector<std::string>& prompts,
                                       bool repeats_last) {
  Shell& shell = session.shell();
  std::vector<std::string> texts;
  const auto ask = [&](const std::string& prompt) {
    if (shell.IsInteractive()) session.Note(prompt);
    return shell.PromptForSecret();
  };
  for (const std::string& prompt : prompts) {
    if (const auto typed = ask(prompt)) texts.push_back(*typed);
  }
  if (!texts.empty()) {
    if (repeats_last && ask("type it again") != texts.back())
      session.Fail("the two passwords differ, so nothing has changed");
    return texts;
  }
  const std::string input = session.Check(
      shell.files().ReadUpTo(std::nullopt, kMaxPasswordInputBytes));
  for (const absl::string_view line : absl::StrSplit(
           absl::StripSuffix(input, "\n"),
           absl::MaxSplits('\n', static_cast<int>(prompts.size()) - 1))) {
    texts.emplace_back(absl::StripSuffix(line, "\r"));
  }
  if (texts.size() != prompts.size())
    session.Fail("give the current and the new password as two lines");
  return texts;
}

// "a, b" for a list, and "a:x, b:y" for an object.
std::string AccountCell(const json::Value& value) {
  if (value.is_string()) return Printable(value.AsString());
  if (!value.is_array() && !value.is_object()) return json::ToText(value);
  std::vector<std::string> parts;
  parts.reserve(value.items().size());
  for (const json::Value& item : value.items())
    parts.emplace_back(item.AsString());
  for (const auto& [key, item] : value.members())
    parts.push_back(absl::StrCat(key, ":", item.AsString()));
  return parts.empty() ? "-" : Printable(absl::StrJoin(parts, ", "));
}

void ListStoredUsers(Session& session) {
  const json::Value list = FetchAccounts(session, "/ui/users");
  Table table({{"USER"}, {"RIGHT"}, {"TEAMS"}, {"TOKENS"}, {"SOURCE"}});
  for (const json::Value& user : list["users"].items()) {
    table.Add(
        {AccountCell(user["name"]),
         user["removed"].AsBool() ? "removed" : AccountCell(user["right"]),
         AccountCell(user["teams"]), AccountCell(user["tokens"]),
         user["service"].AsBool() ? "built in" : AccountCell(user["source"])});
  }
  session.Show(list, table.Lines());
}

void ListStoredTeams(Session& session) {
  const json::Value list = FetchAccounts(session, "/ui/teams");
  std::vector<std::string> lines;
  for (const json::Value& team : list["teams"].items()) {
    lines.push_back(absl::StrCat(AccountCell(team["name"]), " (",
                                 AccountCell(team["source"]), ")"));
    lines.push_back("  members: " + AccountCell(team["members"]));
    for (const auto& [key, value] : team["settings"].members())
      lines.push_back(absl::StrCat("  ", key, ": ", AccountCell(value)));
  }
  if (lines.empty()) lines = {"no teams; 'mesos team add TEAM' adds one"};
  session.Show(list, lines);
}

void ListStoredRegistries(Session& session) {
  const json::Value list = FetchAccounts(session, "/ui/registries");
  Table table({{"REGISTRY"}, {"TEAM"}, {"USERNAME"}, {"UPDATED"}, {"BY"}});
  for (const json::Value& login : list["registries"].items()) {
    const std::string team = AccountCell(login["team"]);
    table.Add({AccountCell(login["registry"]), team.empty() ? "(all)" : team,
               AccountCell(login["username"]), AccountCell(login["updated"]),
               AccountCell(login["updater"])});
  }
  session.Show(list, table.Lines());
}

void ChangeOwnPassword(Session& session) {
  const json::Value own = FetchAccounts(session, auth::kSessionPath);
  const std::string name(own["principal"].AsString());
  const std::vector<std::string> typed = ReadPasswords(
      session,
      {"type the current password of " + Printable(name), "type the new one"},
      /*repeats_last=*/true);
  SendAccountChange(session, "PUT", "/ui/users/" + http::PercentEncode(name),
                    {{"current_password", json::Value(typed[0])},
                     {"password", json::Value(typed[1])}});
}

// Returns false unless `words` are "remove NAME" or "revert NAME".
bool RemoveAccount(Session& session, const std::string& noun,
                   const std::vector<std::string>& words) {
  const bool reverts = words[0] == "revert";
  if (words.size() != 2 || (words[0] != "remove" && !reverts)) return false;
  RequireConsent(
      session,
      absl::StrCat(reverts ? "This forgets all that is stored about the "
                           : "This removes the ",
                   noun, " ", Printable(words[1]), " on all hosts."));
  SendAccountChange(
      session, "DELETE",
      absl::StrCat("/ui/", noun, "s/", http::PercentEncode(words[1]),
                   reverts ? "?revert=true" : ""));
  return true;
}

}  // namespace

void RunUserCommand(Session& session) {
  std::vector<std::string> teams;
  session.AddListFlag(&teams, "team");
  std::optional<std::string> right;
  session.AddFlag(&right, "right");
  bool reads_password = false;
  session.AddFlag(&reads_password, "password_stdin");
  session.set_default_timeout(kAccountTimeout);
  // Parse would quote a word too many, which may be a password.
  const auto words = session.Parse({kUserUsage, 1, SIZE_MAX});
  const std::string& verb = words[0];
  const bool grants = verb == "add" || verb == "set";
  if (!grants && (right || !teams.empty()))
    session.FailUsage("only 'user add' and 'user set' take --team and --right");
  if (words.size() == 1 && verb == "passwd") return ChangeOwnPassword(session);
  if (!reads_password) {
    if (words.size() == 1 && verb == "list") return ListStoredUsers(session);
    if (RemoveAccount(session, "user", words)) return;
  }
  if (words.size() != 2 || !(grants || verb == "passwd"))
    session.FailUsage(
        "expected list, or add, set, passwd, remove or revert USER");
  json::Value::Object body, memberships;
  for (const std::string& team : teams) {
    const size_t colon = team.find(':');
    memberships[team.substr(0, colon)] = json::Value(
        colon == std::string::npos ? "deploy" : team.substr(colon + 1));
  }
  if (!teams.empty()) body["teams"] = json::Value(std::move(memberships));
  if (right) body["right"] = json::Value(*right);
  if (reads_password) {
    body["password"] = json::Value(ReadPasswords(
        session, {"type the new password"}, /*repeats_last=*/true)[0]);
  } else if (verb != "set") {
    body["generate_password"] = json::Value(true);
  }
  SendAccountChange(session, verb == "add" ? "POST" : "PUT",
                    "/ui/users/" + http::PercentEncode(words[1]), body);
}

void RunTeamCommand(Session& session) {
  session.set_default_timeout(kAccountTimeout);
  const auto words = session.Parse({kTeamUsage, 1, SIZE_MAX});
  const std::string& verb = words[0];
  if (words.size() == 1 && verb == "list") return ListStoredTeams(session);
  if (RemoveAccount(session, "team", words)) return;
  if (words.size() < 2 || (verb != "add" && verb != "set"))
    session.FailUsage("expected list, or add, set, remove or revert TEAM");
  json::Value::Object body;
  for (size_t i = 2; i < words.size(); ++i) {
    const size_t equals = words[i].find('=');
    const std::string key = words[i].substr(0, equals);
    if (equals == std::string::npos || body.contains(key))
      session.FailUsage("write each key once, as KEY=LIST with commas");
    json::Value::Array list;
    for (const absl::string_view entry :
         absl::StrSplit(words[i].substr(equals + 1), ',', absl::SkipEmpty()))
      list.emplace_back(std::string(entry));
    body[key] = json::Value(std::move(list));
  }
  SendAccountChange(session, verb == "add" ? "POST" : "PUT",
                    "/ui/teams/" + http::PercentEncode(words[1]), body);
}

void RunRegistryCommand(Session& session) {
  std::optional<std::string> team, username;
  session.AddFlag(&team, "team");
  session.AddFlag(&username, "username");
  bool check = true;
  session.AddFlag(&check, "check");
  session.set_default_timeout(kAccountTimeout);
  const auto words = session.Parse({kRegistryUsage, 1, SIZE_MAX});
  if (!check && !username)
    session.FailUsage("only 'registry login --username=USER' takes --no-check");
  if (words.size() == 1 && words[0] == "list" && !team && !username)
    return ListStoredRegistries(session);
  if (words.size() != 2 || words[0] != (username ? "login" : "logout"))
    session.FailUsage(
        "expected list, login --username=USER HOST or logout HOST");
  // An unset variable in a script must not give a team's login to everyone.
  if (team == "") session.FailUsage("--team needs a value");
  const std::string target =
      absl::StrCat("/ui/registries/",
                   http::PercentEncode(absl::StripSuffix(
                       absl::StripPrefix(words[1], "https://"), "/")),
                   check ? "?check=true" : "?check=false",
                   team ? "&team=" + http::PercentEncode(*team) : "");
  if (!username) return SendAccountChange(session, "DELETE", target);
  const std::string password = ReadPasswords(
      session, {"type the registry's password"}, /*repeats_last=*/false)[0];
  SendAccountChange(session, "PUT", target,
                    {{"username", json::Value(*username)},
                     {"password", json::Value(password)}});
}

}  // namespace quorate::cli::commands
