#include "core/master/secrets/registry_logins.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/master/secrets/delivery.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/volumes/inquiry.pb.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/protocol/wire/built_images.h"
#include "core/security/auth/secret_name.h"
#include "core/security/auth/security.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/rules.h"

namespace quorate::master {
namespace {

// A framework names the owner, so it must be allowed the team's secrets.
std::string TeamOfOwner(const Context& context,
                        const mesos::v1::FrameworkInfo& framework,
                        const std::string& owner) {
  if (context.accounts == nullptr || context.accounts->rules() == nullptr)
    return "";
  for (const rights::Team& team : context.accounts->rules()->teams) {
    if (team.Owns(owner) &&
        CheckSecretAcl(context, framework, team.name + "/").ok())
      return team.name;
  }
  return "";
}

// A team's tasks run only that team's built images.
bool MayRunImagesOf(const Context& context,
                    const mesos::v1::FrameworkInfo& framework,
                    const std::string& owner, const std::string& project) {
  if (!CheckSecretAcl(context, framework, project + "/").ok()) return false;
  if (context.accounts == nullptr || context.accounts->rules() == nullptr)
    return true;
  for (const rights::Team& team : context.accounts->rules()->teams) {
    if (team.Owns(owner)) return team.Owns("/" + project);
  }
  return true;
}

// Returns a Docker configuration, or "".
std::string BuiltImageLogin(const Context& context, const AgentPeer& agent,
                            const mesos::v1::FrameworkInfo& framework,
                            const std::string& owner,
                            const std::string& project) {
  if ((!agent.authenticated() && context.security->config().credentials) ||
      !MayRunImagesOf(context, framework, owner, project))
    return "";
  // The password changes with the leader, so an agent stores the image under
  // the team. No team's task may use that of a project without one.
  const std::string team = TeamOfOwner(context, framework, owner);
  const json::Value login(json::Value::Object{
      {"username", json::Value("images/" + project)},
      {"password", json::Value(BuiltImagePassword(context, project))}});
  return json::ToText(json::Value(json::Value::Object{
      {"auths",
       json::Value(json::Value::Object{{wire::kBuiltRegistry, login}})},
      {"team", json::Value(team.empty() ? "/" + project : team)}}));
}

// Returns a Docker configuration, or "" if there is no login and no team. Its
// keys "team" and "shared" tell the agent who holds a pulled image.
std::string LoginsFor(const Context& context, const AgentPeer& agent,
                      const mesos::v1::FrameworkInfo& framework,
                      const std::string& owner, const std::string& image) {
  if (const auto built = wire::BuiltImage::FromName(image))
    return BuiltImageLogin(context, agent, framework, owner, built->project);
  if (!agent.authenticated()) return "";
  const registry::RegistryState& state = context.registry->state();
  const std::string team = TeamOfOwner(context, framework, owner);
  auto logins = RegistryLoginsOf(state, team);
  json::Value::Object shared;
  for (const auto& [host, secret] : RegistryLoginsOf(state, "")) {
    if (logins.emplace(host, secret).first->second == secret)
      shared[host] = json::Value(true);
  }
  logins.erase(wire::kBuiltRegistry);
  json::Value::Object entries;
  for (const auto& [host, secret] : logins) {
    const auto login = OpenRegistryLogin(*context.keyring, *secret);
    LOG_IF(WARNING, !login.ok()) << login.status().message();
    if (login.ok()) entries[host] = *login;
  }
  if (entries.empty() && team.empty()) return "";
  return json::ToText(json::Value(
      json::Value::Object{{"auths", json::Value(std::move(entries))},
                          {"shared", json::Value(std::move(shared))},
                          {"team", json::Value(team)}}));
}

// A secret that is not stored may be in the agent's --secrets_dir.
void AttachPullConfig(const Context& context,
                      const mesos::v1::FrameworkInfo& framework,
                      volumes::Question::Image& image) {
  const std::string name(absl::StripPrefix(image.pull_secret(), "/"));
  const auto& secrets = context.registry->state().secrets();
  if (!auth::CheckSecretName(name).ok() || !secrets.contains(name) ||
      !auth::ScopeIncludes(auth::ScopeOfSecret(name),
                           absl::StripPrefix(image.owner(), "/")) ||
      !CheckSecretAcl(context, framework, name).ok()) {
    return;
  }
  const auto value = context.keyring->Open(secrets.at(name));
  if (value.ok()) image.set_pull_config(*value);
}

bool NamesImage(const mesos::v1::ContainerInfo& container) {
  return container.has_docker() || container.mesos().has_image();
}

}  // namespace

std::map<std::string, const Keyring::Secret*> RegistryLoginsOf(
    const registry::RegistryState& state, const std::string& team) {
  const std::string prefix =
      absl::StrCat(auth::kRegistryLoginPrefix, team, "/");
  std::map<std::string, const Keyring::Secret*> logins;
  for (auto at = state.secrets().lower_bound(prefix);
       at != state.secrets().end() && at->first.starts_with(prefix); ++at) {
    logins[at->first.substr(prefix.size())] = &at->second;
  }
  return logins;
}

absl::StatusOr<json::Value> OpenRegistryLogin(const Keyring& keyring,
                                              const Keyring::Secret& secret) {
  const absl::StatusOr<std::string> text = keyring.Open(secret);
  return text.ok() ? json::Parse(*text) : text.status();
}

// Others can learn the HMAC of any text under the salts' key itself.
std::string BuiltImagePassword(const Context& context,
                               const std::string& project) {
  const std::string key =
      crypto::Sha256(context.security->links()->SaltKey() + "built images");
  return absl::StrCat(context.url_scheme, "://",
                      context.options.advertise.ToString(), " ",
                      absl::BytesToHexString(crypto::HmacSha256(key, project)));
}

void AttachRegistryLogins(const Context& context, const AgentPeer& agent,
                          wire::RunTask& run) {
  const mesos::v1::TaskInfo& task = run.task();
  const mesos::v1::ContainerInfo& container = task.container();
  if (!NamesImage(container) && !NamesImage(task.executor().container()))
    return;
  const client::TaskId id = client::ParseTaskId(task.task_id().value());
  std::string owner = id.is_run() ? std::string(id.name) : "";
  if (id.is_service()) owner = id.AppId();
  std::string logins = LoginsFor(
      context, agent, run.framework_info(), owner,
      container.has_docker() ? container.docker().image()
                             : container.mesos().image().docker().name());
  if (logins.empty()) return;
  wire::StoredSecret& secret = *run.add_secrets();
  secret.set_name(auth::kRegistryLoginPrefix);
  secret.set_value(std::move(logins));
}

void AttachRegistryLogins(const Context& context, const AgentPeer& agent,
                          const mesos::v1::FrameworkInfo& framework,
                          wire::FrameworkMessage& message) {
  volumes::Question question;
  if (message.executor_id().value() != volumes::kInquiryChannel ||
      context.keyring == nullptr ||
      (!agent.authenticated() &&
       !absl::StrContains(message.data(), wire::kBuiltRegistry)) ||
      !question.ParseFromString(message.data())) {
    return;
  }
  size_t bytes = 0;
  const auto attach = [&](volumes::Question::Image& image) {
    if (bytes > kMaxSecretBytesPerTask) return;
    image.set_stored_logins(
        LoginsFor(context, agent, framework, image.owner(), image.name()));
    if (agent.authenticated()) AttachPullConfig(context, framework, image);
    bytes += image.ByteSizeLong();
  };
  if (question.has_inspect()) attach(*question.mutable_inspect());
  for (auto& image : *question.mutable_images()) attach(image);
  message.set_data(question.SerializeAsString());
}

}  // namespace quorate::master
