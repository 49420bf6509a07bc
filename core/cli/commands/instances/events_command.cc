#include "core/cli/commands/instances/events_command.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/service_names.h"
#include "core/cli/workloads/event_views.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/version.h"
#include "core/framework/history/event.h"
#include "core/protocol/client/refusal.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kEventsUsage[] = R"(usage: mesos events [flags] [NAME]
example: mesos events shop --since=12h

Shows what has happened, oldest first and in local time: deployments, exits,
memory kills, failed checks, lost hosts and moves. Repeats share one line. NAME
is a project, a service, a job, host:HOST, or a subject such as user:USER.
'mesos logs --previous NAME ID' shows the output of an instance in the list.

  --since=TIME      an age (30m, 12h, 2d) or a time ('2026-01-31 22:00')
  --limit=LINES     shows the latest LINES lines (200; at most 10000)
  --tasks           lists each instance that has ended, and nothing else
  --all             on a terminal, overrides the default NAME, which is the
                    project of this directory
)";

constexpr uint64_t kMaxEventLines = 10000;

// The answers of Marathon and Chronos as one list.
struct MergedHistory : client::PastEventList {
  bool answered = false;
  absl::Status denial;
  absl::Status error;  // The list may lack events.
};

void AskForHistory(Session& session, Session::Client* framework,
                   const std::string& name, const std::string& parameters,
                   MergedHistory& all) {
  if (framework == nullptr) return all.error.Update(session.search_error());
  auto list = client::Decode<client::PastEventList>(session.Send(
      *framework,
      {.target = absl::StrCat(
           "/quorate/history?name=", http::PercentEncode(name), parameters)}));
  if (client::NobodyListens(list.status()) && session.guesses()) return;
  // A framework that refuses the user has nothing that the user may see.
  if (client::IsDenied(list.status())) return all.denial.Update(list.status());
  if (client::HttpStatusOf(list.status()) == 404) {
    return all.error.Update(absl::UnimplementedError(
        absl::StrCat("the leader of the framework at ",
                     framework->server().ToString(), " keeps no history")));
  }
  if (!list.ok()) return all.error.Update(list.status());
  all.answered = true;
  all.omitted += list->omitted;
  for (auto& event : list->events) all.events.push_back(std::move(event));
}

// The frameworks' events are of use without these, above all in an outage.
void AskForChanges(Session& session, const std::string& name,
                   const std::string& parameters, MergedHistory& all) {
  if (!session.HasMaster()) return;
  auto list = session.AskMaster<client::PastEventList>(
      {.target = absl::StrCat("/ui/changes?name=", http::PercentEncode(name),
                              parameters)});
  if (client::IsDenied(list.status())) return all.denial.Update(list.status());
  if (absl::IsNotFound(list.status())) return;
  if (!list.ok()) {
    return session.Note(
        absl::StrCat("changes to users and settings are not shown: ",
                     list.status().message()));
  }
  all.omitted += list->omitted;
  for (auto& event : list->events) all.events.push_back(std::move(event));
}

MergedHistory FetchHistory(Session& session, const std::string& word,
                           const std::string& parameters) {
  const bool is_general =
      word.empty() ||
      (word.find(':') != std::string::npos && !word.starts_with(kJobPrefix));
  MergedHistory all;
  if (is_general) AskForChanges(session, word, parameters, all);
  if (MayBeApp(word)) {
    AskForHistory(session, session.FindMarathon(),
                  is_general ? word : marathon::ResolveId(word), parameters,
                  all);
  }
  if (MayBeJob(word)) {
    AskForHistory(session, session.FindChronos(),
                  is_general || !MayBeApp(word) ? word : kJobPrefix + word,
                  parameters, all);
  }
  if (!all.answered) {
    all.error.Update(all.denial);
    all.error.Update(absl::UnavailableError(
        "no Marathon or Chronos was found to ask; name them with --marathon "
        "and --chronos, or the masters with --master"));
  }
  std::ranges::stable_sort(all.events, {}, &client::PastEvent::last);
  return all;
}

