#include "core/marathon/engine/instances/restarts.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/framework/history/event.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/planning/tasks/service_settings.h"

namespace quorate::marathon {
namespace {

using launch_spec::ProcessReport;

constexpr size_t kMaxExitMessageBytes = 1024;

const char* KindOfExit(ProcessReport::Exit exit) {
  if (exit == ProcessReport::OUT_OF_MEMORY) return history::kind::kOutOfMemory;
  if (exit == ProcessReport::UNHEALTHY) return history::kind::kUnhealthy;
  return exit == ProcessReport::SUCCEEDED ? history::kind::kFinished
                                          : history::kind::kFailed;
}

}  // namespace

bool ApplyProcessReport(const mesos::v1::TaskStatus& status, Instance& instance,
                        io::WallTime now) {
  const auto report = launch_spec::ProcessReportOf(status);
  // A plain app has a report only between its exit and the end of a slow
  // cleanup. For one that runs once, the exit is no failure.
  if (instance.slot == 0 &&
      (!report || !instance.spec->app() || RunsOnce(*instance.spec)))
    return false;
  Task& task = instance.tasks.front();
  TaskProcess& process = task.process;
  const TaskProcess before = process;
  if (report) {
    process.state = static_cast<TaskProcess::State>(report->state());
    process.restarts = static_cast<int>(report->restarts());
    process.failures = static_cast<int>(report->failures());
    process.message = report->message().substr(0, kMaxExitMessageBytes);
    process.rule = report->rule().SerializeAsString();
    process.lacks_check = report->lacks_check();
  } else if (status.has_uuid() && status.state() == mesos::v1::TASK_RUNNING &&
             !HooksOf(*instance.spec).empty()) {
    process.state = TaskProcess::State::kHookFailed;
    process.message =
        "The agent cannot run hooks; upgrade it, and do not set "
        "--executor_processes";
  }
  const bool is_down = process.state == TaskProcess::State::kDown;
  if (is_down || before.state == TaskProcess::State::kDown ||
      process.restarts != before.restarts) {
    if (!is_down) process.restarted_at = now;
    task.health.clear();
    task.check.reset();
  }
  return process != before;
}

void RecordProcessChange(Context& context, const mesos::v1::TaskStatus& status,
                         const Instance& instance, const TaskProcess& before) {
  const TaskProcess& process = instance.tasks.front().process;
  if (process.restarts > before.restarts) {
    const ProcessReport::Exit exit = launch_spec::ProcessReportOf(status)
                                         .value_or(ProcessReport())
                                         .last_exit();
    context.Record(instance, KindOfExit(exit),
                   absl::StrCat(process.message, "; the agent restarts it"));
    RecordSetback(context, instance,
                  exit == ProcessReport::SUCCEEDED ? Ending::kFinished
                                                   : Ending::kCrashed);
  } else if (process.state == TaskProcess::State::kHookFailed &&
             before.state != process.state) {
    context.Record(instance, history::kind::kCheckFailed, process.message);
    RecordSetback(context, instance, Ending::kUnhealthy);
  }
}

void SendRestartRule(CallQueue& calls, const Instance& instance) {
  const Task& task = instance.tasks.front();
  if (task.process.rule.empty() || task.condition != Condition::kRunning)
    return;
  const std::string rule = RestartRuleOf(*instance.spec).SerializeAsString();
  if (rule != task.process.rule)
    calls.Send(PrivateMessage(instance.agent->id, task.id, rule));
}

}  // namespace quorate::marathon
