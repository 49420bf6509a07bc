#include "core/security/auth/acls.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/flags/text.h"
#include "core/security/auth/secret_name.h"
#include "core/security/auth/strict_json.h"
#include "io/status_macros.h"

namespace quorate::auth {
namespace {

using Entity = Acls::Entity;
using Rule = Acls::Rule;

struct ActionInfo {
  absl::string_view name;
  absl::string_view objects;
  // The objects have no names, so a rule can only say ANY or NONE.
  bool unnamed = false;
};

constexpr ActionInfo kActionTable[] = {
    {"register_frameworks", "roles"},
    {"run_tasks", "users"},
    {"teardown_frameworks", "framework_principals"},
    {"reserve_resources", "roles"},
    {"unreserve_resources", "reserver_principals"},
    {"create_volumes", "roles"},
    {"destroy_volumes", "creator_principals"},
    {"resize_volumes", "roles"},
    {"get_quotas", "roles"},
    {"update_quotas", "roles"},
    {"view_roles", "roles"},
    {"update_weights", "roles"},
    {"get_endpoints", "paths"},
    {"view_frameworks", "users"},
    {"view_tasks", "users"},
    {"view_executors", "users"},
    {"view_containers", "users"},
    {"access_sandboxes", "users"},
    {"access_mesos_logs", "logs", true},
    {"view_flags", "flags", true},
    {"set_log_level", "level", true},
    {"register_agents", "agents", true},
    {"update_maintenance_schedules", "machines", true},
    {"get_maintenance_schedules", "machines", true},
    {"start_maintenances", "machines", true},
    {"stop_maintenances", "machines", true},
    {"get_maintenance_statuses", "machines", true},
    {"drain_agents", "agents", true},
    {"deactivate_agents", "agents", true},
    {"reactivate_agents", "agents", true},
    {"mark_agents_gone", "agents", true},
    {"launch_nested_containers_as_user", "users"},
    {"launch_nested_containers_under_parent_with_user", "users"},
    {"launch_nested_container_sessions_as_user", "users"},
    {"launch_nested_container_sessions_under_parent_with_user", "users"},
    {"wait_nested_containers", "users"},
    {"kill_nested_containers", "users"},
    {"remove_nested_containers", "users"},
    {"attach_containers_input", "users"},
    {"attach_containers_output", "users"},
    {"prune_images", "images", true},
    {"manage_secrets", "scopes"},
    {"use_secrets", "scopes"},
    {"manage_tokens", "token_principals"},
};
static_assert(std::size(kActionTable) == kActions);

// Actions of Mesos whose calls are always refused here. Their rules are
// accepted and have nothing to decide.
constexpr absl::string_view kAbsentActions[] = {
    "launch_standalone_containers",
    "kill_standalone_containers",
    "wait_standalone_containers",
    "remove_standalone_containers",
    "view_standalone_containers",
    "modify_resource_provider_configs",
    "mark_resource_providers_gone",
    "view_resource_providers",
    "create_block_disks",
    "destroy_block_disks",
    "create_mount_disks",
    "destroy_mount_disks",
    "destroy_raw_disks"};

constexpr absl::string_view kEndpoints[] = {
    "/containers",     "/containerizer/debug", "/files/debug",
    "/logging/toggle", "/metrics/snapshot",    "/monitor/statistics"};

// "eng/%" stands for all roles below "eng", but not for "eng".
constexpr absl::string_view kSubroles = "/%";

absl::Status CheckValue(absl::string_view key, absl::string_view value) {
  if (value.empty() || flags::Trim(value) != value) {
    return absl::InvalidArgumentError(
        "is empty or has white space at an end, so it matches nothing");
  }
  if (key == "paths" && std::ranges::count(kEndpoints, value) == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("is not one of ", absl::StrJoin(kEndpoints, ", ")));
  }
  if (key == "scopes" && !IsSecretScope(value)) {
    return absl::InvalidArgumentError(
        R"(is not a scope such as "shop" or "shop/web", which includes the )"
        R"(scopes below it; write {"type": "ANY"} for all)");
  }
  if (key == "roles" && value == "%") {
    return absl::InvalidArgumentError(
        R"(is not a role; write {"type": "ANY"} for all roles)");
  }
  if (key != "roles" && value == "*") {
    return absl::InvalidArgumentError(
        R"(is not a wildcard; write {"type": "ANY"} instead)");
  }
  return absl::OkStatus();
}

absl::StatusOr<Entity> ParseEntity(const json::Value& rule,
                                   absl::string_view key,
                                   absl::string_view rule_place) {
  const std::string place = absl::StrCat(rule_place, ".", key);
  const json::Value& value = rule[key];
  if (!value.is_object()) {
    return InvalidAt(place, R"(expected {"type": "ANY"}, {"type": "NONE"} or )"
                            R"({"values": ["NAME"]})");
  }
  absl::Status status = CheckKeys(value, {"type", "values"}, place);
  if (!status.ok()) return status;
  Entity entity;
  const absl::string_view type =
      value["type"].is_null() ? "SOME" : value["type"].AsString();
  if (type == "ANY") {
    entity.type = Entity::Type::kAny;
  } else if (type == "NONE") {
    entity.type = Entity::Type::kNone;
  } else if (type != "SOME") {
    return InvalidAt(place, R"("type" must be "ANY", "NONE" or "SOME")");
  }
  for (const json::Value* item : ListOf(value["values"])) {
    if (!item->is_string()) return InvalidAt(place, "a value is not a string");
    status = CheckValue(key, item->AsString());
    if (!status.ok()) {
      return InvalidAt(
          place, absl::StrCat("'", flags::Printable(item->AsString()), "' ",
                              status.message()));
    }
    entity.values.emplace(item->AsString());
  }
  if (entity.type != Entity::Type::kSome && !entity.values.empty()) {
    return InvalidAt(place, absl::StrCat("the type ", type,
                                         " would ignore \"values\"; remove "
                                         "one of the two"));
  }
  return entity;
}

absl::StatusOr<std::vector<Rule>> ParseRules(const ActionInfo& action,
                                             const json::Value& list) {
  std::vector<Rule> rules;
  for (const json::Value* item : ListOf(list)) {
    const std::string place = absl::StrCat(action.name, "[", rules.size(), "]");
    RETURN_IF_ERROR(
        CheckKeys(*item, {"principals", std::string(action.objects)}, place));
    ASSIGN_OR_RETURN(auto principals, ParseEntity(*item, "principals", place));
    ASSIGN_OR_RETURN(auto objects, ParseEntity(*item, action.objects, place));
    if (action.unnamed && objects.type == Entity::Type::kSome) {
      return InvalidAt(place, absl::StrCat("the type of \"", action.objects,
                                           "\" must be ANY or NONE"));
    }
    rules.push_back({std::move(principals), std::move(objects)});
  }
  return rules;
}

bool Matches(const Entity& entity, Name name) {
  if (entity.type != Entity::Type::kSome) return true;
  return name.has_value() && entity.values.contains(*name);
}

bool MatchesRole(const Entity& entity, Name role) {
  if (Matches(entity, role)) return true;
  if (!role.has_value()) return false;
  for (size_t slash = role->find('/'); slash != role->npos;
       slash = role->find('/', slash + 1)) {
    if (entity.values.contains(
            absl::StrCat(role->substr(0, slash), kSubroles))) {
      return true;
    }
  }
  return false;
}

bool MatchesScope(const Entity& entity, Name scope) {
  return Matches(entity, scope) ||
         (scope && std::ranges::any_of(entity.values, [&](const auto& value) {
            // Only the rights of teams have entries such as "shop-*".
            absl::string_view prefix = value;
            return absl::ConsumeSuffix(&prefix, "*")
                       ? absl::StartsWith(*scope, prefix)
                       : ScopeIncludes(value, *scope);
          }));
}

bool Permits(const Rule& rule) {
  return rule.principals.type != Entity::Type::kNone &&
         rule.objects.type != Entity::Type::kNone;
}

}  // namespace

