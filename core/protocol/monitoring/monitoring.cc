#include "core/protocol/monitoring/monitoring.h"

#include <glog/logging.h>

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "core/flags/values.h"
#include "core/protocol/monitoring/exposition.h"
#include "io/system.h"

namespace quorate::monitoring {
namespace {

using http::Response;
using io::SystemStats;

// Longer durations would overflow the clock.
constexpr io::Duration kMaxRaisedTime = std::chrono::hours(24 * 365);

constexpr struct {
  const char* name;
  const char* help;
  double (*value)(const SystemStats&);
} kSystemMetrics[] = {
    {"system/cpus_total", "CPUs of the machine that are online.",
     [](const SystemStats& s) { return static_cast<double>(s.cpus); }},
    {"system/load_1min", "Load average over the last minute.",
     [](const SystemStats& s) { return s.load_1min; }},
    {"system/load_5min", "Load average over the last 5 minutes.",
     [](const SystemStats& s) { return s.load_5min; }},
    {"system/load_15min", "Load average over the last 15 minutes.",
     [](const SystemStats& s) { return s.load_15min; }},
    {"system/mem_total_bytes", "Memory of the machine.",
     [](const SystemStats& s) {
       return static_cast<double>(s.memory_total_bytes);
     }},
    {"system/mem_free_bytes", "Memory that is unused, even by caches.",
     [](const SystemStats& s) {
       return static_cast<double>(s.memory_free_bytes);
     }},
};

// What follows "/help" in the path: "/files" or "". The path may begin with the
// process name, as in "/master/help/files".
absl::string_view HelpTopic(absl::string_view path) {
  constexpr absl::string_view kHelp = "/help";
  const size_t at = path.find(kHelp);
  if (at == absl::string_view::npos) return "";
  path = absl::StripSuffix(path.substr(at + kHelp.size()), "/");
  // Mesos names the process here too: /help/master/state.
  for (const absl::string_view process : {"/master", "/slave(1)"}) {
    if (path == process || absl::StartsWith(path, absl::StrCat(process, "/"))) {
      path.remove_prefix(process.size());
    }
  }
  return path;
}

bool IsAbout(const HelpEntry& entry, absl::string_view topic) {
  if (topic.empty()) return true;
  if (entry.method.empty()) return topic.substr(1) == entry.name;
  return entry.name == topic ||
         absl::StartsWith(entry.name, absl::StrCat(topic, "/"));
}

std::string HelpJson(const std::vector<HelpEntry>& entries) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  for (const bool calls : {false, true}) {
    writer.Key(calls ? "calls" : "routes").StartArray();
    for (const HelpEntry& entry : entries) {
      if (entry.method.empty() != calls) continue;
      writer.StartObject();
      if (!calls) writer.Key("method").String(entry.method);
      writer.Key(calls ? "type" : "path").String(entry.name);
      writer.Key("help").String(entry.help);
      writer.EndObject();
    }
    writer.EndArray();
  }
  writer.EndObject();
  return text;
}

std::string HelpText(const std::vector<HelpEntry>& entries) {
  std::string text;
  for (const HelpEntry& entry : entries) {
    if (entry.method.empty()) {
      absl::StrAppend(&text, "POST /api/v1 ");
    } else if (entry.method != "*") {
      absl::StrAppend(&text, entry.method, " ");
    }
    absl::StrAppend(&text, entry.name, "\n    ", entry.help, "\n");
  }
  return text;
}

}  // namespace

Response PrometheusResponse(const metrics::Metrics& metrics) {
  return ExpositionResponse(metrics.ToPrometheus());
}

void AddSystemMetrics(const io::System* system, metrics::Metrics& metrics) {
  for (const auto& metric : kSystemMetrics) {
    metrics.AddFamily(metric.name, metrics::Kind::kGauge, metric.help,
                      [system, value = metric.value](const auto& emit) {
                        if (system == nullptr) return;
                        // /system/stats.json reports the error.
                        const auto stats = system->Stats();
                        if (stats.ok()) emit({}, value(*stats));
                      });
  }
}

Response SystemStatsResponse(const io::System* system) {
  if (system == nullptr) {
    return Response::Text(501, "This process has no system statistics");
  }
  const absl::StatusOr<SystemStats> stats = system->Stats();
  if (!stats.ok()) return Response::Text(500, stats.status().message());
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  writer.Key("avg_load_15min").Double(stats->load_15min);
  writer.Key("avg_load_1min").Double(stats->load_1min);
  writer.Key("avg_load_5min").Double(stats->load_5min);
  writer.Key("cpus_total").Int(stats->cpus);
  writer.Key("mem_free_bytes").Uint(stats->memory_free_bytes);
  writer.Key("mem_total_bytes").Uint(stats->memory_total_bytes);
  writer.EndObject();
  return Response::Json(std::move(text));
}

LoggingLevel::~LoggingLevel() { Restore(); }

uint32_t LoggingLevel::level() const { return std::max(0, FLAGS_v); }

absl::Status LoggingLevel::Set(uint32_t level, io::Duration duration) {
  if (!raised_) original_ = FLAGS_v;
  if (std::cmp_less(level, original_) ||
      std::cmp_greater(level, std::numeric_limits<int>::max())) {
    return absl::InvalidArgumentError(
        absl::StrCat("Level ", level, " is not between the original level, ",
                     original_, ", and ", std::numeric_limits<int>::max()));
  }
  if (duration < io::Duration::zero() || duration > kMaxRaisedTime) {
    return absl::InvalidArgumentError(
        "The duration must be between 0secs and 365days");
  }
  LOG(INFO) << "setting the verbose logging level to " << level << " for "
            << flags::ValueToText(duration);
  FLAGS_v = static_cast<int>(level);
  raised_ = true;
  timer_ = clock_.RunAfter(duration, [this] { Restore(); });
  return absl::OkStatus();
}

void LoggingLevel::Restore() {
  if (std::exchange(raised_, false)) FLAGS_v = original_;
}

Response LoggingLevel::Toggle(const http::Request& request) {
  const auto level_text = request.query.find("level");
  const auto duration_text = request.query.find("duration");
  const auto none = request.query.end();
  if (level_text == none && duration_text == none) {
    return Response::Text(200, absl::StrCat(level(), "\n"));
  }
  if (level_text == none || duration_text == none) {
    return Response::Text(
        400, "Expecting both 'level' and 'duration': level=1&duration=10mins");
  }
  uint32_t wanted = 0;
  if (!absl::SimpleAtoi(level_text->second, &wanted)) {
    return Response::Text(400, "Expecting 'level' to be a number, 0 or more");
  }
  io::Duration duration{};
  absl::Status status = flags::ParseValue(duration_text->second, &duration);
  if (status.ok()) status = Set(wanted, duration);
  return status.ok() ? Response{} : Response::Text(400, status.message());
}

Response HelpResponse(const http::Request& request,
                      std::vector<HelpEntry> entries) {
  const absl::string_view topic = HelpTopic(request.path);
  std::erase_if(entries,
                [topic](const auto& entry) { return !IsAbout(entry, topic); });
  if (entries.empty()) {
    return Response::Text(404, "No such route or call; /help lists them all");
  }
  std::ranges::sort(entries, {}, [](const HelpEntry& entry) {
    return std::tuple(entry.method.empty(), absl::string_view(entry.name),
                      absl::string_view(entry.method));
  });
  const auto format = request.query.find("format");
  if (format != request.query.end() && format->second == "json") {
    return Response::Json(HelpJson(entries));
  }
  return Response::Text(200, HelpText(entries));
}

}  // namespace quorate::monitoring
