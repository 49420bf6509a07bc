// The text that `mesos apps` and `mesos deploy` print for the API's answers.
// It has no control characters, whatever the answers hold.

#ifndef QUORATE_CORE_CLI_DEPLOY_LINES_H_
#define QUORATE_CORE_CLI_DEPLOY_LINES_H_

#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/base/text/table.h"
#include "core/protocol/client/deployments.h"

namespace quorate::answers {
class AppList;
class AppSummary;
class DeploymentProgress;
}  // namespace quorate::answers

namespace quorate::cli {

// A table for the answer of GET /v2/quorate/apps, followed by the warnings.
std::vector<std::string> AppsLines(const answers::AppList& answer);

std::vector<std::string> WarningLines(const answers::AppSummary& app);
std::vector<std::string> WarningLines(const client::Change& change);

// Joins those of such lines that differ only in their app, as in
// "warning: /shop/a, /shop/b: TEXT".
std::vector<std::string> JoinWarnings(const std::vector<std::string>& lines);

std::string FieldChangeLine(const client::FieldChange& field);
std::vector<std::string> ChangeLines(const client::DryRun& dry_run);
std::vector<std::string> StepLines(const client::DryRun& dry_run);
// Names the services that stay stopped, and those that a file starts.
std::vector<std::string> StopLines(const client::DryRun& dry_run,
                                   bool is_of_file);

// "/a, /b, /c, /d, /e and 7 more".
std::string SomeOf(const std::vector<std::string>& ids);
// Says whose deployment is in the way, since when, and on which services.
std::string LockText(const answers::DeploymentProgress& running);

// "/web: 2 of 3 running, 1 healthy; <reason>".
std::string SummaryLine(const answers::AppSummary& summary);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DEPLOY_LINES_H_
