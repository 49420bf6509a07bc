// The rules as they apply to the sender of one request.
//
//   if (caller.May(Right::kRead, app.id)) ...
//   RETURN_IF_ERROR(caller.Check(Right::kDeploy, app.id));
//   RETURN_IF_ERROR(caller.CheckBounds(app.id, demands));
//
// Errors are PermissionDenied, except those of CheckShare. None depends on
// whether an id exists.

#ifndef QUORATE_CORE_SECURITY_RIGHTS_CALLER_H_
#define QUORATE_CORE_SECURITY_RIGHTS_CALLER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/budget/shares.h"
#include "core/security/rights/right.h"

namespace quorate::rights {

class Demands;
struct Rules;
struct Team;

// A copyable snapshot, which a reload of the rules does not change.
class Caller {
 public:
  // May do everything.
  Caller() = default;
  // May do everything if `rules` is null.
  Caller(std::shared_ptr<const Rules> rules,
         std::optional<std::string> principal);

  const std::optional<std::string>& principal() const { return principal_; }

  bool MayAll(Right right) const { return overall_ >= right; }
  bool May(Right right, absl::string_view id) const;
  // Whether May holds for `group` or for any id below it.
  bool MayBelow(Right right, absl::string_view group) const;

  absl::Status Check(Right right, absl::string_view id) const;
  // `id` matters only for the scopes kId and kBelow.
  absl::Status Check(Need need, absl::string_view id = "") const;
  // Fails unless the caller may deploy `id` with these demands. An overall
  // administrator has no bounds.
  absl::Status CheckBounds(absl::string_view id, const Demands& demands) const;
  // Fails unless the caller may have the keys of the public certificates.
  absl::Status CheckFetchKeys() const;

  // The role of a job, app or pod that names none, for every caller. That
  // is `usual`, unless its team has only other roles: then it is the one with
  // the team's name, or else the first in alphabetical order.
  std::string RoleOfJob(absl::string_view name, const std::string& usual) const;

  // The principal of the follower of the project `id`. It may deploy for the
  // project's team, or anything if no team owns `id`.
  std::string FollowerOf(absl::string_view id) const;
  // Another caller under the same rules.
  Caller As(std::string principal) const {
    return {rules_, std::move(principal)};
  }

  // The party that pays for the caller's requests and streams. For a member of
  // several teams, that is the first one in alphabetical order.
  budget::Party party() const;
  // The party that pays for the server's own work on `id`, whoever the caller
  // is.
  budget::Party PartyOf(absl::string_view id) const;
  // For a change to `ids` that adds `amount` to a pool which holds `total`.
  // ResourceExhausted unless that fits the share of each of their teams. An
  // overall administrator may fill the pool. `held_by` is called only if the
  // pool is crowded.
  absl::Status CheckShare(
      const std::vector<std::string>& ids, const budget::Pool& pool,
      size_t total, size_t amount,
      const std::function<size_t(const Team&)>& held_by) const;

  // The answer to GET /quorate/rights.
  std::string ToJson() const;

 private:
  struct Membership {
    const Team* team;
    Right right;
  };

  // Null unless the caller is in the team that owns `id`.
  const Membership* MembershipFor(absl::string_view id) const;
  absl::Status Lacks(Right right, absl::string_view object) const;

  std::shared_ptr<const Rules> rules_;
  std::optional<std::string> principal_;
  Right overall_ = Right::kAdminister;
  std::vector<Membership> memberships_;
};

// The error for a refusal that Caller cannot word itself.
absl::Status NotAuthorized(absl::string_view reason);

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_CALLER_H_
