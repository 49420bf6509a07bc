// What `mesos show` and `mesos why` print about an app, a pod or a job.

#ifndef QUORATE_CORE_CLI_WORKLOADS_WORKLOAD_VIEWS_H_
#define QUORATE_CORE_CLI_WORKLOADS_WORKLOAD_VIEWS_H_

#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/cli/workloads/names.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli {

// The state of an app or a pod, with each cause that keeps it from running as
// defined, its last failure and its warnings.
std::vector<std::string> WhyAppLines(const Workload& app);

std::vector<std::string> WhyJobLines(const Workload& job,
                                     const client::Job& definition,
                                     const client::RunList& history);

// `of_host` is about the host of the last failure or attempt.
std::vector<std::string> WhyAppLines(const Workload& app,
                                     const problems::Obstacles& of_host);
std::vector<std::string> WhyJobLines(const Workload& job,
                                     const client::Job& definition,
                                     const client::RunList& history,
                                     const problems::Obstacles& of_host);

// The main fields of any definition, one in a line.
std::vector<std::string> DefinitionLines(const json::Value& definition);

// `answer` is the checked one of an app's /tasks or a pod's ::status.
std::vector<std::string> InstanceLines(const json::Value& answer);
// Also marks the tasks whose ids are in `canaries`.
std::vector<std::string> InstanceLines(
    const json::Value& answer, const std::vector<std::string>& canaries);
// Also says that the state of the `suspected` tasks is not known.
std::vector<std::string> InstanceLines(
    const json::Value& answer, const std::vector<std::string>& canaries,
    const std::vector<std::string>& suspected);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WORKLOADS_WORKLOAD_VIEWS_H_
