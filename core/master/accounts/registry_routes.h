// The routes that list, store and remove the logins for image registries. A
// login is a stored secret; see auth::kRegistryLoginPrefix.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_REGISTRY_ROUTES_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_REGISTRY_ROUTES_H_

#include <string>

#include "absl/status/status.h"
#include "core/master/accounts/login_checks.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

void AddRegistryRoutes(Dispatch& dispatch, Context& context,
                       LoginChecks& checks);

// A later write is durable only if the removal is.
absl::Status EraseRegistryLogins(Context& context, const std::string& team);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_REGISTRY_ROUTES_H_
