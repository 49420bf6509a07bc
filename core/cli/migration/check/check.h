// Finds what in an export would not work in Quorate, and what to expect of the
// move. It runs the validators of Marathon, Chronos, the master and the agent.

#ifndef QUORATE_CORE_CLI_MIGRATION_CHECK_CHECK_H_
#define QUORATE_CORE_CLI_MIGRATION_CHECK_CHECK_H_

#include <vector>

#include "core/cli/migration/check/findings.h"
#include "core/cli/migration/file/export_file.h"

namespace quorate::migration {

// The blockers come first.
std::vector<Finding> CheckExport(const Export& file, const FlagJudge& judge);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_CHECK_CHECK_H_
