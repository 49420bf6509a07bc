#include "core/chronos/http/views.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/message.h"
#include "core/base/json/copy.h"
#include "core/chronos/job/job_reader.h"
#include "core/chronos/job/job_writer.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

using json::JsonWriter;

struct Figure {
  absl::string_view name;
  std::optional<double> quantile;  // Absent for the mean.
};

constexpr Figure kFigures[] = {
    {"75thPercentile", 0.75}, {"95thPercentile", 0.95},
    {"98thPercentile", 0.98}, {"99thPercentile", 0.99},
    {"median", 0.5},          {"mean", std::nullopt}};

// Quantiles use the nearest rank.
double SecondsOf(const Job& job, const Figure& figure) {
  std::vector<Millis> durations(job.state.durations_ms().begin(),
                                job.state.durations_ms().end());
  if (durations.empty()) return 0;
  const auto count = static_cast<double>(durations.size());
  if (!figure.quantile) {
    return std::accumulate(durations.begin(), durations.end(), 0.0) / count /
           kSecond;
  }
  std::sort(durations.begin(), durations.end());
  const auto rank = static_cast<size_t>(std::ceil(*figure.quantile * count));
  return static_cast<double>(durations[rank - 1]) / kSecond;
}

// The API shows an unknown time as the empty string.
std::string TimeText(Millis time) { return time == 0 ? "" : FormatTime(time); }

std::string ScheduleText(const Job& job) {
  return job.schedule && job.definition.cron().empty()
             ? job.schedule->Text(job.cursor())
             : "";
}

absl::StatusOr<json::Value> DefinitionValue(const JobDefinition& job,
                                            absl::string_view schedule) {
  std::string text;
  JsonWriter out(&text);
  WriteJobMembers(job, schedule, out.StartObject());
  out.EndObject();
  return json::Parse(text);
}

absl::string_view LastStatus(const Job& job) {
  if (job.state.errors_since_last_success() > 0) return "failure";
  return job.state.success_count() > 0 ? "success" : "fresh";
}

absl::string_view Activity(const Job& job) {
  if (job.CountRuns(Run::RUNNING) > 0) return "running";
  return job.open_runs.empty() ? "idle" : "queued";
}

std::vector<const Run*> NewestFirst(const Job& job, size_t limit = SIZE_MAX) {
  std::vector<const Run*> runs;
  for (const auto& [number, run] : job.history) runs.push_back(&run);
  for (const auto& [number, run] : job.open_runs) runs.push_back(&run);
  std::sort(runs.begin(), runs.end(), [](const Run* a, const Run* b) {
    return a->number() > b->number();
  });
  runs.resize(std::min(runs.size(), limit));
  return runs;
}

std::string OutcomeOf(const Run& run) {
  return absl::AsciiStrToLower(Run::State_Name(run.state()));
}

void WriteAttempt(const Attempt& attempt, absl::string_view url_prefix,
                  JsonWriter& out) {
  const std::string sandbox =
      absl::StrCat("/frameworks/", attempt.framework_id(), "/executors/",
                   attempt.task_id(), "/runs/latest");
  out.StartObject().Key("taskId").String(attempt.task_id());
  out.Key("attempt").Int(attempt.number());
  out.Key("state").String(attempt.state().empty() ? "TASK_STAGING"
                                                  : attempt.state());
  out.Key("message").String(attempt.message());
  out.Key("agentId").String(attempt.agent_id());
  out.Key("host").String(attempt.hostname());
  out.Key("launched").String(TimeText(attempt.launched_ms()));
  out.Key("started").String(TimeText(attempt.started_ms()));
  out.Key("ended").String(TimeText(attempt.ended_ms()));
  out.Key("sandbox").StartObject().Key("path").String(sandbox);
  out.Key("url").String(
      absl::StrCat(url_prefix, attempt.agent_address(),
                   "/files/browse?path=", http::PercentEncode(sandbox)));
  out.EndObject().EndObject();
}

std::string ReasonOf(const Job& job, const Run& run) {
  if (job.IsBlockedBy(run)) {
    return "its host is silent, and no other run starts until this one is "
           "known to have ended; " +
           RemedyForSilentHost(LastAttempt(run));
  }
  if (run.state() != Run::QUEUED) return run.reason();
  if (job.orphan && !job.definition.concurrent()) {
    return absl::StrCat(
        "an earlier run under this name may still be running on ",
        job.orphan->hostname(),
        IsOnSilentHost(*job.orphan) ? "; " + RemedyForSilentHost(*job.orphan)
                                    : "");
  }
  return absl::StrCat(
      job.volume_note,
      job.volume_note.empty() || job.wait_reason.empty() ? "" : "; ",
      job.wait_reason);
}

