// Decides which objects a response or an event stream may show.
//
//   const auth::ViewFilter filter(request);
//   for (const Framework& framework : frameworks) {
//     if (!filter.Framework(framework.info)) continue;
//     for (const Task& task : framework.tasks) {
//       if (filter.Task(task.info, framework.info)) Write(task);
//     }
//   }
//
// A filter is cheap to copy and keeps the ACLs that were in force when the
// request arrived. The gate ends a stream when they change.

#ifndef QUORATE_CORE_SECURITY_AUTH_VIEW_FILTER_H_
#define QUORATE_CORE_SECURITY_AUTH_VIEW_FILTER_H_

#include <memory>
#include <string>

#include "absl/strings/string_view.h"

namespace mesos::v1 {
class ExecutorInfo;
class FrameworkInfo;
class Resource;
class Task;
}  // namespace mesos::v1

namespace quorate::http {
struct Request;
}

namespace quorate::auth {

class Approver;

// The task's app, pod or job. Empty unless the id has the form of Marathon's or
// Chronos'.
std::string OwnerOfTask(absl::string_view task_id);

class ViewFilter {
 public:
  // Shows everything.
  ViewFilter() = default;
  explicit ViewFilter(const http::Request& request);

  // True if nothing is hidden.
  bool all() const { return approver_ == nullptr; }
  // Filters with equal keys hide the same objects. Empty if all().
  const std::string& key() const { return key_; }

  bool Framework(const mesos::v1::FrameworkInfo& framework) const;
  // Tasks and executors of a hidden framework are hidden too.
  bool Task(const mesos::v1::Task& task,
            const mesos::v1::FrameworkInfo& framework) const;
  // `user` is the task's own user, or empty if it has none.
  bool TaskOfUser(absl::string_view user,
                  const mesos::v1::FrameworkInfo& framework) const;
  bool Executor(const mesos::v1::ExecutorInfo& executor,
                const mesos::v1::FrameworkInfo& framework) const;
  // The executor's container and the containers nested in it.
  bool Container(const mesos::v1::ExecutorInfo& executor,
                 const mesos::v1::FrameworkInfo& framework) const;

  // Whether the caller may see a framework or a task that runs as `user`. The
  // caller checks the framework as well.
  bool FrameworkOfUser(absl::string_view user) const;
  bool TaskOfUser(absl::string_view user) const;
  bool ExecutorOfUser(absl::string_view user) const;
  // Whether the caller's team shows it a task whatever its user. `owner` is the
  // result of OwnerOfTask.
  bool TaskOfOwner(absl::string_view owner) const;

  // Whether the caller may see the role, with its weight and its reservations.
  bool Role(absl::string_view role) const;
  // False for a resource that is reserved for a hidden role.
  bool Resource(const mesos::v1::Resource& resource) const;
  bool Quota(absl::string_view role) const;
  // The flags inside /state.
  bool Flags() const;

 private:
  std::shared_ptr<const Approver> approver_;
  std::string key_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_VIEW_FILTER_H_
