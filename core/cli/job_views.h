// What `mesos jobs` prints, from the responses of Chronos.

#ifndef QUORATE_CORE_CLI_JOB_VIEWS_H_
#define QUORATE_CORE_CLI_JOB_VIEWS_H_

#include <string>
#include <vector>

#include "core/json/value.h"

namespace quorate::cli {

// `summary` is the body of GET /v1/scheduler/jobs/summary.
std::vector<std::string> JobLines(const json::Value& summary);

// `history` is the body of GET /v1/scheduler/job/NAME/runs.
std::vector<std::string> RunLines(const json::Value& history);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_JOB_VIEWS_H_