void WriteRun(const Job& job, const Run& run, absl::string_view url_prefix,
              JsonWriter& out) {
  out.StartObject().Key("number").Uint(run.number());
  out.Key("trigger").String(
      absl::AsciiStrToLower(Run::Trigger_Name(run.trigger())));
  out.Key("due").String(FormatTime(run.due_ms()));
  if (run.range_count() > 0) {
    out.Key("count").Int(run.range_count());
    out.Key("lastDue").String(FormatTime(run.range_last_ms()));
  }
  out.Key("outcome").String(OutcomeOf(run));
  out.Key("reason").String(ReasonOf(job, run));
  if (run.preemptions() > 0) out.Key("preemptions").Int(run.preemptions());
  out.Key("ended").String(TimeText(run.ended_ms()));
  if (!run.arguments().empty()) out.Key("arguments").String(run.arguments());
  if (!run.request_id().empty()) out.Key("requestId").String(run.request_id());
  out.Key("attempts").StartArray();
  for (const Attempt& attempt : run.attempts()) {
    WriteAttempt(attempt, url_prefix, out);
  }
  out.EndArray().EndObject();
}

void WriteTaskStatistics(const Job& job, const Attempt& attempt,
                         JsonWriter& out) {
  const Millis start = std::max(attempt.started_ms(), attempt.launched_ms());
  const Millis duration = std::max<Millis>(attempt.ended_ms() - start, 0);
  out.StartObject().Key("taskId").String(attempt.task_id());
  out.Key("jobName").String(job.name());
  out.Key("slaveId").String(attempt.agent_id());
  out.Key("startTime").String(TimeText(start));
  out.Key("endTime").String(TimeText(attempt.ended_ms()));
  out.Key("duration").Double(static_cast<double>(duration) / kSecond);
  out.Key("status").String(attempt.ended_ms() == 0              ? "Running"
                           : attempt.state() == "TASK_FINISHED" ? "Success"
                                                                : "Fail");
  out.EndObject();
}

void WriteJob(const Job& job, JsonWriter& out) {
  WriteJobMembers(job.definition, ScheduleText(job), out.StartObject());
  WriteCounters(job, out);
  out.EndObject();
}

}  // namespace

void WriteCounters(const Job& job, JsonWriter& out) {
  out.Key("successCount").Int(job.state.success_count());
  out.Key("errorCount").Int(job.state.error_count());
  out.Key("errorsSinceLastSuccess").Int(job.state.errors_since_last_success());
  out.Key("lastSuccess").String(TimeText(job.state.last_success_ms()));
  out.Key("lastError").String(TimeText(job.state.last_error_ms()));
}

std::string JobJson(const Job& job) {
  std::string text;
  JsonWriter out(&text);
  WriteJob(job, out);
  return text;
}

