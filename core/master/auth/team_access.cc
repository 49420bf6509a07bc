#include "core/master/auth/team_access.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "core/security/auth/view_filter.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/caller.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using auth::Action;
using auth::OwnerOfTask;
using rights::Right;
using Entity = auth::Acls::Entity;

// ACLs tell tasks apart by their users, so a shared one would show the tasks of
// others.
Entity OwnUsers(const rights::Rules& rules, const rights::Team& team) {
  Entity users;
  for (const std::string& user : team.bounds.entries(rights::Resource::kUser)) {
    const auto has_it = [&user](const rights::Team& each) {
      return each.bounds.entries(rights::Resource::kUser).contains(user);
    };
    if (user != "root" && std::ranges::count_if(rules.teams, has_it) == 1)
      users.values.insert(user);
  }
  return users;
}

// A team may also use the secrets of a wider scope, but must not change them.
Entity OwnScopes(const rights::Team& team) {
  Entity scopes;
  for (const std::string& scope :
       team.bounds.entries(rights::Resource::kSecret)) {
    if (team.Owns("/" + scope) || team.Owns(scope + "-") ||
        team.Owns(scope + ".")) {
      scopes.values.insert(scope);
    }
  }
  return scopes;
}

// The people of one team, or those with rights over everything.
struct Members {
  void Add(const std::string& principal, Right right) {
    if (right >= Right::kRead) readers.values.insert(principal);
    if (right >= Right::kDeploy) deployers.values.insert(principal);
  }

  Entity readers;
  Entity deployers;
};

void AddTeamRules(const rights::Rules& rules, auth::Acls& acls) {
  Members overall;
  std::vector<Members> by_team(rules.teams.size());
  for (const auto& [principal, grants] : rules.by_principal) {
    overall.Add(principal, grants.overall);
    for (const auto& [team, right] : grants.by_team)
      by_team[team].Add(principal, right);
  }
  const Entity any = {.type = Entity::Type::kAny};
  std::map<Action, std::vector<auth::Acls::Rule>> added;
  const auto allow = [&](const Members& members, const Entity& users,
                         const Entity& roles, const Entity& scopes) {
    added[Action::kViewFramework].push_back({members.readers, any});
    added[Action::kGetMaintenanceStatus].push_back({members.readers, any});
    added[Action::kViewTask].push_back({members.readers, users});
    added[Action::kViewRole].push_back({members.readers, roles});
    added[Action::kGetQuota].push_back({members.readers, roles});
    added[Action::kManageSecrets].push_back({members.deployers, scopes});
  };
  allow(overall, any, any, any);
  for (size_t i = 0; i < by_team.size(); ++i) {
    const rights::Team& team = rules.teams[i];
    const auto& roles = team.bounds.entries(rights::Resource::kRole);
    allow(by_team[i], OwnUsers(rules, team),
          {.values = {roles.begin(), roles.end()}}, OwnScopes(team));
    if (team.bounds.Has(rights::Privilege::kContainers))
      acls.AddTaskReaders(by_team[i].readers, team.Prefixes());
  }
  for (const auto& [action, list] : added) acls.Prepend(action, list);
}

// Marathon's bridge has a name that only Marathon knows, so CNI networks are
// not checked.
void AddNetworkDemands(const mesos::v1::ContainerInfo& container,
                       rights::Demands& demands) {
  using Docker = mesos::v1::ContainerInfo::DockerInfo;
  for (const mesos::v1::NetworkInfo& network : container.network_infos()) {
    if (network.name().starts_with('/'))
      demands.Add(rights::Resource::kNetwork, network.name());
  }
  if (container.network_infos().empty() &&
      container.docker().network() == Docker::HOST) {
    demands.Add(rights::Resource::kNetwork, "host");
  }
}

bool RunsInOwnImage(const mesos::v1::ContainerInfo& container) {
  const mesos::v1::LinuxInfo& info = container.linux_info();
  return (container.has_docker() || container.mesos().has_image()) &&
         info.ipc_mode() != mesos::v1::LinuxInfo::SHARE_PARENT &&
         !info.share_pid_namespace() && !info.has_effective_capabilities() &&
         !info.seccomp().unconfined() && !info.seccomp().has_profile_name();
}

void AddDemands(const mesos::v1::ContainerInfo& container,
                rights::Demands& demands) {
  using rights::Privilege;
  if (RunsInOwnImage(container)) demands.SetInImage();
  if (container.has_docker()) demands.Add(Privilege::kDocker);
  if (container.docker().privileged()) demands.Add(Privilege::kPrivileged);
  for (const auto& parameter : container.docker().parameters()) {
    // A sidecar has the cluster networks of its owner, and those are checked.
    if (parameter.key() == "network" &&
        parameter.value().starts_with("container:"))
      continue;
    demands.AddDockerParameter(parameter.key(), parameter.value());
  }
  for (const mesos::v1::Volume& volume : container.volumes()) {
    if (volume.has_host_path()) demands.AddHostPath(volume.host_path());
    if (volume.source().has_host_path())
      demands.AddHostPath(volume.source().host_path().path());
  }
}

}  // namespace

TeamAccess::TeamAccess(rights::AccountView& accounts) {
  auth::Settings& settings = accounts.settings();
  if (!settings.config().rights) return;
  accounts.AddRights(
      *settings.config().rights,
      [this, &settings](std::shared_ptr<const rights::Rules> rules) {
        rules_ = std::move(rules);
        settings.ExtendAcls(
            [this](auth::Acls& acls) { AddTeamRules(*rules_, acls); });
      });
}

bool TeamAccess::Lists(const std::string& principal) const {
  return rules_ != nullptr && rules_->by_principal.contains(principal);
}

bool TeamAccess::MayRead(const std::string& principal,
                         absl::string_view task_id) const {
  const std::string owner = OwnerOfTask(task_id);
  return Lists(principal) && !owner.empty() &&
         rights::Caller(rules_, principal).May(Right::kRead, owner);
}

absl::Status TeamAccess::CheckOwner(const std::string& principal,
                                    absl::string_view task_id) const {
  const std::string owner = OwnerOfTask(task_id);
  if (owner.empty()) {
    return rights::NotAuthorized(
        "--rights covers only the tasks of Marathon and Chronos");
  }
  return rights::Caller(rules_, principal).Check(Right::kDeploy, owner);
}

absl::Status TeamAccess::CheckExec(
    const std::string& principal, const mesos::v1::Task& task,
    const mesos::v1::FrameworkInfo& framework) const {
  const std::string& id = task.task_id().value();
  RETURN_IF_ERROR(CheckOwner(principal, id));
  rights::Demands demands;
  demands.Add(rights::Resource::kUser,
              task.user().empty() ? framework.user() : task.user());
  AddDemands(task.container(), demands);
  AddNetworkDemands(task.container(), demands);
  return rights::Caller(rules_, principal)
      .CheckBounds(OwnerOfTask(id), demands);
}

}  // namespace quorate::master
