// Shows the findings of a check.

#ifndef QUORATE_CORE_CLI_MIGRATION_CHECK_REPORT_H_
#define QUORATE_CORE_CLI_MIGRATION_CHECK_REPORT_H_

#include <string>
#include <vector>

#include "core/cli/migration/check/findings.h"

namespace quorate::migration {

// For a terminal. Findings that differ only in their objects share a paragraph,
// which names the first few. The last line has the counts.
std::vector<std::string> FindingsAsLines(const std::vector<Finding>& findings);

// {"blockers": [...], "warnings": [...]}, with the `object`, `reason` and
// `remedy` of each.
std::string FindingsAsJson(const std::vector<Finding>& findings);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_CHECK_REPORT_H_
