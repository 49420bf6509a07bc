#include "sim/user/shell/readers.h"

#include <limits>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/service_names.h"
#include "core/cli/tasks/log_merger.h"
#include "core/cli/workloads/usage_views.h"

namespace quorate::sim::stack {
namespace {

std::vector<cli::TaskSummary> NamedTasks(cli::commands::Session& session) {
  const cli::commands::Services services =
      cli::commands::FindServices(session, session.Parse({"NAME", 1, 1}));
  std::vector<cli::TaskSummary> tasks =
      session.Check(cli::commands::TasksAtFrameworks(session, services.names));
  std::erase_if(tasks, [&](const cli::TaskSummary& each) {
    return each.has_ended() || !services.Includes(each) ||
           !cli::MayBeApp(cli::OriginOf(each.id).owner);
  });
  return tasks;
}

}  // namespace

void ReadLogs(cli::commands::Session& session) {
  cli::LogMerger::Options options = {.slow_timeout =
                                         session.framework_timeout()};
  std::optional<uint64_t> tail;
  session.AddFlag(&options.search, "search");
  session.AddFlag(&options.follow, "follow");
  session.AddFlag(&options.since_ms, "since");

  session.AddFlag(&tail, "tail");
  const std::vector<cli::TaskSummary> tasks = NamedTasks(session);
  size_t open = tasks.size();
  std::vector<std::string> lines;
  cli::LogMerger merger(session.clock(), options, {[] {}, [](const auto&) {}});
  for (const cli::TaskSummary& task : tasks) {
    merger.Add({.environment = &session.EnvironmentOf(session.marathon()),
                .place = cli::LogReader::Relay{session.marathon().server(),
                                               task.id, task.agent_id},
                .host = task.host,
                .tail = tail,
                .authorization = [&] { return session.authorization(); },
                .on_lines =
                    [&](auto, const auto& piece) {
                      lines.push_back(absl::StrCat(task.id, " ", piece.data));
                    },
                .on_done =
                    [&](const absl::Status& status) {
                      if (!status.ok()) lines.push_back(status.ToString());
                      --open;
                    }});
  }
  int seconds = 0;
  while (open > 0) {
    ++seconds;
    merger.Resume();
    session.Sleep(std::chrono::seconds(1));
    for (const cli::TaskSummary& task : tasks) {
      if (options.follow && seconds == 3) merger.OnTaskEnded(task.id);
    }
  }
  session.Print(lines);
}

void ReadUsage(cli::commands::Session& session) {
  int64_t seconds = 0;
  session.AddFlag(&seconds, "seconds");
  for (const cli::TaskSummary& task : NamedTasks(session)) {
    const auto answer = session.Marathon(
        {.target = absl::StrCat("/quorate/tasks/", task.id,
                                "/service-usage?usage=", seconds)});
    if (!answer.ok()) {
      session.Note(answer.status().message());
      continue;
    }
    cli::UsageTotal total;
    total.Add(*answer, std::numeric_limits<int64_t>::max());
    session.Print(absl::StrCat(task.id, " ", total.now["instances"]));
    session.Print(cli::ServiceUsageLines({{task.host, total}}));
  }
}

}  // namespace quorate::sim::stack