absl::StatusOr<std::string> JobChangeJson(const Job& job,
                                          const JobDefinition& posted) {
  ASSIGN_OR_RETURN(const std::optional<Schedule> schedule, ScheduleOf(posted));
  const bool continues = job.schedule && schedule.has_value() &&
                         job.schedule->IsContinuedBy(*schedule, job.cursor());
  const std::string current = ScheduleText(job);
  ASSIGN_OR_RETURN(const json::Value before,
                   DefinitionValue(job.definition, current));
  ASSIGN_OR_RETURN(
      const json::Value after,
      DefinitionValue(posted, continues ? current : posted.schedule()));
  json::Value::Object all = before.members();
  all.insert(after.members().begin(), after.members().end());
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("fields").StartArray();
  for (const auto& [key, value] : all) {
    if (json::ToText(before[key]) == json::ToText(after[key])) continue;
    out.StartObject().Key("path").String("/" + key);
    json::CopyJson(before[key], out.Key("before"));
    json::CopyJson(after[key], out.Key("after"));
    out.EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

std::string JobsJson(const std::vector<const Job*>& jobs) {
  std::string text;
  JsonWriter out(&text);
  out.StartArray();
  for (const Job* job : jobs) WriteJob(*job, out);
  out.EndArray();
  return text;
}

std::string SummaryJson(const JobTable& table, size_t recent,
                        const rights::Caller& caller) {
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("jobs").StartArray();
  for (const auto& [name, job] : table.jobs()) {
    if (!caller.May(rights::Right::kRead, name)) continue;
    const int running = job.CountRuns(Run::RUNNING);
    out.StartObject().Key("name").String(name);
    out.Key("status").String(LastStatus(job));
    out.Key("state").String(running > 0 ? absl::StrCat(running, " running")
                                        : std::string(Activity(job)));
    out.Key("schedule").String(ScheduleText(job));
    out.Key("parents").StartArray();
    for (const auto& parent : job.definition.parents()) out.String(parent);
    out.EndArray().Key("disabled").Bool(job.definition.disabled());
    out.Key("cron").String(job.definition.cron());
    out.Key("nextRun").String(TimeText(job.NextDue().value_or(0)));
    out.Key("missedCount").Int(job.state.missed_count());
    if (recent > 0) {
      out.Key("recent").StartArray();
      for (const Run* run : NewestFirst(job, recent)) {
        out.String(OutcomeOf(*run));
      }
      out.EndArray();
    }
    out.EndObject();
  }
  out.EndArray().EndObject();
  return text;
}

std::string PreviewJson(const Schedule& schedule, int limit) {
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("next").StartArray();
  for (const Millis time : schedule.Preview(schedule.Begin(), limit)) {
    out.String(FormatTime(time, schedule.zone()));
  }
  out.EndArray().EndObject();
  return text;
}

std::string NextRunsJson(const Job& job, int limit) {
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("name").String(job.name()).Key("next").StartArray();
  if (job.NextDue()) {
    for (const Millis time : job.schedule->Preview(job.cursor(), limit)) {
      out.String(FormatTime(time, job.schedule->zone()));
    }
  }
  out.EndArray().Key("waitingFor").StartArray();
  const ParentSet& set = job.state.parents();
  for (const std::string& parent : job.definition.parents()) {
    if (set.closed() || std::count(set.succeeded().begin(),
                                   set.succeeded().end(), parent) == 0) {
      out.String(parent);
    }
  }
  out.EndArray().Key("disabled").Bool(job.definition.disabled()).EndObject();
  return text;
}

std::string RunsJson(const Job& job, size_t limit,
                     absl::string_view url_prefix) {
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("name").String(job.name());
  out.Key("missedCount").Int(job.state.missed_count());
  out.Key("lostCount").Int(job.state.lost_count());
  out.Key("keepsRequestIds").Bool(true);
  out.Key("runs").StartArray();
  for (const Run* run : NewestFirst(job, limit)) {
    WriteRun(job, *run, url_prefix, out);
  }
  out.EndArray().EndObject();
  return text;
}

std::string JobStatisticsJson(const Job& job) {
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("histogram").StartObject();
  for (const Figure& figure : kFigures) {
    out.Key(figure.name).Double(SecondsOf(job, figure));
  }
  out.Key("count").Int(job.state.durations_ms_size()).EndObject();
  out.Key("taskStatHistory").StartArray();
  for (const Run* run : NewestFirst(job)) {
    for (int i = run->attempts_size() - 1; i >= 0; --i) {
      WriteTaskStatistics(job, run->attempts(i), out);
    }
  }
  out.EndArray().EndObject();
  return text;
}

absl::StatusOr<std::string> RankingJson(const JobTable& table,
                                        absl::string_view figure,
                                        const rights::Caller& caller) {
  const Figure* const chosen =
      std::find_if(std::begin(kFigures), std::end(kFigures),
                   [&](const Figure& known) { return known.name == figure; });
  if (chosen == std::end(kFigures)) {
    return absl::InvalidArgumentError(
        absl::StrCat("unknown statistic ", Quoted(figure),
                     "; use 75thPercentile, 95thPercentile, 98thPercentile, "
                     "99thPercentile, median or mean"));
  }
  std::vector<std::pair<double, absl::string_view>> ranking;
  for (const auto& [name, job] : table.jobs()) {
    if (!caller.May(rights::Right::kRead, name)) continue;
    ranking.emplace_back(SecondsOf(job, *chosen), name);
  }
  std::stable_sort(
      ranking.begin(), ranking.end(),
      [](const auto& a, const auto& b) { return a.first > b.first; });
  std::string text;
  JsonWriter out(&text);
  out.StartArray();
  for (const auto& [seconds, name] : ranking) {
    out.StartObject().Key("jobNameLabel").String(name);
    out.Key("time").Double(seconds).EndObject();
  }
  out.EndArray();
  return text;
}

// Job names have no character that either format would have to escape.
std::string GraphDot(const JobTable& table, const rights::Caller& caller) {
  std::string text = "digraph G {\n";
  for (const auto& [name, job] : table.jobs()) {
    if (!caller.May(rights::Right::kRead, name)) continue;
    absl::StrAppend(&text, "  \"", name, "\";\n");
    for (const std::string& child : table.ChildrenOf(name)) {
      if (!caller.May(rights::Right::kRead, child)) continue;
      absl::StrAppend(&text, "  \"", name, "\" -> \"", child, "\";\n");
    }
  }
  return text + "}\n";
}

std::string GraphCsv(const JobTable& table, const rights::Caller& caller) {
  std::string nodes;
  std::string links;
  for (const auto& [name, job] : table.jobs()) {
    if (!caller.May(rights::Right::kRead, name)) continue;
    absl::StrAppend(&nodes, "node,", name, ",", LastStatus(job), ",",
                    Activity(job), "\n");
    for (const std::string& child : table.ChildrenOf(name)) {
      if (!caller.May(rights::Right::kRead, child)) continue;
      absl::StrAppend(&links, "link,", name, ",", child, "\n");
    }
  }
  return nodes + links;
}

}  // namespace quorate::chronos
