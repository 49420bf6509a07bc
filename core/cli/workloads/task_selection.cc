#include "core/cli/workloads/task_selection.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/text/table.h"
#include "core/cli/workloads/names.h"
#include "core/definitions/spec/version.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/api/task_state.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli {
namespace {

using mesos::v1::Task;
using MasterState = mesos::v1::master::Response::GetState;

TaskSummary Summarize(const MasterState& state, const Task& task) {
  TaskSummary summary{.id = task.task_id().value(),
                      .host = task.agent_id().value(),
                      .agent_id = task.agent_id().value(),
                      .state = task.state()};
  if (!task.statuses().empty()) {
    summary.message = task.statuses().rbegin()->message();
    summary.time = task.statuses().rbegin()->timestamp();
  }
  for (const auto& agent : state.get_agents().agents()) {
    if (agent.agent_info().id().value() != summary.agent_id) continue;
    summary.host = agent.agent_info().hostname();
  }
  if (auto found = LocateTask(state, task); found.ok()) {
    summary.location = *std::move(found);
  }
  return summary;
}

TaskSummary SummarizeListed(const std::string& id, const std::string& host,
                            const std::string& agent,
                            const std::string& state) {
  TaskSummary summary{.id = id, .host = host, .agent_id = agent};
  if (!TaskState_Parse(state, &summary.state)) {
    summary.state = mesos::v1::TASK_UNKNOWN;
  }
  return summary;
}

void SetLastUpdate(const std::string& message, const std::string& time,
                   TaskSummary& summary) {
  summary.message = message;
  const auto parsed = marathon::ParseTimestamp(time);
  if (parsed) summary.time = io::ToUnixSeconds(*parsed);
}

}  // namespace

TaskOrigin OriginOf(absl::string_view task_id) {
  const client::TaskId id = client::ParseTaskId(task_id);
  if (id.is_run())
    return {absl::StrCat(kJobPrefix, id.name), std::string(id.instance)};
  if (id.form != client::TaskId::Form::kMarathon) return {};
  return {id.AppId(), std::string(id.instance.substr(0, 8)),
          std::string(id.container)};
}

bool TaskSummary::has_ended() const { return api::IsTerminal(state); }

std::string TaskSummary::Label() const {
  const TaskOrigin origin = OriginOf(id);
  return Printable(absl::StrCat(origin.owner.empty() ? id : origin.instance,
                                origin.container.empty() ? "" : "/",
                                origin.container, " ", host));
}

std::string TaskSummary::Sentence() const {
  const bool explains = !message.empty() && state != mesos::v1::TASK_RUNNING;
  return Printable(absl::StrCat("task ", id, " on ", host, " is ",
                                TaskState_Name(state), explains ? ": " : "",
                                explains ? message : ""));
}

absl::StatusOr<Selection> SelectTasks(const MasterState& state,
                                      const TaskQuery& query) {
  const absl::StatusOr<const Task*> one = MatchTask(state, query);
  if (one.ok() && (*one)->task_id().value() == query.task) {
    return Selection{"", {Summarize(state, **one)}};
  }
  std::map<std::string, std::vector<const Task*>> by_owner;
  const auto& tasks = state.get_tasks();
  for (const auto* list :
       {&tasks.completed_tasks(), &tasks.unreachable_tasks(), &tasks.tasks()}) {
    for (const Task& task : *list) {
      const std::string owner = OriginOf(task.task_id().value()).owner;
      if (!owner.empty() && IsOfFramework(state, task, query.framework)) {
        by_owner[owner].push_back(&task);
      }
    }
  }
  std::vector<std::string> owners;
  for (const auto& [owner, list] : by_owner) owners.push_back(owner);
  absl::StatusOr<std::string> owner = ResolveName(query.task, owners);
  if (absl::IsNotFound(owner.status())) {
    // Task ids spell /shop/web as shop_web.
    const std::string id = "/" + absl::StrReplaceAll(query.task, {{"_", "/"}});
    if (by_owner.contains(id)) owner = id;
  }
  if (absl::IsNotFound(owner.status())) {
    if (one.ok()) return Selection{"", {Summarize(state, **one)}};
    if (!absl::IsNotFound(one.status())) return one.status();
    return absl::NotFoundError(
        absl::StrCat(one.status().message(), "\n", owner.status().message()));
  }
  if (!owner.ok()) return owner.status();
  Selection selection{*owner};
  std::set<std::string> frameworks;
  for (const Task* task : by_owner[*owner]) {
    selection.tasks.push_back(Summarize(state, *task));
    if (selection.tasks.back().has_ended()) continue;
    frameworks.insert(task->framework_id().value());
  }
  if (frameworks.size() <= 1) return selection;
  return absl::InvalidArgumentError(Printable(absl::StrCat(
      "several frameworks run ", *owner,
      "; add --framework=", absl::StrJoin(frameworks, " or --framework="))));
}