// The events of a joined host are stored under the address that it had.
MergedHistory FetchUnderAllNames(Session& session, const std::string& word,
                                 const std::string& parameters) {
  absl::string_view name = word;
  const client::JoinedHost* host =
      absl::ConsumePrefix(&name, history::kHostPrefix)
          ? session.FindHost(std::string(name))
          : nullptr;
  if (host == nullptr) return FetchHistory(session, word, parameters);
  std::set<std::string> names(host->former_ips.begin(), host->former_ips.end());
  names.insert({host->name, host->ip});
  MergedHistory all;
  std::set<std::string> seen;
  for (const std::string& each : names) {
    MergedHistory part =
        FetchHistory(session, history::kHostPrefix + each, parameters);
    all.error.Update(part.error);
    all.omitted += part.omitted;
    for (client::PastEvent& event : part.events) {
      if (seen.insert(json::ToText(event.source)).second)
        all.events.push_back(std::move(event));
    }
  }
  std::ranges::stable_sort(all.events, {}, &client::PastEvent::last);
  return all;
}

void NameHostsOfEvent(Session& session, client::PastEvent& event) {
  for (std::string& host : event.hosts) host = session.HostName(host);
  event.hosts.erase(std::ranges::unique(event.hosts).begin(),
                    event.hosts.end());
  if (absl::string_view name = event.name;
      absl::ConsumePrefix(&name, history::kHostPrefix))
    event.name = history::kHostPrefix + session.HostName(std::string(name));
}

// Empty for all events. Scripts get those wherever they run.
std::string ParseSubjectOfEvents(Session& session) {
  bool all = false;
  session.AddFlag(&all, "all");
  const std::vector<std::string> words = session.Parse({kEventsUsage, 0, 1});
  if (all && !words.empty()) session.FailUsage("--all takes no NAME");
  if (!words.empty()) {
    return ExpandServiceName(session, ServiceIfReplica(session, words.front()));
  }
  if (all || !session.ShowsToPerson() || RequiredNames(session) > 0) return "";
  std::string project = NameOrLocalProject(session, words);
  session.Note("these are the events of " + project + "; --all shows all");
  return project;
}

// A misspelt name must not look like a quiet night.
void FailIfUnknown(Session& session, const std::string& name) {
  if (name.empty() || name == "/" ||
      FetchUnderAllNames(session, name, "&limit=0").omitted > 0) {
    return;
  }
  if (name.starts_with(history::kHostPrefix)) {
    return session.Note(
        "no event that you may read has ever named this host; check its "
        "spelling with 'mesos agents'");
  }
  const absl::Status found = FindWorkload(session, name).status();
  if (found.ok()) return;
  session.Fail(absl::StrCat("no event has this name, and ", found.message(),
                            "\nFor a host, write host:NAME."));
}

}  // namespace

void ShowEvents(Session& session) {
  std::optional<std::string> since;
  uint64_t limit = 200;
  bool tasks = false;
  session.AddFlag(&since, "since");
  session.AddFlag(&limit, "limit");
  session.AddFlag(&tasks, "tasks");
  const std::string name = ParseSubjectOfEvents(session);
  if (limit == 0 || limit > kMaxEventLines)
    session.FailUsage(absl::StrCat("--limit is from 1 to ", kMaxEventLines));
  std::string parameters =
      absl::StrCat("&limit=", limit, tasks ? "&tasks=true" : "");
  if (since) {
    const auto time =
        ParseSince(*since, TimeNow(session), session.shell().TimeZone());
    if (!time.ok()) session.FailUsage(time.status().message());
    parameters += "&since=" + http::PercentEncode(absl::FormatTime(*time));
  }
  MergedHistory all = FetchUnderAllNames(session, name, parameters);
  if (!all.error.ok() && (all.events.empty() || session.json()))
    session.Fail(all.error.message());
  if (all.events.empty()) FailIfUnknown(session, name);
  const int64_t excess = std::max<int64_t>(
      0, std::ssize(all.events) - static_cast<int64_t>(limit));
  all.events.erase(all.events.begin(), all.events.begin() + excess);
  all.omitted += excess;
  for (auto& event : all.events) NameHostsOfEvent(session, event);
  json::Value::Array items;
  for (auto& event : all.events) items.push_back(std::move(event.source));
  session.Show(
      json::Value(json::Value::Object{{"omitted", json::Value(all.omitted)},
                                      {"events", json::Value(items)}}),
      all.events.empty() ? std::vector<std::string>{"no events"}
                         : EventLines(all.events, session.shell().TimeZone()));
  if (all.omitted > 0) {
    session.Note(absl::StrCat("earlier lines are left out (", all.omitted,
                              "); give a name, or raise --limit"));
  }
  if (!all.error.ok())
    session.Fail(absl::StrCat("the list is incomplete: ", all.error.message()));
}

