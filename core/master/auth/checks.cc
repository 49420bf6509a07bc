#include "core/master/auth/checks.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/master/auth/resource_needs.h"
#include "core/master/state/context.h"
#include "core/master/state/host_records.h"
#include "core/security/auth/security.h"

namespace quorate::master {
namespace {

using auth::Action;
using mesos::v1::FrameworkInfo;
using Principal = std::optional<std::string>;

// There is nothing to decide and nothing to record.
bool IsOpen(const Context& context) {
  return context.security == nullptr ||
         (context.security->settings().acls() == nullptr &&
          !context.security->config().authenticates() &&
          !context.security->audit().has_file());
}

// Launches and registrations are frequent, so those that are allowed are
// recorded only in an audit log that has its own file.
absl::Status Decide(auth::Security& security, const Principal& principal,
                    auth::Intent intent) {
  absl::Status status;
  if (!intent.objection.empty()) {
    status = absl::PermissionDeniedError(intent.objection);
  } else if (const auto& acls = security.settings().acls(); acls != nullptr) {
    status = auth::Check(auth::Approver(acls, principal), intent.needs);
  }
  if (!status.ok() || security.audit().has_file()) {
    security.audit().Write({.principal = principal,
                            .action = std::move(intent.action),
                            .object = std::move(intent.object),
                            .status = status.ok() ? 202 : 403,
                            .details = std::move(intent.details)});
  }
  return status;
}

// An anonymous agent gets this far only if the master does not require
// authentication. It unties the id, so that authentication can be turned off.
std::string IdentityObjection(const Context& context,
                              const std::string& principal,
                              const std::string& id) {
  const auto& principals = context.registry->state().agent_principals();
  const auto tied = principals.find(id);
  if (principal.empty() || tied == principals.end() ||
      absl::StartsWith(principal + "/", tied->second + "/")) {
    return "";
  }
  return absl::StrCat(
      "Not authorized: agent ", id, " is tied to the principal '", tied->second,
      "', not to '", principal,
      "'; give the agent its former credential, or mark that id as gone");
}

}  // namespace

absl::Status AuthorizeTask(Context& context, const FrameworkInfo& framework,
                           const mesos::v1::TaskInfo& task) {
  if (IsOpen(context)) return absl::OkStatus();
  const auto user_of = [](const mesos::v1::CommandInfo& command,
                          const std::string& fallback) -> const std::string& {
    return command.user().empty() ? fallback : command.user();
  };
  auth::Intent intent{.action = "LAUNCH",
                      .object = absl::StrCat(framework.id().value(), " ",
                                             task.task_id().value())};
  const std::string& executor =
      user_of(task.executor().command(), framework.user());
  const std::string& user = user_of(task.command(), executor);
  intent.needs.push_back({Action::kRunTask, user});
  if (task.has_executor()) intent.needs.push_back({Action::kRunTask, executor});
  // The system would read "root\0x" as "root", which an ACL may forbid.
  if (absl::StrContains(user, '\0') || absl::StrContains(executor, '\0')) {
    intent.objection = "Not authorized: the user name contains a NUL byte";
  }
  return Decide(*context.security, PrincipalOf(framework), std::move(intent));
}

absl::Status AuthorizeOperation(Context& context,
                                const FrameworkInfo& framework,
                                const Agent& agent,
                                const mesos::v1::Offer::Operation& operation) {
  if (IsOpen(context)) return absl::OkStatus();
  const Principal principal = PrincipalOf(framework);
  auth::Intent intent = IntentOf(operation, &agent);
  intent.object = absl::StrCat(agent.id, " ", intent.object);
  return Decide(*context.security, principal, std::move(intent));
}

absl::Status AuthorizeAgent(Context& context, const Principal& principal,
                            const mesos::v1::AgentInfo& agent,
                            const std::string& claimed_id) {
  std::string objection =
      IdentityObjection(context, principal.value_or(""), claimed_id);
  if (context.security == nullptr || (objection.empty() && IsOpen(context))) {
    return absl::OkStatus();
  }
  auth::Intent intent{.action = "REGISTER_AGENT",
                      .object = agent.hostname(),
                      .needs = {{Action::kRegisterAgent}},
                      .objection = std::move(objection)};
  const registry::RegistryState& state = context.registry->state();
  if (const HostRecord* host = HostOfPrincipal(state, principal.value_or(""))) {
    // Its join token was the permission to register.
    intent.needs.clear();
    // An agent that is gone proceeds only to be shut down.
    if (host->has_removed() && !state.gone().contains(claimed_id)) {
      intent.objection =
          "Not authorized: this host was removed from the cluster; it needs a "
          "new token to join again";
    }
  }
  if (!claimed_id.empty()) intent.details["agent_id"] = claimed_id;
  for (const mesos::v1::Resource& resource : agent.resources()) {
    const std::string role = RoleOf(resource);
    if (role != "*") intent.needs.push_back({Action::kReserveResources, role});
  }
  return Decide(*context.security, principal == "" ? std::nullopt : principal,
                std::move(intent));
}

}  // namespace quorate::master
