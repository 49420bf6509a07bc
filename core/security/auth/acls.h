// Access control lists in the format of Mesos.
//
//   {"permissive": false,
//    "run_tasks": [{"principals": {"values": ["marathon"]},
//                   "users": {"values": ["nobody"]}}]}
//
// The first rule of an action that matches both the principal and the object
// decides. It allows the action unless one of its sides has the type NONE. If
// no rule matches, "permissive" decides, and its default is true. It does not
// apply to manage_tokens, which only a rule allows.

#ifndef QUORATE_CORE_SECURITY_AUTH_ACLS_H_
#define QUORATE_CORE_SECURITY_AUTH_ACLS_H_

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::auth {

// In the order of the table in acls.cc, which names the object of each.
enum class Action {
  kRegisterFramework,
  kRunTask,
  kTeardownFramework,
  kReserveResources,
  kUnreserveResources,
  kCreateVolume,
  kDestroyVolume,
  kResizeVolume,
  kGetQuota,
  kUpdateQuota,
  kViewRole,
  kUpdateWeight,
  kGetEndpoint,
  kViewFramework,
  kViewTask,
  kViewExecutor,
  kViewContainer,
  kAccessSandbox,
  kAccessLog,
  kViewFlags,
  kSetLogLevel,
  kRegisterAgent,
  kUpdateMaintenanceSchedule,
  kGetMaintenanceSchedule,
  kStartMaintenance,
  kStopMaintenance,
  kGetMaintenanceStatus,
  kDrainAgent,
  kDeactivateAgent,
  kReactivateAgent,
  kMarkAgentGone,
  kLaunchNestedAsUser,
  kLaunchNestedUnderParent,
  kLaunchSessionAsUser,
  kLaunchSessionUnderParent,
  kWaitNested,
  kKillNested,
  kRemoveNested,
  kAttachInput,
  kAttachOutput,
  kPruneImages,
  kManageSecrets,
  kUseSecrets,
  kManageTokens,
};
inline constexpr size_t kActions =
    static_cast<size_t>(Action::kManageTokens) + 1;

// The action's key in the file: "run_tasks".
absl::string_view ActionName(Action action);
// The key of the action's objects in the file, such as "users".
absl::string_view ObjectsName(Action action);

// A principal or an object. An anonymous caller has no name, and neither has
// the object of an action such as view_flags. Only ANY and NONE match them.
using Name = std::optional<absl::string_view>;

class Acls {
 public:
  // One side of a rule.
  struct Entity {
    enum class Type { kSome, kAny, kNone };
    Type type = Type::kSome;
    std::set<std::string, std::less<>> values;
  };
  struct Rule {
    Entity principals;
    Entity objects;
  };

  // InvalidArgument, with the place and the remedy, for anything that could
  // make the rules mean something other than their author intended: unknown or
  // repeated keys, missing sides, values that can never match.
  static absl::StatusOr<Acls> Parse(absl::string_view text);

  bool Allows(Action action, Name principal, Name object) const;
  // Whether Allows is true for every object. May err towards false.
  bool AllowsEverything(Action action, Name principal) const;
  // Whether Allows is true for any object, or AddTaskReaders shows any task.
  bool AllowsSomething(Action action, Name principal) const;

  bool permissive() const { return permissive_; }

  // Puts `rules` before the action's others.
  void Prepend(Action action, const std::vector<Rule>& rules);

  // Allows these principals all that no rule denies them, except to register
  // agents.
  void AddAdministrators(const std::set<std::string>& principals);

  // Shows `principals` the tasks of the apps and jobs whose ids, followed by a
  // slash, have one of the prefixes, whatever view_tasks says of their users.
  void AddTaskReaders(const Entity& principals,
                      const std::vector<std::string>& prefixes);
  bool ShowsTasksOf(absl::string_view owner, Name principal) const;

  // Equal for equal texts with equal added rules.
  const std::string& fingerprint() const { return fingerprint_; }

 private:
  bool permissive_ = true;
  std::array<std::vector<Rule>, kActions> rules_;
  std::string fingerprint_;
  std::vector<Rule> task_readers_;
};

// The ACLs as they apply to one caller.
class Approver {
 public:
  Approver(std::shared_ptr<const Acls> acls,
           std::optional<std::string> principal)
      : acls_(std::move(acls)), principal_(std::move(principal)) {}

  bool Allows(Action action, Name object = std::nullopt) const {
    return acls_->Allows(action, principal(), object);
  }
  bool AllowsEverything(Action action) const {
    return acls_->AllowsEverything(action, principal());
  }

  const Acls& acls() const { return *acls_; }
  Name principal() const {
    return principal_ ? Name(*principal_) : std::nullopt;
  }

 private:
  std::shared_ptr<const Acls> acls_;
  std::optional<std::string> principal_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_ACLS_H_
