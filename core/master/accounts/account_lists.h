// The JSON of the users and teams that a caller may see.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_LISTS_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_LISTS_H_

#include <string>

#include "core/base/http/message.h"
#include "core/master/state/context.h"
#include "core/security/rights/right.h"

namespace quorate::master {

// The caller's right over the cluster, or over a team if that is higher.
rights::Right RightOfCaller(const Context& context,
                            const http::Request& request,
                            const std::string& team = "");

// Whether one of the cluster's own programs logs in under this name, with a
// secret from its own files.
bool IsServiceLogin(const Context& context, const std::string& name);

std::string SessionJson(const Context& context, const http::Request& request);
// These two require --rights and a login.
std::string UsersJson(const Context& context, const http::Request& request);
std::string TeamsJson(const Context& context, const http::Request& request);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_ACCOUNT_LISTS_H_
