// Decides which roles a framework asks the master for, and finds out which of
// them the master refuses.
//
// The driver subscribes with --mesos_role alone, because the refusal of a
// SUBSCRIBE is final. UPDATE_FRAMEWORK adds the other roles. The master accepts
// or refuses that call as a whole, so a refused set is halved until one role
// remains:
//
//   if (const auto wanted = roles.NextUpdate()) SendUpdateFramework(*wanted);
//   ...
//   roles.OnAnswer(status);

#ifndef QUORATE_CORE_SCHEDULER_ROLES_H_
#define QUORATE_CORE_SCHEDULER_ROLES_H_

#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"

namespace quorate::scheduler {

class Roles {
 public:
  using Set = std::set<std::string>;

  explicit Roles(std::string base) : base_(std::move(base)) { OnSubscribed(); }

  // Asks for `role` unless the master has granted it. A role that was refused
  // is tried once more.
  void Want(const std::string& role);
  // The master has only the base role now. The others are asked for again.
  void OnSubscribed();

  // All roles of the next UPDATE_FRAMEWORK call. No value if none is needed, or
  // until the last one is answered.
  std::optional<Set> NextUpdate();
  // Unavailable has the call repeated. Any other error is a refusal.
  void OnAnswer(const absl::Status& answer);

  bool IsGranted(const std::string& role) const {
    return granted_.contains(role);
  }
  // With the master's reasons. A role stays here until it is granted.
  const std::map<std::string, std::string>& refused() const { return refused_; }

 private:
  static constexpr size_t kNoLimit = std::numeric_limits<size_t>::max();

  void DropGrants();

  const std::string base_;
  Set granted_;
  Set pending_;
  std::map<std::string, std::string> refused_;
  std::optional<Set> asked_;  // What the unanswered call adds to `granted_`.
  size_t limit_ = kNoLimit;   // On the roles that one call adds.
  // The role that the last call has added in vain, and the master's reason. It
  // is to blame only if a call with just the granted roles still succeeds.
  std::optional<std::pair<std::string, std::string>> suspect_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_ROLES_H_
