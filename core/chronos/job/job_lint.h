// Finds the parts of a valid job that no agent can honour.

#ifndef QUORATE_CORE_CHRONOS_JOB_JOB_LINT_H_
#define QUORATE_CORE_CHRONOS_JOB_JOB_LINT_H_

#include <set>
#include <string>
#include <vector>

#include "core/chronos/job/job.pb.h"

namespace quorate::chronos {

// Returns a sentence for each problem. It may quote the user's text, including
// control characters.
std::vector<std::string> LintJob(const JobDefinition& job);
// Also adds their codes, such as "short-period".
std::vector<std::string> LintJob(const JobDefinition& job,
                                 std::set<std::string>& codes);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_JOB_JOB_LINT_H_
