// What `mesos jobs` prints, from the responses of Chronos.

#ifndef QUORATE_CORE_CLI_JOB_VIEWS_H_
#define QUORATE_CORE_CLI_JOB_VIEWS_H_

#include <string>
#include <vector>

#include "core/client/jobs.h"
#include "core/json/value.h"

namespace quorate::cli {

std::vector<std::string> JobLines(const client::JobSummaryList& summary);

std::vector<std::string> RunLines(const client::RunList& history);

// The released forms, which take JSON.
[[deprecated]] inline std::vector<std::string> JobLines(
    const json::Value& summary) {
  return JobLines(client::As<client::JobSummaryList>(summary));
}
[[deprecated]] inline std::vector<std::string> RunLines(
    const json::Value& history) {
  return RunLines(client::As<client::RunList>(history));
}

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_JOB_VIEWS_H_
