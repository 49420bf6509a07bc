// The text that `mesos apps` and `mesos deploy` print for the API's answers.
// It has no control characters, whatever the answers hold.

#ifndef QUORATE_CORE_MARATHON_CLIENT_LINES_H_
#define QUORATE_CORE_MARATHON_CLIENT_LINES_H_

#include <string>
#include <vector>

#include "core/json/value.h"

namespace quorate::marathon::client {

// Returns a JSON string without the control characters of a terminal.
std::string PrintableText(const json::Value& value);

// A table for the answer of GET /v2/quorate/apps, followed by the warnings.
std::vector<std::string> AppsLines(const json::Value& answer);

// For an item of /v2/quorate/apps, or of the `changes` of a dry run.
std::vector<std::string> WarningLines(const json::Value& item);

// For the answer to a request with dryRun=true.
std::vector<std::string> ChangeLines(const json::Value& dry_run);
std::vector<std::string> StepLines(const json::Value& dry_run);

// For an item of /v2/quorate/apps: "/web: 2 of 3 running, 1 healthy; <reason>".
std::string SummaryLine(const json::Value& summary);

}  // namespace quorate::marathon::client

#endif  // QUORATE_CORE_MARATHON_CLIENT_LINES_H_
