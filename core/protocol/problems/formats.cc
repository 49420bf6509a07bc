#include "core/protocol/problems/formats.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/base/http/url.h"
#include "core/base/text/text.h"

namespace quorate::problems {
namespace {

constexpr size_t kMaxUrlBytes = 2000;
// ntfy turns a message of more than 4,096 bytes into an attachment.
constexpr size_t kMaxMessageBytes = 3500;
// Discord refuses more than 2,000 characters.
constexpr size_t kMaxSlackBytes = 1900;

std::string TitleOf(const Notice& notice) {
  std::vector<std::string> parts;
  if (const size_t count = notice.began_size() + notice.more_began())
    parts.push_back(absl::StrCat(count, count == 1 ? " problem" : " problems"));
  if (const size_t count = notice.ended_size() + notice.more_ended())
    parts.push_back(absl::StrCat(count, " resolved"));
  return absl::StrJoin(parts, ", ");
}

using Escapes = std::vector<std::pair<absl::string_view, absl::string_view>>;

// The line that counts the omitted problems may exceed `max_bytes`.
std::string MessageOf(const std::string& cluster, const Notice& notice,
                      size_t max_bytes = kMaxMessageBytes,
                      const Escapes& escapes = {}) {
  std::string text = absl::StrReplaceAll(
      absl::StrCat("Cluster ", cluster, ": ", TitleOf(notice)), escapes);
  size_t more = notice.more_began() + notice.more_ended();
  const auto add = [&](std::string line) {
    absl::StrReplaceAll(escapes, &line);
    if (text.size() + line.size() > max_bytes) {
      ++more;
    } else {
      absl::StrAppend(&text, "\n", line);
    }
  };
  for (const Entry& each : notice.began())
    add(absl::StrCat("[", SeverityOf(each), "] ", each.summary(), "; ",
                     each.remedy()));
  for (const Entry& each : notice.ended()) add("[resolved] " + each.summary());
  if (more > 0)
    absl::StrAppend(&text, "\nand ", more, " more; see 'mesos status'");
  return text;
}

WebhookRequest JsonRequest(std::string url, std::string body) {
  return {
      std::move(url), {{"Content-Type", "application/json"}}, std::move(body)};
}

// The code block and the zero-width space are for Mattermost and Discord, which
// take this format but also interpret Markdown and a bare "@everyone".
WebhookRequest ForSlack(const std::string& url, const std::string& cluster,
                        const Notice& notice) {
  const std::string text = MessageOf(cluster, notice, kMaxSlackBytes,
                                     {{"&", "&amp;"},
                                      {"<", "&lt;"},
                                      {">", "&gt;"},
                                      {"`", "'"},
                                      {"@", "@\u200b"}});
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("text").String(absl::StrCat("```\n", text, "\n```"));
  out.Key("unfurl_links")
      .Bool(false)
      .Key("unfurl_media")
      .Bool(false)
      .EndObject();
  return JsonRequest(url, body);
}

WebhookRequest ForNtfy(const std::string& url, const std::string& cluster,
                       const Notice& notice) {
  const bool urgent = std::ranges::any_of(notice.began(), &Entry::critical);
  return {url,
          {{"Content-Type", "text/plain; charset=utf-8"},
           {"Title", "Quorate: " + TitleOf(notice)},
           {"Priority", urgent ? "high" : "default"},
           {"Tags", notice.began_size() + notice.more_began() == 0
                        ? "white_check_mark"
                        : "warning"}},
          MessageOf(cluster, notice)};
}

std::string Rfc3339(int64_t unix_seconds) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ",
                          absl::FromUnixSeconds(unix_seconds),
                          absl::UTCTimeZone());
}

