// The names and scopes of the secrets that the masters store.
//
// The secret "shop/web/password" has the scope "shop/web". It is for the tasks
// whose scope is "shop/web" or lies below it.

#ifndef QUORATE_CORE_SECURITY_AUTH_SECRET_NAME_H_
#define QUORATE_CORE_SECURITY_AUTH_SECRET_NAME_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::auth {

inline constexpr size_t kMaxSecretNameBytes = 255;
inline constexpr size_t kMaxStoredSecretBytes = 512 << 10;

// The task label that gives a task's scope. If there are several, the last one
// counts. Without one, the scope is the task's role.
inline constexpr char kSecretScopeLabel[] = "QUORATE_SECRET_SCOPE";

// The stored secret "registry:TEAM/HOST" is a registry login; TEAM is empty for
// the cluster's. The name is not valid, so no task or route of secrets can ask
// for it. An agent gets a task's logins under the prefix alone.
inline constexpr char kRegistryLoginPrefix[] = "registry:";

// Whether `scope` is one or more components, joined by '/'.
bool IsSecretScope(absl::string_view scope);
// InvalidArgument, with the rule, unless `name` is a scope, '/' and a
// component.
absl::Status CheckSecretName(absl::string_view name);
// What precedes the last '/'.
absl::string_view ScopeOfSecret(absl::string_view name);
// Whether `inner` is `outer` or lies below it.
bool ScopeIncludes(absl::string_view outer, absl::string_view inner);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_SECRET_NAME_H_
