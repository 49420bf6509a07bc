// Whether a caller's rights and its team's bounds allow a change to a job.
// Every error is PermissionDenied.

#ifndef QUORATE_CORE_CHRONOS_HTTP_AUTHORIZATION_H_
#define QUORATE_CORE_CHRONOS_HTTP_AUTHORIZATION_H_

#include <string>

#include "absl/status/status.h"
#include "core/chronos/engine/job_table.h"
#include "core/security/rights/caller.h"

namespace quorate::chronos {

// For storing `job`, and for running it with other arguments. `default_user`
// runs a job that names no user.
absl::Status AuthorizeDefinition(const rights::Caller& caller,
                                 const JobTable& table,
                                 const JobDefinition& job,
                                 const std::string& default_user);

// Deleting a job changes the parents or the schedule of its children.
absl::Status AuthorizeDeletion(const rights::Caller& caller,
                               const JobTable& table, const std::string& name);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_HTTP_AUTHORIZATION_H_