absl::Time TimeNow(Session& session) {
  return absl::UnixEpoch() +
         absl::FromChrono(session.clock().WallNow().time_since_epoch());
}

TimeRange::TimeRange(Session& session) : session_(session) {
  session.AddFlag(&since_, "since");
  session.AddFlag(&until_, "until");
}

void TimeRange::Resolve() {
  const auto parse = [this, now = TimeNow(session_)](const char* flag,
                                                     const std::string& text) {
    const auto time =
        ParseTimeFlag(flag, text, now, session_.shell().TimeZone());
    if (!time.ok()) session_.FailUsage(time.status().message());
    return std::max<int64_t>(absl::ToUnixMillis(*time), 0);
  };
  if (since_) since_ms = parse("--since", *since_);
  if (until_) until_ms = parse("--until", *until_);
  if (since_ms && until_ms && *until_ms <= *since_ms)
    session_.FailUsage("--until must be later than --since");
}

bool AddPastTasks(Session& session, const std::vector<std::string>& full_names,
                  int64_t since_ms, std::vector<TaskSummary>& tasks) {
  const std::set<std::string> wanted(full_names.begin(), full_names.end());
  // One request covers all services of a project.
  std::set<std::string> groups;
  for (const std::string& name : wanted) {
    groups.insert(wanted.size() > 1 && MayBeApp(name)
                      ? std::string(marathon::ParentId(name))
                      : name);
  }
  std::set<std::string> known;
  for (const TaskSummary& task : tasks) known.insert(task.id);
  bool is_whole = true;
  for (const std::string& group : groups) {
    const MergedHistory all = FetchHistory(
        session, group,
        absl::StrCat("&tasks=true&limit=", kMaxEventLines, "&since=",
                     http::PercentEncode(
                         absl::FormatTime(absl::FromUnixMillis(since_ms)))));
    if (!all.error.ok() || all.omitted > 0) {
      is_whole = false;
      session.Note(absl::StrCat("instances that have ended may be missing: ",
                                all.error.ok()
                                    ? "there are too many; give a later --since"
                                    : all.error.message()));
    }
    for (const client::PastEvent& end : all.events) {
      if (!wanted.contains(end.name) || !known.insert(end.task_id).second)
        continue;
      const auto time = marathon::ParseTimestamp(end.last);
      tasks.push_back({.id = end.task_id,
                       .host = end.hosts.empty() ? "" : end.hosts.back(),
                       .state = mesos::v1::TASK_GONE,
                       .message = end.message,
                       .time = time ? io::ToUnixSeconds(*time) : 0});
    }
  }
  return is_whole;
}

absl::StatusOr<std::vector<client::PastEvent>> FetchEndedTasks(
    Session& session, const std::string& name) {
  const std::string expanded = ExpandServiceName(session, name);
  MergedHistory all = FetchHistory(
      session, expanded, absl::StrCat("&tasks=true&limit=", kMaxEventLines));
  if (!all.error.ok()) return all.error;
  if (all.events.empty()) {
    return absl::NotFoundError(Printable(absl::StrCat(
        "the history has no ended task of '", name,
        "'; 'mesos events --tasks' lists those of all apps and jobs")));
  }
  std::vector<std::string> owners;
  for (const client::PastEvent& event : all.events) {
    if (std::ranges::count(owners, event.name) == 0)
      owners.push_back(event.name);
  }
  ASSIGN_OR_RETURN(const std::string owner, ResolveName(expanded, owners));
  std::erase_if(all.events,
                [&](const auto& each) { return each.name != owner; });
  return std::move(all.events);
}

}  // namespace quorate::cli::commands