absl::string_view ActionName(Action action) {
  return kActionTable[static_cast<size_t>(action)].name;
}

absl::string_view ObjectsName(Action action) {
  return kActionTable[static_cast<size_t>(action)].objects;
}

absl::StatusOr<Acls> Acls::Parse(absl::string_view text) {
  ASSIGN_OR_RETURN(const json::Value root, ParseStrictJson(text));
  std::vector<std::string> keys = {"permissive"};
  for (const ActionInfo& action : kActionTable) keys.emplace_back(action.name);
  for (absl::string_view name : kAbsentActions) keys.emplace_back(name);
  RETURN_IF_ERROR(CheckKeys(root, keys, "the ACLs"));

  Acls acls;
  const json::Value& permissive = root["permissive"];
  if (permissive.is_bool()) {
    acls.permissive_ = permissive.AsBool();
  } else if (permissive.AsString() == "false") {
    acls.permissive_ = false;
  } else if (root.members().contains("permissive") &&
             permissive.AsString() != "true") {
    return InvalidAt("permissive", "expected true or false");
  }
  for (size_t i = 0; i < kActions; ++i) {
    ASSIGN_OR_RETURN(acls.rules_[i],
                     ParseRules(kActionTable[i], root[kActionTable[i].name]));
  }
  acls.fingerprint_ =
      absl::BytesToHexString(crypto::Sha256(text).substr(0, 16));
  return acls;
}

