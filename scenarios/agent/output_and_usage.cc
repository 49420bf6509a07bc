#include "scenarios/agent/output_and_usage.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/files/log_index.h"
#include "core/base/files/log_times.h"
#include "core/base/json/value.h"
#include "core/cli/tasks/log_merger.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

using namespace std::chrono_literals;

constexpr int kLoggingTasks = 2;

// The lines of a stream, which also name it, by their times.
using TimedLines = std::multimap<int64_t, std::string>;

// Writes as the relay does. A line may come in two parts.
TimedLines WriteRandomLog(sim::AgentWorld& w, io::Random& random,
                          const std::string& task, const std::string& stream) {
  const std::string log =
      absl::StrCat("/work/slaves/master-S0/frameworks/framework-1/executors/",
                   task, "/runs/latest/", stream);
  TimedLines lines;
  files::LogIndex index;
  int64_t time = 1;
  for (size_t age = 1 + random.Below(3); age-- > 0;) {
    const uint64_t padding = random.Below(10) == 0 ? 3000 : 10;
    std::string text;
    std::string marks;
    files::MarkEncoder encoder;
    for (uint64_t count = 1 + random.Below(400); count > 0; --count) {
      time += static_cast<int64_t>(random.Below(4));
      std::string line = absl::StrCat(task, stream, " ", lines.size(), " ");
      line.append(random.Below(padding), '.');
      line += random.Below(5) == 0 ? "Panic\n" : "\n";
      marks += encoder.Encode({text.size(), time});
      lines.emplace(time, line);
      if (random.Below(10) == 0)
        marks += encoder.Encode({text.size() + 3, ++time});
      text += line;
    }
    const std::string path = files::RotatedLogPath(log, age);
    sim::AppendToFile(w.agent_host.files(), path, text);
    sim::AppendToFile(w.agent_host.files(), files::LogTimesPath(path), marks);
    if (age > 0)
      index.starts.insert(index.starts.begin(), index.starts[0] + text.size());
  }
  sim::AppendToFile(w.agent_host.files(), files::LogIndexPath(log),
                    index.ToString());
  return lines;
}

void SelectLines(TimedLines lines, const cli::LogMerger::Options& options,
                 std::optional<uint64_t> tail, TimedLines& all) {
  std::erase_if(lines, [&](const auto& line) {
    return line.first < options.since_ms.value_or(0) ||
           line.first >= options.until_ms.value_or(INT64_MAX) ||
           (!options.search.empty() &&
            !absl::StrContains(line.second, "Panic"));
  });
  while (tail && lines.size() > *tail) lines.erase(lines.begin());
  all.insert(lines.begin(), lines.end());
}

using SeenLines = std::vector<std::pair<const int64_t, std::string>>;

cli::LogMerger::Options DrawMergerOptions(io::Random& random) {
  cli::LogMerger::Options options = {.timeout = 30s};
  if (random.Below(2) == 0) options.since_ms = random.Below(1000);
  if (random.Below(2) == 0) options.until_ms = random.Below(2000);
  if (random.Below(2) == 0) options.search = "pANIC";
  return options;
}

cli::FoundTask PlaceOfTask(sim::AgentWorld& w, const std::string& id) {
  cli::FoundTask task{.agent = w.options.bind};
  task.task.mutable_task_id()->set_value(id);
  *task.task.mutable_framework_id() = w.Framework().id();
  return task;
}

void AppendLines(const cli::LogMerger::Lines& lines, SeenLines& seen) {
  for (const auto line : absl::StrSplit(lines.data, '\n', absl::SkipEmpty()))
    seen.emplace_back(lines.time_ms, absl::StrCat(line, "\n"));
}

void CompareLines(sim::AgentWorld& w, const SeenLines& seen,
                  const std::map<size_t, TimedLines>& sections) {
  SeenLines expected;
  for (const auto& [section, lines] : sections) {
    for (const auto& line : lines) expected.push_back(line);
  }
  if (!std::ranges::equal(seen, expected))
    w.world.Fail(absl::StrCat("the merged logs differ: ", seen.size(),
                              " lines for ", expected.size()));
}