std::vector<TaskSummary> TasksOfOwners(
    const MasterState& state, const std::vector<std::string>& full_names) {
  const std::set<std::string> wanted(full_names.begin(), full_names.end());
  std::vector<TaskSummary> found;
  const auto& tasks = state.get_tasks();
  for (const auto* list :
       {&tasks.completed_tasks(), &tasks.unreachable_tasks(), &tasks.tasks()}) {
    for (const Task& task : *list) {
      if (wanted.contains(OriginOf(task.task_id().value()).owner))
        found.push_back(Summarize(state, task));
    }
  }
  return found;
}

std::vector<TaskSummary> TasksInAnswer(const json::Value& answer,
                                       const json::Value& summary) {
  std::vector<TaskSummary> tasks;
  for (const client::AppTask& task :
       client::As<client::AppTaskList>(answer).tasks) {
    tasks.push_back(
        SummarizeListed(task.id, task.host, task.agent_id, task.state));
  }
  for (const client::PodInstance& instance :
       client::As<client::PodStatus>(answer).instances) {
    for (const client::PodTask& task : instance.tasks) {
      tasks.push_back(SummarizeListed(task.id, instance.host, instance.agent_id,
                                      task.state));
    }
  }
  for (const client::Run& run : client::As<client::RunList>(answer).runs) {
    for (const client::RunAttempt& task : run.attempts) {
      tasks.push_back(
          SummarizeListed(task.task_id, task.host, task.agent_id, task.state));
      SetLastUpdate(task.message, task.ended, tasks.back());
    }
  }
  if (const auto app = client::As<answers::AppSummary>(summary);
      app.has_last_task_failure()) {
    const answers::TaskFailure& failure = app.last_task_failure();
    // A process that has restarted in place keeps its task.
    const auto listed =
        std::ranges::find(tasks, failure.task_id(), &TaskSummary::id);
    if (listed != tasks.end() && listed->state == mesos::v1::TASK_RUNNING)
      return tasks;
    TaskSummary task = SummarizeListed(failure.task_id(), failure.host(),
                                       failure.agent_id(), failure.state());
    SetLastUpdate(failure.message(), failure.timestamp(), task);
    std::erase_if(tasks, [&](const auto& each) { return each.id == task.id; });
    tasks.push_back(std::move(task));
  }
  return tasks;
}

std::vector<TaskSummary> TasksToLog(const Selection& selection,
                                    io::WallTime now) {
  // Longer than Marathon's longest back-off by default.
  constexpr double kRecentSeconds = 600;
  std::vector<TaskSummary> chosen;
  const TaskSummary* last_ended = nullptr;
  const TaskSummary* last_failed = nullptr;
  for (const TaskSummary& task : selection.tasks) {
    if (!task.has_ended()) {
      chosen.push_back(task);
      continue;
    }
    if (!last_ended || task.time >= last_ended->time) last_ended = &task;
    // A service is not meant to finish either.
    if (task.state != mesos::v1::TASK_KILLED && MayBeApp(selection.owner) &&
        (!last_failed || task.time >= last_failed->time)) {
      last_failed = &task;
    }
  }
  if (last_ended == nullptr) return chosen;
  const double end = chosen.empty() ? last_ended->time : io::ToUnixSeconds(now);
  if (last_failed != nullptr && end - last_failed->time < kRecentSeconds) {
    chosen.insert(chosen.begin(), *last_failed);
  }
  if (chosen.empty()) chosen.push_back(*last_ended);
  return chosen;
}

absl::StatusOr<TaskSummary> TaskToEnter(const Selection& selection) {
  const TaskSummary* chosen = nullptr;
  std::set<std::string> containers;
  for (const TaskSummary& task : selection.tasks) {
    if (!task.has_ended()) containers.insert(OriginOf(task.id).container);
    if (task.state == mesos::v1::TASK_RUNNING ||
        (task.state == mesos::v1::TASK_KILLING && selection.owner.empty())) {
      if (chosen == nullptr || task.id < chosen->id) chosen = &task;
    }
  }
  if (containers.size() > 1) {
    return absl::InvalidArgumentError(Printable(absl::StrCat(
        selection.owner, " has several containers; add --container=",
        absl::StrJoin(containers, " or --container="))));
  }
  if (chosen != nullptr) return *chosen;
  if (selection.owner.empty() && !selection.tasks.empty()) {
    return absl::FailedPreconditionError(
        selection.tasks.front().Sentence() +
        "; only a running task can be entered");
  }
  return absl::FailedPreconditionError(Printable(absl::StrCat(
      selection.owner, " has no running task; ",
      problems::Advice(problems::Remedy::kExplainApp, selection.owner),
      " tells why")));
}

}  // namespace quorate::cli