// All alerts have one name, so the usual route makes one notification of them.
WebhookRequest ForAlertmanager(const std::string& url,
                               const std::string& cluster,
                               const Notice& notice) {
  std::string body;
  json::JsonWriter out(&body);
  out.StartArray();
  for (const auto* entries : {&notice.began(), &notice.ended()}) {
    for (const Entry& each : *entries) {
      out.StartObject().Key("labels").StartObject();
      out.Key("alertname")
          .String("ClusterProblem")
          .Key("cluster")
          .String(cluster);
      out.Key("id").String(each.id()).Key("kind").String(each.kind());
      out.Key("subject").String(each.subject());
      out.Key("severity").String(SeverityOf(each)).EndObject();
      out.Key("annotations")
          .StartObject()
          .Key("summary")
          .String(each.summary());
      out.Key("description").String(each.remedy()).EndObject();
      // Alertmanager refuses a start from a clock that is ahead of its own.
      if (entries == &notice.ended())
        out.Key("endsAt").String(Rfc3339(notice.time()));
      out.EndObject();
    }
  }
  out.EndArray();
  if (http::ParseUrl(url).value_or(http::Url()).target != "/")
    return JsonRequest(url, body);
  return JsonRequest(
      absl::StrCat(url, url.ends_with("/") ? "" : "/", "api/v2/alerts"), body);
}

WebhookRequest ForHeartbeat(const std::string& url, const std::string&,
                            const Notice&) {
  return {url};
}

constexpr struct Format {
  absl::string_view name;
  WebhookRequest (*render)(const std::string&, const std::string&,
                           const Notice&);
} kFormats[] = {{"slack", ForSlack},
                {"ntfy", ForNtfy},
                {kAlertmanager, ForAlertmanager},
                {kHeartbeat, ForHeartbeat}};

}  // namespace

absl::StatusOr<Receiver> CheckReceiver(const std::string& format,
                                       const std::string& url) {
  if (std::ranges::count(kFormats, format, &Format::name) == 0) {
    return absl::InvalidArgumentError(
        "The format must be slack, ntfy, alertmanager or heartbeat");
  }
  const std::optional<http::Url> parsed = http::ParseUrl(url);
  if (!parsed || parsed->scheme.empty() || url.size() > kMaxUrlBytes ||
      !std::ranges::all_of(url, absl::ascii_isgraph)) {
    return absl::InvalidArgumentError(
        "The URL must be http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH], in at "
        "most 2,000 ASCII characters without spaces");
  }
  Receiver receiver;
  receiver.set_format(format);
  receiver.set_host(parsed->host);
  return receiver;
}

Notice NoticeOf(const Tracker::Changes& changes, int64_t unix_seconds) {
  const auto fill = [](const std::vector<Entry>& from, auto& to) {
    for (const Entry& each : from) {
      if (to.size() < kMaxInNotice) *to.Add() = each;
    }
    return static_cast<uint32_t>(from.size() - to.size());
  };
  Notice notice;
  notice.set_time(unix_seconds);
  notice.set_more_began(fill(changes.began, *notice.mutable_began()));
  notice.set_more_ended(fill(changes.ended, *notice.mutable_ended()));
  return notice;
}

Notice TestNotice(int64_t unix_seconds) {
  Entry entry;
  entry.set_id("test:cluster");
  entry.set_kind("test");
  entry.set_subject("cluster");
  entry.set_summary("this is a test from 'mesos alerts'");
  entry.set_remedy("nothing needs to be done");
  return NoticeOf({{entry}, {}}, unix_seconds);
}

WebhookRequest Render(const std::string& format, const std::string& url,
                      const std::string& cluster, const Notice& notice) {
  return std::ranges::find(kFormats, format, &Format::name)
      ->render(url, text::Escaped(cluster.substr(0, 100)), notice);
}

void WriteEntry(const Entry& entry, json::JsonWriter& out) {
  out.StartObject()
      .Key("id")
      .String(entry.id())
      .Key("kind")
      .String(entry.kind());
  out.Key("subject")
      .String(entry.subject())
      .Key("severity")
      .String(SeverityOf(entry));
  out.Key("since").Int(entry.since()).Key("summary").String(entry.summary());
  out.Key("remedy").String(entry.remedy());
  if (!entry.cause().empty()) out.Key("cause").String(entry.cause());
  out.EndObject();
}

}  // namespace quorate::problems
