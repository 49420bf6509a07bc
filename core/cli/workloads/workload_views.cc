#include "core/cli/workloads/workload_views.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/text/table.h"
#include "core/cli/deploy/lines.h"
#include "core/definitions/json/text.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli {
namespace {

using json::Value;

std::string HealthText(const client::AppTask& task) {
  if (task.restarting) return "no";
  if (task.health.empty() || task.unchecked) return "";
  return std::ranges::all_of(task.health, &client::HealthResult::alive) ? "yes"
                                                                        : "no";
}

std::string HealthText(const client::PodTask& task) {
  if (task.conditions.empty()) return "";
  return task.conditions.front().value == "true" ? "yes" : "no";
}

std::string RestartsText(const client::AppTask& task) {
  if (task.restarts == 0) return "";
  return absl::StrCat(task.restarting ? " (restarting, " : " (", task.restarts,
                      task.restarts == 1 ? " restart)" : " restarts)");
}

std::string RunText(const client::Run& run) {
  const std::string reason = Printable(run.reason);
  return absl::StrCat("the run of ", Printable(run.due), ": ",
                      Printable(run.outcome), reason.empty() ? "" : ": ",
                      reason);
}

std::string OutputLine(const std::string& name,
                       const problems::Obstacles& of_host) {
  const std::string advice =
      problems::AdviceUnless(of_host, "  $ shows its output",
                             problems::Remedy::kShowOutput, Printable(name));
  return advice.empty() ? "  its output is on a host that does not answer"
                        : advice;
}

}  // namespace

std::vector<std::string> WhyAppLines(const Workload& app) {
  return WhyAppLines(app, {});
}

std::vector<std::string> WhyJobLines(const Workload& job,
                                     const client::Job& definition,
                                     const client::RunList& history) {
  return WhyJobLines(job, definition, history, {});
}

std::vector<std::string> WhyAppLines(const Workload& app,
                                     const problems::Obstacles& of_host) {
  answers::AppSummary summary = app.app();
  const std::string reason =
      Printable(std::exchange(*summary.mutable_reason(), ""));
  std::vector<std::string> lines = {absl::StrCat(
      SummaryLine(summary), " (", Printable(summary.status()), ")")};
  if (!reason.empty()) lines.push_back("  " + reason);
  const std::string& cause = summary.queue_cause();
  if (cause == "no_offers") {
    lines.emplace_back(
        "  'mesos why marathon' tells why Marathon gets no offers");
  } else if (cause == "no_host") {
    lines.emplace_back(
        "  if this lasts, 'mesos why marathon' tells why no host is available");
  }
  if (summary.has_last_task_failure()) {
    const answers::TaskFailure& failure = summary.last_task_failure();
    lines.push_back(absl::StrCat(
        "  a task last failed at ", Printable(failure.timestamp()), " on ",
        Printable(failure.host()), ": ", Printable(failure.message())));
    lines.push_back(OutputLine(failure.task_id(), of_host));
  }
  for (std::string& line : WarningLines(summary)) {
    lines.push_back(std::move(line));
  }
  return lines;
}

std::vector<std::string> WhyJobLines(const Workload& job,
                                     const client::Job& definition,
                                     const client::RunList& history,
                                     const problems::Obstacles& of_host) {
  const client::JobSummary summary = job.job();
  std::vector<std::string> lines = {
      absl::StrCat(job.FullName(), ": ", Printable(summary.state))};
  if (summary.disabled) {
    lines.emplace_back("  it is disabled; deploy it without 'disabled'");
  } else if (!summary.parents.empty()) {
    lines.push_back(
        "  it runs after its parents " +
        Printable(absl::StrCat("[\"", absl::StrJoin(summary.parents, "\",\""),
                               "\"]")));
  } else if (summary.next_run.empty()) {
    lines.emplace_back("  its schedule has no further run");
  } else {
    lines.push_back("  it is next due at " + Printable(summary.next_run));
  }
  if (history.runs.empty()) return lines;
  const client::Run& last = history.runs.front();
  lines.push_back("  " + RunText(last));
  if (last.outcome == "queued") {
    lines.push_back(Printable(absl::StrCat(
        "  it needs an agent with ", TextOf(definition.cpus), " cpus, ",
        TextOf(definition.mem), " MiB of memory and ", TextOf(definition.disk),
        " MiB of disk free",
        definition.constraints.items().empty()
            ? ""
            : " that meets " + json::ToText(definition.constraints),
        "; see 'mesos agents' and 'mesos why chronos'")));
  }
  if (!last.attempts.empty())
    lines.push_back(OutputLine(job.FullName(), of_host));
  return lines;
}

std::vector<std::string> DefinitionLines(const Value& definition) {
  constexpr size_t kMaxBytes = 300;
  std::vector<std::string> lines;
  for (const char* key :
       {"version", "cmd", "args", "command", "schedule", "cron", "parents",
        "container", "containers", "cpus", "mem", "user", "runAsUser", "role",
        "portDefinitions", "constraints", "healthChecks", "labels"}) {
    const Value& value = definition[key];
    const std::string text = value.is_string() ? std::string(value.AsString())
                             : value.is_number()
                                 ? absl::StrCat(value.AsDouble())
                                 : json::ToText(value);
    if (value.is_null() || text.empty() || text == "[]" || text == "{}")
      continue;
    lines.push_back(absl::StrFormat(
        "%-16s %s", key,
        Printable(marathon::Abbreviate(
            absl::StrReplaceAll(text, {{"\n", "\\n"}}), kMaxBytes))));
  }
  return lines;
}

std::vector<std::string> InstanceLines(const Value& answer) {
  return InstanceLines(answer, {});
}

std::vector<std::string> InstanceLines(
    const Value& answer, const std::vector<std::string>& canaries) {
  return InstanceLines(answer, canaries, {});
}

std::vector<std::string> InstanceLines(
    const Value& answer, const std::vector<std::string>& canaries,
    const std::vector<std::string>& suspected) {
  const auto is_suspected = [&](const auto& task) {
    return std::ranges::count(suspected, task.id) > 0;
  };
  const auto health_of = [&](const auto& task) {
    return is_suspected(task) || task.state == "TASK_UNREACHABLE"
               ? "unknown"
               : HealthText(task);
  };
  const auto state_of = [&](const auto& task) {
    return (is_suspected(task) ? "host is silent" : Printable(task.state)) +
           (std::ranges::count(canaries, task.id) > 0 ? " (canary)" : "");
  };
  Table table(
      {{"TASK"}, {"HOST"}, {"PORTS"}, {"STATE"}, {"HEALTHY"}, {"STARTED"}});
  for (const client::AppTask& task :
       client::As<client::AppTaskList>(answer).tasks) {
    table.Add({Printable(task.id), Printable(task.host),
               absl::StrJoin(task.ports, ","),
               state_of(task) + RestartsText(task), health_of(task),
               Printable(task.started_at)});
  }
  for (const client::PodInstance& instance :
       client::As<client::PodStatus>(answer).instances) {
    for (const client::PodTask& task : instance.tasks) {
      std::vector<int64_t> ports;
      for (const client::PodEndpoint& endpoint : task.endpoints) {
        if (endpoint.host_port) ports.push_back(*endpoint.host_port);
      }
      table.Add({Printable(task.id), Printable(instance.host),
                 absl::StrJoin(ports, ","), state_of(task), health_of(task),
                 Printable(task.since)});
    }
  }
  return table.Lines();
}

}  // namespace quorate::cli
