// What Quorate's master and agent do with a flag of Mesos.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_FLAG_VERDICTS_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_FLAG_VERDICTS_H_

#include <string>
#include <vector>

#include "core/cli/migration/check/findings.h"
#include "core/cli/migration/file/export_file.h"

namespace quorate::cli::commands {

// A migration::FlagJudge. Of the flags that are implemented, it checks only the
// values that name a feature; others may name files on another host.
migration::FlagVerdict JudgeMesosFlag(bool of_agent, const std::string& name,
                                      const std::string& value);

// Finds the flags of an export's servers that are wrong only together.
std::vector<migration::Finding> JudgeFlagCombinations(
    const migration::Export& file);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_FLAG_VERDICTS_H_
