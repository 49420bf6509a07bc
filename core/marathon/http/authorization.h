// Whether a caller's rights and its team's bounds allow a change.

#ifndef QUORATE_CORE_MARATHON_HTTP_AUTHORIZATION_H_
#define QUORATE_CORE_MARATHON_HTTP_AUTHORIZATION_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/definitions/catalog/catalog.h"
#include "core/definitions/catalog/change.h"
#include "core/security/rights/caller.h"

namespace quorate::marathon {

// PermissionDenied unless the caller may make all of `change` to `catalog`.
// Scaling or restarting a definition is allowed whatever it asks for.
// `default_user` runs the tasks that name no user.
absl::Status Authorize(const rights::Caller& caller, const Catalog& catalog,
                       const Change& change, const std::string& default_user);

// Whether the caller has `right` for all apps and pods of `change` or, if there
// are none, for its deepest group.
bool MayAllOf(const rights::Caller& caller, rights::Right right,
              const Change& change);

// `change`, extended to remove what the caller may not read below `group`.
Change HidingOthers(const rights::Caller& caller, const Catalog& catalog,
                    Change change, const std::string& group);

// Replaces the ids of the apps and pods that the caller may not read.
std::string WithoutOthersIds(const rights::Caller& caller,
                             const Catalog& catalog, absl::string_view text);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_AUTHORIZATION_H_
