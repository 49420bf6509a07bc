#include "core/cli/workloads/event_views.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/text/table.h"
#include "core/cli/workloads/task_selection.h"
#include "core/flags/values.h"
#include "core/protocol/client/tasks.h"

namespace quorate::cli {
namespace {

std::string LocalTimeText(const std::string& text, absl::TimeZone zone) {
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) return text;
  return absl::FormatTime("%Y-%m-%d %H:%M:%S", time, zone);
}

std::string EventDetails(const client::PastEvent& event, absl::TimeZone zone) {
  std::string text = event.by.empty() ? "" : "by " + event.by + ": ";
  text += event.message;
  if (event.count == 1) return text;
  return absl::StrCat(text, " (", event.count, " times since ",
                      LocalTimeText(event.first, zone), ")");
}

}  // namespace

absl::StatusOr<absl::Time> ParseSince(const std::string& text, absl::Time now,
                                      absl::TimeZone zone) {
  return ParseTimeFlag("--since", text, now, zone);
}

absl::StatusOr<absl::Time> ParseTimeFlag(const char* flag,
                                         const std::string& text,
                                         absl::Time now, absl::TimeZone zone) {
  if (text.find_first_of("0123456789") == 0) {
    flags::Duration age;
    if (flags::ParseValue(text, &age).ok()) return now - absl::FromChrono(age);
    const std::string date = absl::StrReplaceAll(text, {{" ", "T"}});
    for (const char* format : {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%dT%H:%M:%S",
                               "%Y-%m-%dT%H:%M", "%Y-%m-%d"}) {
      if (absl::Time time; absl::ParseTime(format, date, zone, &time, nullptr))
        return time;
    }
  }
  return absl::InvalidArgumentError(
      Printable(absl::StrCat(flag,
                             " takes an age such as 30m, 12h or 2d, or a time "
                             "such as '2026-01-31 22:00', and not '",
                             text, "'")));
}

std::string ShortTaskName(const std::string& task_id) {
  std::string name = OriginOf(task_id).instance;
  if (name.empty()) return task_id;
  if (client::ParseTaskId(task_id).is_service() && !task_id.ends_with(".1"))
    name += task_id.substr(task_id.rfind('.'));
  return name;
}

std::vector<std::string> EventLines(
    const std::vector<client::PastEvent>& events, absl::TimeZone zone) {
  Table table({{"TIME"}, {"NAME"}, {"EVENT"}, {"HOST"}, {"TASK"}, {"DETAILS"}});
  for (const client::PastEvent& event : events) {
    table.Add({LocalTimeText(event.last, zone), event.name, event.kind,
               event.hosts.size() > 2 ? event.hosts.back() + ",..."
                                      : absl::StrJoin(event.hosts, ","),
               ShortTaskName(event.task_id), EventDetails(event, zone)});
  }
  return table.Lines();
}

std::vector<client::PastEvent> PreviousTasks(
    std::vector<client::PastEvent> ended, std::string wanted) {
  if (wanted.empty() && !ended.empty())
    wanted = ShortTaskName(ended.back().task_id);
  std::erase_if(ended, [&](const client::PastEvent& each) {
    return each.task_id != wanted && ShortTaskName(each.task_id) != wanted;
  });
  return ended;
}

}  // namespace quorate::cli
