#include "core/master/tasks/confinement.h"

#include <string>

#include "core/network/addresses/names.h"
#include "core/protocol/launch_spec/confinement.h"
#include "core/security/auth/view_filter.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/rules.h"

namespace quorate::master {
namespace {

void CloseMetadata(mesos::v1::ContainerInfo& container) {
  // A container of type DOCKER can name its network in two more places.
  bool has_own_network =
      container.docker().network() == container.docker().BRIDGE;
  for (const mesos::v1::Parameter& each : container.docker().parameters())
    has_own_network |= each.key() == "network" || each.key() == "net";
  if (has_own_network && container.network_infos().empty())
    container.add_network_infos();
  for (mesos::v1::NetworkInfo& network : *container.mutable_network_infos()) {
    if (has_own_network || !network.name().empty())
      network.mutable_labels()->add_labels()->set_key(
          overlay::kNoMetadataLabel);
  }
}

void AddMark(const char* name, mesos::v1::TaskInfo& task) {
  auto& variable =
      *task.mutable_command()->mutable_environment()->add_variables();
  variable.set_name(name);
  variable.set_value("1");
}

}  // namespace

std::optional<mesos::v1::TaskInfo> MarkedIfConfined(
    const Context& context, const mesos::v1::TaskInfo& task) {
  if (context.accounts == nullptr || context.accounts->rules() == nullptr)
    return std::nullopt;
  const std::string owner = auth::OwnerOfTask(task.task_id().value());
  bool confines = false, uses_accounts = false, closes_metadata = false;
  for (const rights::Team& team : context.accounts->rules()->teams) {
    if (!team.Owns(owner) ||
        team.bounds.entries(rights::Resource::kUser).contains("root"))
      continue;
    (team.bounds.Has(rights::Privilege::kContainers) ? confines
                                                     : uses_accounts) = true;
    closes_metadata |= !team.bounds.Has(rights::Privilege::kCloudMetadata);
  }
  closes_metadata &= context.options.network.blocks_metadata;
  if (!confines && !uses_accounts && !closes_metadata) return std::nullopt;
  mesos::v1::TaskInfo marked = task;
  const mesos::v1::ContainerInfo& container = task.container();
  if (confines && task.has_command() &&
      (container.has_docker() || container.mesos().has_image())) {
    AddMark(launch_spec::kConfinedVariable, marked);
  }
  if (uses_accounts && task.has_command())
    AddMark(launch_spec::kNoNewPrivilegesVariable, marked);
  if (closes_metadata && task.has_container())
    CloseMetadata(*marked.mutable_container());
  if (closes_metadata && task.executor().has_container() &&
      task.executor().type() == mesos::v1::ExecutorInfo::DEFAULT)
    CloseMetadata(*marked.mutable_executor()->mutable_container());
  return marked;
}

}  // namespace quorate::master
