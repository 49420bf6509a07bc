#include "core/master/accounts/account_lists.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/json/copy.h"
#include "core/master/accounts/registry_accounts.h"
#include "core/master/state/events.h"
#include "core/security/auth/acls.h"
#include "core/security/rights/accounts/merge.h"
#include "core/security/rights/rules.h"

namespace quorate::master {
namespace {

using rights::Right;

// Without --rights, nothing limits a caller but the ACLs.
rights::Grants GrantsOf(const Context& context, const std::string& name) {
  const auto& rules = context.accounts->rules();
  if (rules == nullptr) return {.overall = Right::kAdminister};
  const auto found = rules->by_principal.find(name);
  return found == rules->by_principal.end() ? rights::Grants() : found->second;
}

void WriteGrants(const Context& context, const std::string& name,
                 json::JsonWriter& out) {
  const rights::Grants grants = GrantsOf(context, name);
  out.Key("right").String(NameOf(grants.overall)).Key("teams").StartObject();
  for (const auto& [team, right] : grants.by_team)
    out.Key(context.accounts->rules()->teams[team].name).String(NameOf(right));
  out.EndObject();
}

// Leaves out the actions that the caller may do to nothing.
void WriteAllowedActions(const auth::Approver* approver,
                         json::JsonWriter& out) {
  out.Key("may").StartObject();
  for (size_t i = 0; i < auth::kActions; ++i) {
    const auto action = static_cast<auth::Action>(i);
    if (approver == nullptr || approver->AllowsEverything(action)) {
      out.Key(ActionName(action)).String("all");
    } else if (approver->acls().AllowsSomething(action,
                                                approver->principal())) {
      out.Key(ActionName(action)).String("some");
    }
  }
  out.EndObject();
}

const char* SourceOf(bool is_stored, bool is_in_file) {
  return !is_stored ? "file" : is_in_file ? "stored over file" : "stored";
}

}  // namespace

Right RightOfCaller(const Context& context, const http::Request& request,
                    const std::string& team) {
  const rights::Grants grants =
      GrantsOf(context, request.principal.value_or(""));
  for (const auto& [index, right] : grants.by_team) {
    if (context.accounts->rules()->teams[index].name == team)
      return std::max(grants.overall, right);
  }
  return grants.overall;
}

bool IsServiceLogin(const Context& context, const std::string& name) {
  constexpr absl::string_view kNames[] = {
      "agent",   "chronos",     "marathon", "marathon-dns", "marathon-haproxy",
      "replica", kRootPrincipal};
  return std::ranges::count(kNames, name) > 0 ||
         std::ranges::any_of(
             context.registry->state().agent_principals(),
             [&](const auto& tied) { return tied.second == name; });
}

std::string SessionJson(const Context& context, const http::Request& request) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("principal");
  request.principal ? out.String(*request.principal) : out.Null();
  WriteGrants(context, request.principal.value_or(""), out);
  if (request.query.contains("may"))
    WriteAllowedActions(request.approver.get(), out);
  out.EndObject();
  return text;
}

std::string UsersJson(const Context& context, const http::Request& request) {
  auth::Settings& settings = context.accounts->settings();
  const auth::CredentialStore& file = settings.credentials_of_file();
  std::set<std::string> names = {request.principal.value_or("")};
  if (RightOfCaller(context, request) >= Right::kRead) {
    for (const std::string& name : file.Names()) names.insert(name);
    for (const std::string& name : settings.credentials().Names())
      names.insert(name);
  }
  std::map<std::string, int> tokens;
  for (const auto& [id, token] : context.registry->state().tokens()) {
    if (ToWallTime(token.expires()) > context.environment.clock().WallNow())
      ++tokens[token.principal()];
  }
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("users").StartArray();
  for (const std::string& name : names) {
    const rights::StoredUser* stored =
        rights::FindNamed(context.accounts->stored().users(), name);
    WriteGrants(context, name, out.StartObject().Key("name").String(name));
    out.Key("source").String(SourceOf(stored != nullptr, file.Has(name)));
    out.Key("service").Bool(IsServiceLogin(context, name));
    out.Key("removed").Bool(stored != nullptr && stored->removed());
    out.Key("tokens").Int(tokens[name]).EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

std::string TeamsJson(const Context& context, const http::Request& request) {
  const rights::AccountView& view = *context.accounts;
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("teams").StartArray();
  for (const auto& [name, team] : view.rights()["teams"].members()) {
    if (RightOfCaller(context, request, name) < Right::kRead) continue;
    out.StartObject().Key("name").String(name).Key("source");
    out.String(
        SourceOf(rights::FindNamed(view.stored().teams(), name) != nullptr,
                 !view.rights_of_file()["teams"][name].is_null()));
    json::Value::Object members;
    for (const std::string right : {"read", "deploy", "administer"}) {
      for (const json::Value& who : team[right].items())
        members[std::string(who.AsString())] = json::Value(right);
    }
    json::CopyJson(json::Value(members), out.Key("members"));
    json::CopyMembers(team, {"read", "deploy", "administer"},
                      out.Key("settings").StartObject());
    out.EndObject().EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

}  // namespace quorate::master
