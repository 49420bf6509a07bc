#include "core/cli/job_views.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/cli/table.h"

namespace quorate::cli {
namespace {

std::string Text(const json::Value& value) {
  return Printable(value.AsString());
}

std::string Time(const json::Value& value) {
  return absl::StrReplaceAll(Text(value), {{".000Z", "Z"}});
}

std::string Trigger(const json::Value& job) {
  std::vector<std::string> parents;
  for (const json::Value& parent : job["parents"].items()) {
    parents.push_back(Text(parent));
  }
  if (!parents.empty()) return "after " + absl::StrJoin(parents, ", ");
  return Text(job["schedule"]) + Text(job["cron"]);
}

}  // namespace

std::vector<std::string> JobLines(const json::Value& summary) {
  if (summary["jobs"].items().empty()) return {"no jobs"};
  Table table({{"NAME"},
               {"LAST"},
               {"STATE"},
               {"MISSED", Table::Align::kRight},
               {"NEXT"},
               {"SCHEDULE"}});
  for (const json::Value& job : summary["jobs"].items()) {
    table.Add({Text(job["name"]), Text(job["status"]), Text(job["state"]),
               absl::StrCat(job["missedCount"].AsInt()),
               job["disabled"].AsBool() ? "disabled" : Time(job["nextRun"]),
               Trigger(job)});
  }
  return table.Lines();
}

std::vector<std::string> RunLines(const json::Value& history) {
  if (history["runs"].items().empty()) return {"no runs"};
  Table table(
      {{"DUE"}, {"TRIGGER"}, {"OUTCOME"}, {"HOST"}, {"TASK"}, {"REASON"}});
  for (const json::Value& run : history["runs"].items()) {
    const json::Value& last =
        run["attempts"][run["attempts"].items().size() - 1];
    std::string outcome = Text(run["outcome"]);
    if (run["count"].AsInt() > 1) {
      absl::StrAppend(&outcome, " (", run["count"].AsInt(), " runs)");
    }
    table.Add({Time(run["due"]), Text(run["trigger"]), outcome,
               Text(last["host"]), Text(last["taskId"]), Text(run["reason"])});
  }
  return table.Lines();
}

}  // namespace quorate::cli
