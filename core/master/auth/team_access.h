// What the masters' --rights give to the members of teams, beyond the ACLs:
// seeing the team's tasks, output and roles, managing its secrets, and entering
// its tasks.

#ifndef QUORATE_CORE_MASTER_AUTH_TEAM_ACCESS_H_
#define QUORATE_CORE_MASTER_AUTH_TEAM_ACCESS_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::rights {
class AccountView;
struct Rules;
}  // namespace quorate::rights

namespace quorate::master {

class TeamAccess {
 public:
  // Create it before Settings::Load. The settings keep a reference to it.
  explicit TeamAccess(rights::AccountView& accounts);

  // Whether the file gives the principal any right.
  bool Lists(const std::string& principal) const;

  // Whether the principal may read the app, pod or job that the id names.
  bool MayRead(const std::string& principal, absl::string_view task_id) const;

  // Both fail with PermissionDenied, and require Lists(principal).
  // Whether the principal may deploy the app, pod or job that the id names.
  absl::Status CheckOwner(const std::string& principal,
                          absl::string_view task_id) const;
  // Also whether the task's user and access to its host are within the team's
  // bounds, since an administrator may have deployed it beyond them.
  absl::Status CheckExec(const std::string& principal,
                         const mesos::v1::Task& task,
                         const mesos::v1::FrameworkInfo& framework) const;

 private:
  std::shared_ptr<const rights::Rules> rules_;  // Null without the file.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_TEAM_ACCESS_H_
