// The id under which a v0 executor addresses its agent.
//
// A driver cannot present a token, but it sends every message to the id in
// MESOS_SLAVE_PID. If executors must authenticate, that id therefore holds the
// executor's token: "slave(1)~TOKEN".

#ifndef QUORATE_CORE_FRAMEWORK_V0_AGENT_ID_H_
#define QUORATE_CORE_FRAMEWORK_V0_AGENT_ID_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "core/framework/v0/options.h"
#include "core/security/auth/token.h"

namespace quorate::v0 {

// Returns the id for the custom executor of `claims`. `security` may be null.
std::string AgentIdFor(const Options& options, const auth::Config* security,
                       const auth::ExecutorClaims& claims);

// These return the two parts of an id. The token may be empty.
absl::string_view WithoutToken(absl::string_view id);
absl::string_view TokenIn(absl::string_view id);

// Removes the token from MESOS_SLAVE_PID, for a container that inherits an
// executor's environment.
void RemoveTokenFromPid(std::map<std::string, std::string>* environment);

// Turns "/slave(1)~TOKEN/api/v1" into "/slave(1)/api/v1", and returns any other
// path as it is. The v1 executor library of libmesos builds its URLs from
// MESOS_SLAVE_PID too, but sends its token in a header.
std::string PathWithoutToken(std::string path);

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_AGENT_ID_H_
