#include "core/chronos/metrics.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "core/protocol/monitoring/exposition.h"
#include "core/protocol/monitoring/help.h"

namespace quorate::chronos {
namespace {

constexpr monitoring::MetricHelp kChronosHelp[] = {
    {"chronos/jobs", "Jobs that are defined."},
    {"chronos/jobs_waiting_for_offers",
     "Jobs with a run that awaits an offer."},
    {"chronos/leader", "1 on the leader, otherwise 0."},
    {"chronos/notifications_dropped", "Notifications that were given up."},
    {"chronos/runs_failed", "Runs that failed."},
    {"chronos/runs_killed", "Runs that were killed."},
    {"chronos/runs_lost", "Runs whose outcome is unknown."},
    {"chronos/runs_missed", "Runs that were not started."},
    {"chronos/runs_succeeded", "Runs that succeeded."},
    {"chronos/subscribed", "1 while Chronos is subscribed to a master."},
    {"chronos/tasks_launched", "Tasks launched."},
};

constexpr struct {
  const char* name;
  const char* type;
  const char* help;
  double (*value)(const Job&);
} kJobFamilies[] = {
    {"chronos_job_runs_running", "gauge", "Runs whose task is launched.",
     [](const Job& job) -> double { return job.CountRuns(Run::RUNNING); }},
    {"chronos_job_runs_queued", "gauge", "Runs that wait to be launched.",
     [](const Job& job) -> double { return job.CountRuns(Run::QUEUED); }},
    {"chronos_job_successes_total", "counter", "The job's successCount.",
     [](const Job& job) -> double { return job.state.success_count(); }},
    {"chronos_job_failures_total", "counter", "The job's errorCount.",
     [](const Job& job) -> double { return job.state.error_count(); }},
    {"chronos_job_misses_total", "counter", "Runs that were not started.",
     [](const Job& job) -> double { return job.state.missed_count(); }},
    {"chronos_job_consecutive_failures", "gauge",
     "Failures since the last success.",
     [](const Job& job) -> double {
       return job.state.errors_since_last_success();
     }},
    {"chronos_job_last_success_timestamp_seconds", "gauge",
     "When a run last succeeded; 0 if none has.",
     [](const Job& job) { return job.state.last_success_ms() / 1e3; }},
    {"chronos_job_last_duration_seconds", "gauge",
     "Duration of the last run that succeeded; 0 if none has.",
     [](const Job& job) {
       const auto& durations = job.state.durations_ms();
       return durations.empty() ? 0 : *durations.rbegin() / 1e3;
     }},
    {"chronos_job_failing", "gauge",
     "1 if the last run failed, unless a user has disabled the job since.",
     [](const Job& job) -> double { return job.IsFailing(); }},
    {"chronos_job_disabled", "gauge", "1 while the job is disabled.",
     [](const Job& job) -> double { return job.definition.disabled(); }},
};

std::string FamilyOf(absl::string_view name) {
  return absl::StrCat("chronos_", absl::StripPrefix(name, "chronos/"));
}

}  // namespace

std::string MetricsJson(const ProcessMetrics& metrics) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("version").String("3.0.0");
  out.Key("gauges").StartObject();
  for (const auto& [name, value] : metrics.gauges) {
    out.Key(name).StartObject().Key("value").Double(value).EndObject();
  }
  out.EndObject().Key("counters").StartObject();
  for (const auto& [name, count] : metrics.counters) {
    out.Key(name).StartObject().Key("count").Int(count).EndObject();
  }
  out.EndObject();
  for (const char* kind : {"histograms", "meters", "timers"}) {
    out.Key(kind).StartObject().EndObject();
  }
  out.EndObject();
  return text;
}

std::string MetricsPrometheus(const ProcessMetrics& metrics) {
  monitoring::Exposition out;
  for (const auto& [name, value] : metrics.gauges) {
    out.Add(FamilyOf(name), "gauge", monitoring::FindHelp(name, kChronosHelp),
            value);
  }
  for (const auto& [name, count] : metrics.counters) {
    out.Add(FamilyOf(name) + "_total", "counter",
            monitoring::FindHelp(name, kChronosHelp),
            static_cast<double>(count));
  }
  return out.Take();
}

std::string JobMetrics(const std::map<std::string, Job>& jobs) {
  const size_t shown = std::min(jobs.size(), monitoring::kMaxLabelValues);
  monitoring::Exposition out;
  for (const auto& family : kJobFamilies) {
    out.StartFamily(family.name, family.type, family.help);
    auto job = jobs.begin();
    for (size_t i = 0; i < shown; ++i, ++job) {
      out.AddSample({{"job_name", job->first}}, family.value(job->second));
    }
  }
  out.Add("chronos_jobs_omitted", "gauge",
          "Jobs beyond the limit, which have no series.",
          static_cast<double>(jobs.size() - shown));
  return out.Take();
}

}  // namespace quorate::chronos
