#include "core/cli/job_views.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/text/table.h"

namespace quorate::cli {
namespace {

std::string Time(const std::string& value) {
  return absl::StrReplaceAll(Printable(value), {{".000Z", "Z"}});
}

std::string Trigger(const client::JobSummary& job) {
  if (!job.parents.empty())
    return Printable("after " + absl::StrJoin(job.parents, ", "));
  return Printable(job.schedule) + Printable(job.cron);
}

}  // namespace

std::vector<std::string> JobLines(const client::JobSummaryList& summary) {
  if (summary.jobs.empty()) return {"no jobs"};
  Table table({{"NAME"},
               {"LAST"},
               {"STATE"},
               {"MISSED", Table::Align::kRight},
               {"NEXT"},
               {"SCHEDULE"}});
  for (const client::JobSummary& job : summary.jobs) {
    table.Add({Printable(job.name), Printable(job.status), Printable(job.state),
               absl::StrCat(job.missed_count),
               job.disabled ? "disabled" : Time(job.next_run), Trigger(job)});
  }
  return table.Lines();
}

std::vector<std::string> RunLines(const client::RunList& history) {
  if (history.runs.empty()) return {"no runs"};
  Table table(
      {{"DUE"}, {"TRIGGER"}, {"OUTCOME"}, {"HOST"}, {"TASK"}, {"REASON"}});
  for (const client::Run& run : history.runs) {
    const client::RunAttempt last =
        run.attempts.empty() ? client::RunAttempt() : run.attempts.back();
    std::string outcome = Printable(run.outcome);
    if (run.count > 1) {
      absl::StrAppend(&outcome, " (", run.count, " runs)");
    }
    table.Add({Time(run.due), Printable(run.trigger), outcome,
               Printable(last.host), Printable(last.task_id),
               Printable(run.reason)});
  }
  return table.Lines();
}

}  // namespace quorate::cli
