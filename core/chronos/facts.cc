#include "core/chronos/facts.h"

#include <algorithm>
#include <chrono>

#include "core/base/json/writer.h"

namespace quorate::chronos {

std::string FactsJson(const ChronosOptions& options, const JobTable& table,
                      const rights::Caller& caller) {
  constexpr io::Duration kUnit = std::chrono::milliseconds(1);
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("mesosRole").String(options.mesos.role);
  out.Key("declineOfferMs").Int(options.mesos.decline_duration / kUnit);
  out.Key("failureRetryMs").Int(options.runs.retry_delay / kUnit);
  out.Key("unreachableTimeoutMs").Int(options.runs.unreachable_timeout / kUnit);
  out.Key("disableAfterFailures").Int(options.runs.disable_after_failures);
  out.Key("taskCpus").Double(options.defaults.cpus);
  out.Key("taskMem").Double(options.defaults.mem);
  out.Key("taskDisk").Double(options.defaults.disk);
  out.Key("taskEpsilon").String(options.defaults.epsilon);
  out.Key("jobs").StartObject();
  for (const auto& [name, job] : table.jobs()) {
    if (!caller.May(rights::Right::kRead, name)) continue;
    const std::string& role = job.definition.role();
    out.Key(name).StartObject().Key("role").String(
        role.empty() ? caller.RoleOfJob(name, options.mesos.role) : role);
    out.Key("waitingRuns")
        .Int(job.CountRuns(Run::QUEUED) + job.CountRuns(Run::RETRYING));
    if (const auto& times = job.state.durations_ms(); !times.empty()) {
      const auto [least, most] =
          std::minmax_element(times.begin(), times.end());
      out.Key("run").StartObject().Key("shortestMs").Int(*least);
      out.Key("longestMs").Int(*most).EndObject();
    }
    out.EndObject();
  }
  out.EndObject().EndObject();
  return text;
}

}  // namespace quorate::chronos
