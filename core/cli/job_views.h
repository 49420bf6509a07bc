// What `mesos jobs` prints, from the responses of Chronos.

#ifndef QUORATE_CORE_CLI_JOB_VIEWS_H_
#define QUORATE_CORE_CLI_JOB_VIEWS_H_

#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/protocol/client/jobs.h"

namespace quorate::cli {

std::vector<std::string> JobLines(const client::JobSummaryList& summary);

std::vector<std::string> RunLines(const client::RunList& history);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_JOB_VIEWS_H_
