// What a new team owns and may ask for.

#ifndef QUORATE_CORE_SECURITY_RIGHTS_DEFAULT_TEAM_H_
#define QUORATE_CORE_SECURITY_RIGHTS_DEFAULT_TEAM_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::rights {

// A team of --rights without members. It may run confined containers in its own
// groups, role and networks. `name` has lower-case letters, digits and '-'.
std::string DefaultTeamJson(absl::string_view name);

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_DEFAULT_TEAM_H_