void Acls::Prepend(Action action, const std::vector<Rule>& rules) {
  std::vector<Rule>& all = rules_[static_cast<size_t>(action)];
  all.insert(all.begin(), rules.begin(), rules.end());
  std::string text = absl::StrCat(fingerprint_, ActionName(action));
  for (const Rule& rule : rules) {
    for (const Entity* side : {&rule.principals, &rule.objects}) {
      absl::StrAppend(&text, "\t", static_cast<int>(side->type),
                      absl::StrJoin(side->values, "\n"));
    }
  }
  fingerprint_ = absl::BytesToHexString(crypto::Sha256(text).substr(0, 16));
}

void Acls::AddAdministrators(const std::set<std::string>& principals) {
  if (principals.empty()) return;
  const Rule rule = {{.values = {principals.begin(), principals.end()}},
                     {.type = Entity::Type::kAny}};
  for (size_t i = 0; i < kActions; ++i) {
    if (static_cast<Action>(i) != Action::kRegisterAgent)
      rules_[i].push_back(rule);
  }
  fingerprint_ = absl::BytesToHexString(
      crypto::Sha256(fingerprint_ + absl::StrJoin(principals, "\n"))
          .substr(0, 16));
}

void Acls::AddTaskReaders(const Entity& principals,
                          const std::vector<std::string>& prefixes) {
  task_readers_.push_back(
      {principals, {.values = {prefixes.begin(), prefixes.end()}}});
  const std::string text =
      absl::StrCat(fingerprint_, absl::StrJoin(principals.values, "\n"), "\t",
                   absl::StrJoin(prefixes, "\n"));
  fingerprint_ = absl::BytesToHexString(crypto::Sha256(text).substr(0, 16));
}

bool Acls::ShowsTasksOf(absl::string_view owner, Name principal) const {
  for (const Rule& rule : task_readers_) {
    if (!Matches(rule.principals, principal)) continue;
    const std::string path = absl::StrCat(owner, "/");
    for (const std::string& prefix : rule.objects.values) {
      if (path.starts_with(prefix)) return true;
    }
  }
  return false;
}

bool Acls::Allows(Action action, Name principal, Name object) const {
  const size_t index = static_cast<size_t>(action);
  const absl::string_view objects = kActionTable[index].objects;
  const auto matches = objects == "roles"    ? MatchesRole
                       : objects == "scopes" ? MatchesScope
                                             : Matches;
  for (const Rule& rule : rules_[index]) {
    if (Matches(rule.principals, principal) && matches(rule.objects, object)) {
      return Permits(rule);
    }
  }
  return permissive_ && action != Action::kManageTokens;
}

bool Acls::AllowsSomething(Action action, Name principal) const {
  const auto applies = [&](const Rule& rule) {
    return Matches(rule.principals, principal);
  };
  if (action == Action::kViewTask &&
      std::ranges::any_of(task_readers_, applies))
    return true;
  for (const Rule& rule : rules_[static_cast<size_t>(action)]) {
    if (!applies(rule) || !Permits(rule)) continue;
    for (const std::string& object : rule.objects.values) {
      if (Allows(action, principal, object)) return true;
    }
  }
  // An object without a name stands for those that no rule names.
  return Allows(action, principal, std::nullopt);
}

bool Acls::AllowsEverything(Action action, Name principal) const {
  for (const Rule& rule : rules_[static_cast<size_t>(action)]) {
    if (!Matches(rule.principals, principal)) continue;
    if (!Permits(rule)) return false;
    if (rule.objects.type == Entity::Type::kAny) return true;
  }
  return permissive_ && action != Action::kManageTokens;
}

}  // namespace quorate::auth