json::Value AskForUsage(sim::AgentWorld& w, const std::string& framework_id) {
  const std::string target =
      "/containers?usage=86400&service=/shop/web&framework_id=" + framework_id;
  return json::Parse(w.Exchange({.target = target}).body)
      .value_or(json::Value());
}

}  // namespace

void CheckMergedLogs(sim::AgentWorld& w, io::Random& random) {
  const cli::LogMerger::Options options = DrawMergerOptions(random);
  std::optional<uint64_t> tail;
  if (random.Below(2) == 0) tail = random.Below(500);
  // In a quarter of the runs, each task is a section of its own.
  const bool separates = !options.since_ms && !options.until_ms;
  std::map<size_t, TimedLines> sections;
  std::map<std::string, int> requests;
  SeenLines seen;
  std::map<std::string, absl::Status> results;
  io::Environment& environment = w.master().environment();
  cli::LogMerger merger(environment.clock(), options,
                        {[] {}, [](const std::string&) {}});
  for (int i = 0; i <= kLoggingTasks; ++i) {
    const std::string id = absl::StrCat("log", i);
    const size_t section = separates ? i : 0;
    cli::FoundTask task = PlaceOfTask(w, id);
    if (i == kLoggingTasks) {
      ++task.agent.port;
    } else {
      w.Launch(id, "sleep 100000");
      if (!w.AwaitState(id, mesos::v1::TASK_RUNNING, 5min))
        return w.world.Fail(id + " does not start");
      TimedLines both = WriteRandomLog(w, random, id, "stdout");
      both.merge(WriteRandomLog(w, random, id, "stderr"));
      SelectLines(std::move(both), options, tail, sections[section]);
    }
    merger.Add({.environment = &environment,
                .place = task,
                .tail = tail,
                .authorization =
                    [&, id] {
                      ++requests[id];
                      return "";
                    },
                .on_lines =
                    [&](auto, const cli::LogMerger::Lines& lines) {
                      AppendLines(lines, seen);
                    },
                .on_done = [&, id](const auto& end) { results[id] = end; },
                .section = section});
  }
  for (int i = 0; i < 100 && results.size() <= kLoggingTasks; ++i) {
    const size_t shown = results.size();
    if (separates) merger.ShowSection(shown);
    merger.Resume();
    w.world.RunFor(1s);
    if (separates && results.size() > shown + 1)
      return w.world.Fail("a section of the logs ends before it is shown");
    if (results.contains("log0") && results["log0"].ok() &&
        requests["log1"] == 0)
      return w.world.Fail("the logs are asked for one after another");
  }
  if (results.size() <= kLoggingTasks || !results["log0"].ok() ||
      !results["log1"].ok() || results["log2"].ok())
    return w.world.Fail("the logs end wrongly: " + results["log0"].ToString());
  CompareLines(w, seen, sections);
}

void CheckUsageHistory(sim::AgentWorld& w) {
  const auto crash = [&] {
    w.agent_process->Kill();
    w.StartAgent();
    w.AwaitRegistered();
  };
  w.options.stores_usage = true;
  crash();
  const std::string id =
      "shop_web.instance-00000000-0000-4000-8000-000000000000._app.1";
  w.Launch(id, "sleep 660");
  w.world.RunFor(10min + 30s);
  const std::string framework_id = w.Framework().id().value();
  const json::Value running = AskForUsage(w, framework_id);
  const json::Value foreign = AskForUsage(w, "another");
  if (foreign["now"]["instances"].AsDouble(-1) != 0 ||
      !foreign["history"].items().empty())
    return w.world.Fail("a service has the usage of another framework's task");
  if (running["now"]["instances"].AsDouble() != 1)
    return w.world.Fail("the usage lacks a running instance");
  w.world.RunFor(6min);
  crash();
  const json::Value later = AskForUsage(w, framework_id);
  // One whole period lies within the task's life.
  const auto is_whole = [&](const json::Value& period) {
    return std::abs(period["cpus_reserved"].AsDouble() -
                    running["now"]["cpus_reserved"].AsDouble(-1)) < 0.01;
  };
  if (later["now"]["instances"].AsDouble(-1) != 0 ||
      std::ranges::none_of(later["history"].items(), is_whole))
    w.world.Fail("the history of usage is wrong after a crash");
}

}  // namespace quorate::scenarios
