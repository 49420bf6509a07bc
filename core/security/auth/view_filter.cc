#include "core/security/auth/view_filter.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/http/message.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/wire/names.h"
#include "core/security/auth/acls.h"

namespace quorate::auth {
namespace {

using mesos::v1::ExecutorInfo;
using mesos::v1::FrameworkInfo;

constexpr Action kFilteredActions[] = {
    Action::kViewFramework, Action::kViewTask, Action::kViewExecutor,
    Action::kViewContainer, Action::kViewRole, Action::kGetQuota,
    Action::kViewFlags};

absl::string_view UserOr(absl::string_view user,
                         const FrameworkInfo& framework) {
  return user.empty() ? absl::string_view(framework.user()) : user;
}

}  // namespace

std::string OwnerOfTask(absl::string_view task_id) {
  const client::TaskId id = client::ParseTaskId(task_id);
  if (id.is_run()) {
    const std::string service = wire::ServiceOfJob(id.name);
    return service.empty() ? std::string(id.name) : service;
  }
  return id.is_service() ? id.AppId() : "";
}

ViewFilter::ViewFilter(const http::Request& request) {
  const Approver* approver = request.approver.get();
  if (approver == nullptr ||
      std::ranges::all_of(kFilteredActions, [approver](Action action) {
        return approver->AllowsEverything(action);
      })) {
    return;
  }
  approver_ = request.approver;
  key_ = absl::StrCat(approver->acls().fingerprint(), ":",
                      approver->principal().value_or(""));
}

bool ViewFilter::FrameworkOfUser(absl::string_view user) const {
  return all() || approver_->Allows(Action::kViewFramework, user);
}

bool ViewFilter::TaskOfUser(absl::string_view user) const {
  return all() || approver_->Allows(Action::kViewTask, user);
}

bool ViewFilter::TaskOfOwner(absl::string_view owner) const {
  return all() || approver_->acls().ShowsTasksOf(owner, approver_->principal());
}

bool ViewFilter::ExecutorOfUser(absl::string_view user) const {
  return all() || approver_->Allows(Action::kViewExecutor, user);
}

bool ViewFilter::Framework(const FrameworkInfo& framework) const {
  return FrameworkOfUser(framework.user());
}

bool ViewFilter::Task(const mesos::v1::Task& task,
                      const FrameworkInfo& framework) const {
  return TaskOfUser(task.user(), framework) ||
         TaskOfOwner(OwnerOfTask(task.task_id().value()));
}

bool ViewFilter::TaskOfUser(absl::string_view user,
                            const FrameworkInfo& framework) const {
  return Framework(framework) && TaskOfUser(UserOr(user, framework));
}

bool ViewFilter::Executor(const ExecutorInfo& executor,
                          const FrameworkInfo& framework) const {
  return Framework(framework) &&
         ExecutorOfUser(UserOr(executor.command().user(), framework));
}

bool ViewFilter::Container(const ExecutorInfo& executor,
                           const FrameworkInfo& framework) const {
  return all() ||
         approver_->Allows(Action::kViewContainer,
                           UserOr(executor.command().user(), framework));
}

bool ViewFilter::Role(absl::string_view role) const {
  return all() || approver_->Allows(Action::kViewRole, role);
}

bool ViewFilter::Resource(const mesos::v1::Resource& resource) const {
  if (all()) return true;
  if (resource.role() != "*" && !Role(resource.role())) return false;
  return std::ranges::all_of(
      resource.reservations(),
      [this](const auto& reservation) { return Role(reservation.role()); });
}

bool ViewFilter::Quota(absl::string_view role) const {
  return all() || approver_->Allows(Action::kGetQuota, role);
}

bool ViewFilter::Flags() const {
  return all() || approver_->Allows(Action::kViewFlags);
}

}  // namespace quorate::auth
