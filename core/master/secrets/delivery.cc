#include "core/master/secrets/delivery.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/master/secrets/deleted.h"
#include "core/master/secrets/keyring.h"
#include "core/master/secrets/registry_logins.h"
#include "core/protocol/problems/remedies.h"
#include "core/security/auth/secret_name.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::TaskInfo;
using Names = std::set<std::string>;

// An explanation is larger than its reference, so a task gets only this many.
// Without one, the agent does the same and reports less.
constexpr int kMaxAbsencesPerTask = 100;

void AddNames(const mesos::v1::Secret& secret, Names& names) {
  if (!secret.has_reference()) return;
  const mesos::v1::Secret::Reference& reference = secret.reference();
  names.insert(reference.has_key()
                   ? absl::StrCat(reference.name(), "/", reference.key())
                   : reference.name());
}

void AddNames(const mesos::v1::CommandInfo& command, Names& names) {
  for (const auto& variable : command.environment().variables()) {
    AddNames(variable.secret(), names);
  }
}

void AddNames(const mesos::v1::ContainerInfo& container, Names& names) {
  for (const mesos::v1::Volume& volume : container.volumes()) {
    AddNames(volume.source().secret(), names);
  }
  AddNames(container.mesos().image().docker().config(), names);
}

Names ReferencesOf(const TaskInfo& task) {
  Names names;
  AddNames(task.command(), names);
  AddNames(task.health_check().command(), names);
  AddNames(task.check().command().command(), names);
  AddNames(task.container(), names);
  AddNames(task.executor().command(), names);
  AddNames(task.executor().container(), names);
  return names;
}

// The rest of a longer scope cannot match the name of a secret.
absl::string_view ScopeOfTask(const TaskInfo& task, const std::string& role) {
  absl::string_view scope = role;
  for (const mesos::v1::Label& label : task.labels().labels()) {
    if (label.key() == auth::kSecretScopeLabel) scope = label.value();
  }
  return absl::StripPrefix(scope, "/").substr(0, auth::kMaxSecretNameBytes);
}

// Whether the task may have the secret. The answer does not depend on the
// store, so it does not show which secrets other teams have.
absl::Status CheckAccess(const Context& context, const wire::RunTask& run,
                         absl::string_view own, absl::string_view name) {
  RETURN_IF_ERROR(auth::CheckSecretName(name));
  const absl::string_view scope = auth::ScopeOfSecret(name);
  if (!auth::ScopeIncludes(scope, own)) {
    const std::string remedy =
        auth::IsSecretScope(own)
            ? absl::StrCat("refer to a secret of its own, such as ", own,
                           "/NAME")
            : absl::StrCat("give it the label ", auth::kSecretScopeLabel);
    return absl::PermissionDeniedError(
        absl::StrCat("a stored secret of the scope '", scope,
                     "' is not for a task of the scope '", own, "'; ", remedy));
  }
  return CheckSecretAcl(context, run.framework_info(), name);
}

absl::StatusOr<std::string> ValueFor(const Context& context,
                                     const AgentPeer& agent,
                                     const registry::Registry::Secret& secret,
                                     size_t room) {
  if (!agent.authenticated() && !SecretsNeedNoLogin(context)) {
    return absl::FailedPreconditionError(
        "stored secrets are sent only to agents that authenticate; start this "
        "agent with --credential");
  }
  if (secret.sealed().size() > room + auth::Cipher::kTagBytes) {
    return absl::OutOfRangeError(
        absl::StrCat("the stored secrets of one task may have ",
                     kMaxSecretBytesPerTask >> 20, " MiB in all"));
  }
  return context.keyring->Open(secret);
}

}  // namespace

bool SecretsNeedNoLogin(const Context& context) {
  const auth::Config& config = context.security->config();
  return config.secrets_key && !config.credentials &&
         context.options.bind.ip.starts_with("127.");
}

absl::Status CheckSecretAcl(const Context& context,
                            const mesos::v1::FrameworkInfo& framework,
                            absl::string_view name) {
  const auto& acls = context.security->settings().acls();
  if (acls == nullptr) return absl::OkStatus();
  std::optional<std::string> principal;
  if (!framework.principal().empty()) {
    principal = framework.principal();
  }
  return auth::Check(
      auth::Approver(acls, std::move(principal)),
      {{auth::Action::kUseSecrets, std::string(auth::ScopeOfSecret(name))}});
}

void AttachSecrets(const Context& context, const AgentPeer& agent,
                   const std::string& role, wire::RunTask& run) {
  if (context.keyring == nullptr) return;
  AttachRegistryLogins(context, agent, run);
  const auto& secrets = context.registry->state().secrets();
  if (secrets.empty() && context.keyring->empty()) return;
  size_t room = kMaxSecretBytesPerTask;
  int absences = 0;
  const absl::string_view scope = ScopeOfTask(run.task(), role);
  for (const std::string& reference : ReferencesOf(run.task())) {
    wire::StoredSecret answer;
    answer.set_name(reference);
    const std::string name(absl::StripPrefix(reference, "/"));
    const absl::Status access = CheckAccess(context, run, scope, name);
    const auto stored = secrets.find(name);
    if (!access.ok()) {
      answer.set_absence(std::string(access.message()));
    } else if (stored == secrets.end()) {
      const auto next = secrets.lower_bound(name);
      answer.set_absence(absl::StrCat(
          "it is not stored; run ",
          problems::Advice(problems::Remedy::kSetMissingSecret, name),
          next != secrets.end() && NameBeforeDeletion(next->first) == name
              ? ", or undo its deletion with `mesos secret restore`"
              : ""));
    } else if (auto value = ValueFor(context, agent, stored->second, room);
               value.ok()) {
      room -= value->size();
      answer.set_value(*std::move(value));
    } else {
      answer.set_error(std::string(value.status().message()));
    }
    if (answer.has_absence() && ++absences > kMaxAbsencesPerTask) continue;
    *run.add_secrets() = std::move(answer);
  }
}

}  // namespace quorate::master
