#include "core/master/tasks/confinement.h"

#include <algorithm>
#include <string>

#include "core/auth/view_filter.h"
#include "core/launch_spec/confinement.h"
#include "core/rights/accounts/account_view.h"
#include "core/rights/rules.h"

namespace quorate::master {

std::optional<mesos::v1::TaskInfo> MarkedIfConfined(
    const Context& context, const mesos::v1::TaskInfo& task) {
  const mesos::v1::ContainerInfo& container = task.container();
  if (context.accounts == nullptr || context.accounts->rules() == nullptr ||
      !task.has_command() ||
      !(container.has_docker() || container.mesos().has_image())) {
    return std::nullopt;
  }
  const std::string owner = auth::OwnerOfTask(task.task_id().value());
  const auto confines = [&](const rights::Team& team) {
    return team.Owns(owner) &&
           team.bounds.Has(rights::Privilege::kContainers) &&
           !team.bounds.entries(rights::Resource::kUser).contains("root");
  };
  if (std::ranges::none_of(context.accounts->rules()->teams, confines))
    return std::nullopt;
  mesos::v1::TaskInfo marked = task;
  auto& variable =
      *marked.mutable_command()->mutable_environment()->add_variables();
  variable.set_name(launch_spec::kConfinedVariable);
  variable.set_value("1");
  return marked;
}

}  // namespace quorate::master
