#include "core/chronos/job/job_lint.h"

#include <algorithm>
#include <utility>

#include "core/chronos/job/job_reader.h"
#include "core/protocol/launch_spec/lint.h"

namespace quorate::chronos {

std::vector<std::string> LintJob(const JobDefinition& job) {
  std::set<std::string> codes;
  return LintJob(job, codes);
}

std::vector<std::string> LintJob(const JobDefinition& job,
                                 std::set<std::string>& codes) {
  std::vector<std::string> problems;
  const auto add = [&](const char* code, const std::vector<std::string>& more) {
    if (!more.empty()) codes.insert(code);
    problems.insert(problems.end(), more.begin(), more.end());
  };
  if (const auto schedule = ScheduleOf(job);
      schedule.ok() && *schedule && (*schedule)->RepeatsWithinASecond()) {
    add("short-period",
        {"a job starts about once a second at most, so a shorter period "
         "produces missed runs; use PT1S or more"});
  }
  if (job.gpus() > 0) {
    add("gpu-needs-cdi",
        {"on an agent without CDI files, it starts with no GPU of its own; "
         "check that QUORATE_GPUS is set in its tasks"});
  }
  for (const std::string& uri : job.uris())
    add("unsupported-uri", launch_spec::LintUri(uri));
  for (const Fetch& fetch : job.fetch()) {
    add("unsupported-uri",
        launch_spec::LintUri(fetch.uri(), fetch.output_file()));
  }
  if (job.container().parameters().empty()) return problems;
  if (job.container().type() != Container::DOCKER) {
    add("ignored-parameters",
        {"'container.parameters' have no effect unless the type is DOCKER"});
    return problems;
  }
  std::vector<std::pair<std::string, std::string>> parameters;
  for (const KeyValue& pair : job.container().parameters()) {
    parameters.emplace_back(pair.key(), pair.value());
  }
  add("unsupported-parameter", launch_spec::LintDockerParameters(parameters));
  return problems;
}

}  // namespace quorate::chronos
