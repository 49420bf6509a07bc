#include "core/framework/history/view.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/base/json/writer.h"

namespace quorate::history {
namespace {

constexpr size_t kMaxLimit = 10000;

struct Query {
  std::string name;
  std::string host;
  absl::Time since = absl::InfinitePast();
  size_t limit = 1000;
  bool tasks = false;
};

absl::StatusOr<Query> ParseQuery(const http::Request& request) {
  Query query;
  for (const auto& [key, value] : request.query) {
    bool valid = true;
    if (key == "name") {
      absl::string_view name = value;
      std::string& field =
          absl::ConsumePrefix(&name, kHostPrefix) ? query.host : query.name;
      field = std::string(absl::StripSuffix(name, "/"));
      valid = value != kHostPrefix;
    } else if (key == "since") {
      valid = absl::ParseTime(absl::RFC3339_full, value, &query.since, nullptr);
    } else if (key == "limit") {
      valid = absl::SimpleAtoi(value, &query.limit) && query.limit <= kMaxLimit;
    } else {
      valid = key == "tasks" && absl::SimpleAtob(value, &query.tasks);
    }
    if (valid) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "The parameter '", key,
        "' is not valid. Use name=/APP, job:JOB or host:HOST, "
        "since=2026-01-31T22:00:00Z, tasks=true, and a limit of at most ",
        kMaxLimit, "."));
  }
  return query;
}

bool MayRead(const rights::Caller& caller, const std::string& subject) {
  return subject.starts_with(kHostPrefix)
             ? caller.MayAll(rights::Right::kRead)
             : caller.May(rights::Right::kRead,
                          absl::StripPrefix(subject, kJobPrefix));
}

bool Matches(const Query& query, const Entry& entry) {
  if (absl::FromUnixMillis(entry.last_ms) < query.since) return false;
  if (query.tasks && !entry.event.task) return false;
  return query.host.empty() || entry.event.host == query.host ||
         (!query.tasks && std::ranges::count(entry.hosts, query.host) > 0);
}

void Collect(const EntryTable& table, const Query& query,
             const rights::Caller& caller,
             std::map<uint64_t, const Entry*>& found) {
  const EntryTable::Subjects& all = table.subjects();
  for (auto it = all.lower_bound(query.name);
       it != all.end() && it->first.starts_with(query.name); ++it) {
    const bool is_named = query.name.empty() || it->first == query.name ||
                          it->first[query.name.size()] == '/';
    if (!is_named || !MayRead(caller, it->first)) continue;
    for (const auto& [name, series] : it->second) {
      for (const auto& [sequence, entry] : series) {
        if (Matches(query, entry)) found.emplace(sequence, &entry);
      }
    }
  }
}

std::string TimeText(int64_t ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(ms),
                          absl::UTCTimeZone());
}

void WriteEntry(const Entry& entry, json::JsonWriter& out) {
  const Event& event = entry.event;
  out.StartObject().Key("id").Uint(entry.id);
  out.Key("name").String(event.subject).Key("kind").String(event.kind);
  out.Key("message").String(event.message).Key("count").Int(entry.count);
  out.Key("first").String(TimeText(entry.first_ms));
  out.Key("last").String(TimeText(entry.last_ms));
  out.Key("hosts").StartArray();
  for (const std::string& host : entry.hosts) out.String(host);
  out.EndArray();
  if (!event.actor.empty()) out.Key("by").String(event.actor);
  if (event.task) out.Key("taskId").String(event.task->id);
  out.EndObject();
}

Entry LatestRepeat(const Entry& entry) {
  return {.event = entry.event,
          .id = entry.sequence,
          .count = 1,
          .first_ms = entry.last_ms,
          .last_ms = entry.last_ms,
          .hosts = {entry.event.host}};
}

http::Response Refusal(int status, absl::string_view message) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("message").String(message).EndObject();
  http::Response response = http::Response::Json(std::move(text));
  response.status = status;
  return response;
}

}  // namespace

http::Response Answer(const History& history, const http::Request& request,
                      const rights::Caller& caller) {
  const absl::StatusOr<Query> query = ParseQuery(request);
  if (!query.ok()) return Refusal(400, query.status().message());
  const absl::Status allowed =
      caller.Check(query->name.empty() ? rights::kReadSome : rights::kReadBelow,
                   absl::StripPrefix(query->name, kJobPrefix));
  if (!allowed.ok()) return Refusal(403, allowed.message());

  std::map<uint64_t, const Entry*> found;
  Collect(history.events(), *query, caller, found);
  if (query->tasks) Collect(history.tasks(), *query, caller, found);
  const auto omitted =
      static_cast<int64_t>(found.size() - std::min(found.size(), query->limit));
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("omitted").Int(omitted).Key("events").StartArray();
  for (const auto& [sequence, entry] : std::views::drop(found, omitted)) {
    WriteEntry(query->tasks ? LatestRepeat(*entry) : *entry, out);
  }
  out.EndArray().EndObject();
  return http::Response::Json(std::move(text));
}

}  // namespace quorate::history
