// What `mesos migrate status` shows.

#ifndef QUORATE_CORE_CLI_MIGRATION_PROGRESS_REPORT_H_
#define QUORATE_CORE_CLI_MIGRATION_PROGRESS_REPORT_H_

#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/cli/migration/progress/cluster_index.h"
#include "core/cli/migration/progress/next_step.h"

namespace quorate::migration {

// {"counts": {"agents": {"exported": 3, "old": 2, "new": 1}, ...},
//  "apps": {"/web": {"exported": 2, "old": 1, "new": 1}, ...},
//  "agents": {"node1": "new", ...},
//  "differences": ["..."],
//  "next": {"description": "...", "host": "", "commands": [], "done": false}}
json::Value ProgressReport(const Migration& migration, const NextStep& next);
// {"unreadable": "...", "next": {...}}
json::Value ReportWithoutQuorate(const std::string& cause,
                                 const NextStep& next);

// Formats the report for a terminal. Every line but a command is a comment of
// the shell, so pasting too much does no harm.
std::vector<std::string> ProgressLines(const json::Value& report);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_PROGRESS_REPORT_H_
