#include "scenarios/agent/launches/task_ledger.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/task_state.h"
#include "core/protocol/launch_spec/service.h"
#include "glog/logging.h"
#include "google/protobuf/stubs/logging.h"
#include "google/protobuf/text_format.h"
#include "io/isolation.h"

namespace quorate::scenarios {
namespace {

using mesos::v1::TaskStatus;

constexpr int kGpus = 2;

void AddParameter(const std::string& text, mesos::v1::TaskInfo& info) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits('=', 1));
  auto& parameter =
      *info.mutable_container()->mutable_docker()->add_parameters();
  parameter.set_key(parts.first);
  parameter.set_value(parts.second);
}

void SetScalar(const std::string& text, mesos::v1::TaskInfo& info) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, ' ');
  auto& all = *info.mutable_resources();
  const auto known =
      std::ranges::find(all, parts.first, &mesos::v1::Resource::name);
  MergeText(absl::StrCat("name: '", parts.first,
                         "' type: SCALAR allocation_info { role: 'web' } "
                         "scalar { value: ",
                         parts.second, " }"),
            known == all.end() ? *all.Add() : *known);
}

void AddTaskVariable(const std::string& text, mesos::v1::TaskInfo& info) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits('=', 1));
  auto& variable =
      *info.mutable_command()->mutable_environment()->add_variables();
  variable.set_name(parts.first);
  variable.set_value(parts.second);
}

mesos::v1::TaskInfo BuildTask(DrawnTask& task) {
  for (const RuleLine* line : task.lines) {
    if (line->verb != "set") continue;
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(line->text, absl::MaxSplits(' ', 1));
    task.variables[parts.first] = parts.second;
  }
  mesos::v1::TaskInfo info;
  for (const RuleLine* line : task.lines) {
    if (!line->key.empty() || line->verb == "set") continue;
    const std::string text = Expand(line->text, task.variables);
    if (line->verb == "task") {
      MergeText(text, info);
    } else if (line->verb == "container") {
      MergeText(text, *info.mutable_container());
    } else if (line->verb == "param") {
      AddParameter(text, info);
    } else if (line->verb == "resource") {
      SetScalar(text, info);
    } else if (line->verb == "variable") {
      AddTaskVariable(text, info);
    } else if (line->verb == "service") {
      launch_spec::ServiceSettings settings;
      MergeText(text, settings);
      launch_spec::SetServiceSettings(settings, info);
    } else {
      CHECK_EQ(line->verb, "fails") << line->place;
      task.refusals.push_back(text);
    }
  }
  CHECK(info.IsInitialized()) << info.InitializationErrorString();
  return info;
}

bool IsAboutStatus(const RuleLine& line) {
  return line.key.starts_with("status.");
}

// Whether a fault or a kill explains the end, whatever the rules say.
bool IsExplainedByFault(const DrawnTask& task) {
  const TaskStatus& end = *task.status;
  if (end.state() == mesos::v1::TASK_KILLED && task.was_killed) return true;
  if (end.reason() == TaskStatus::REASON_AGENT_RESTARTED) {
    return (task.saw_reboot && end.state() == mesos::v1::TASK_GONE) ||
           (task.saw_crash && task.starts == 0);
  }
  return task.saw_disk_errors && task.starts == 0 &&
         end.state() != mesos::v1::TASK_FINISHED;
}

// Whether the status of a task that has run names addresses, but not the one
// that the host's plugin has given to its container.
bool HasWrongAddress(const DrawnTask& task) {
  const auto given = task.variables.find("$IP");
  if (!task.has_run || given == task.variables.end() || given->second.empty())
    return false;
  const auto& networks = task.status->container_status().network_infos();
  for (const mesos::v1::NetworkInfo& network : networks) {
    for (const auto& address : network.ip_addresses()) {
      if (address.ip_address() == given->second) return false;
    }
  }
  return !networks.empty();
}

}  // namespace

void AddMessage(const google::protobuf::Message& message,
                const std::string& key, Facts& facts) {
  AddFacts(json::Parse(api::MessageToJson(message)).value(), key, facts);
}

void MergeText(const std::string& text, google::protobuf::Message& message) {
  // The rules use deprecated fields too.
  const google::protobuf::LogSilencer silencer;
  google::protobuf::TextFormat::Parser parser;
  parser.AllowPartialMessage(true);
  CHECK(parser.MergeFromString(text, &message)) << text;
}

TaskLedger::TaskLedger(sim::ExecutorWorld& w, ModelHost& host, Traits agent)
    : w_(w), host_(host), agent_(std::move(agent)) {
  w.agent_host.containers().on_command = [this](const io::ContainerSpec& spec) {
    OnStart(spec);
  };
}

TaskLedger::~TaskLedger() { w_.agent_host.containers().on_command = nullptr; }

DrawnTask& TaskLedger::Launch(io::Random& random, const DrawOdds& odds,
                              Traits traits, Facts variables) {
  traits.insert(agent_.begin(), agent_.end());
  const auto has_gpu = [](const DrawnTask* each) {
    return each->traits.contains("gpu");
  };
  if (std::ranges::count_if(Live(), has_gpu) < kGpus) traits.insert("gpu-free");
  const std::string id = absl::StrCat("task-", 100 + tasks_.size());
  DrawnTask& task = tasks_[id];
  task.id = id;
  task.lines = DrawLaunch(random, odds, traits);
  task.traits = std::move(traits);
  task.variables = std::move(variables);
  task.variables["$TASK"] = id;
  task.variables["$VERSION"] = absl::StrCat(host_.version());
  w_.Run(BuildTask(task));
  return task;
}

void TaskLedger::Kill(DrawnTask& task) {
  task.was_killed = true;
  w_.Kill(task.id);
}

void TaskLedger::MarkStarting(bool DrawnTask::* fault) {
  for (DrawnTask* task : Live()) task->*fault |= !task->has_run;
}

std::vector<DrawnTask*> TaskLedger::Live() {
  ReadUpdates();
  std::vector<DrawnTask*> live;
  for (auto& [id, task] : tasks_) {
    if (!task.ended) live.push_back(&task);
  }
  return live;
}

void TaskLedger::Settle() {
  // A plugin that hangs takes a minute for each container.
  constexpr int kMaxSeconds = 400;
  for (int i = 0; !w_.world.failure(); ++i) {
    const std::vector<DrawnTask*> live = Live();
    const auto busy = std::ranges::find_if_not(live, &DrawnTask::is_steady);
    if (busy == live.end()) return;
    if (i == kMaxSeconds) return Fail(**busy, "neither runs nor ends");
    w_.world.RunFor(std::chrono::seconds(1));
  }
}

void TaskLedger::ForgetLostLaunches() {
  const auto known = w_.agent()->view().tasks;
  for (DrawnTask* task : Live()) {
    const bool is_known = std::ranges::any_of(
        known, [task](const auto& each) { return each.task_id == task->id; });
    task->ended =
        !is_known && task->saw_crash && !task->status && task->starts == 0;
  }
}

void TaskLedger::Fail(const DrawnTask& task, const std::string& what) {
  w_.world.Fail(
      absl::StrCat(task.id, " (", absl::StrJoin(task.traits, " "), ") ", what));
}

void TaskLedger::OnStart(const io::ContainerSpec& spec) {
  if (spec.isolation == nullptr || !spec.isolation->keep_exit) {
    for (auto& [id, task] : tasks_) {
      if (task.starts > 0 && spec.parent == task.container &&
          !absl::StrContains(spec.arguments.back(), "test -e up"))
        task.child = host_.Describe(spec);
    }
    return;
  }
  // The directory ends in executors/TASK/runs/CONTAINER.
  const std::vector<std::string> path = absl::StrSplit(spec.directory, '/');
  DrawnTask& task = tasks_.at(path.at(path.size() - 3));
  if (!task.refusals.empty())
    return Fail(task, "has started, but must fail with: " + task.refusals[0]);
  if (task.ended || (task.starts++ > 0 && !task.traits.contains("service")))
    return Fail(task, "has started again");
  const Facts given = host_.Describe(spec);
  const auto gpus = given.find("env.QUORATE_GPUS");
  const bool has_first = gpus != given.end() && gpus->second.ends_with('0');
  task.container = spec.id;
  task.variables.insert({{"$ID", spec.id},
                         {"$SHORT", spec.id.substr(0, 13)},
                         {"$SANDBOX", spec.directory},
                         {"$IP", host_.record().addresses[spec.id]},
                         {"$GPU", has_first ? "0" : "1"},
                         {"$OTHER", has_first ? "1" : "0"}});
  Facts expected;
  for (const RuleLine* line : task.lines) {
    if (!line->key.empty() && !IsAboutStatus(*line))
      ApplyFact(*line, task.variables, expected);
  }
  const std::string difference = DifferenceOf(expected, given);
  if (!difference.empty()) Fail(task, "gets a container that" + difference);
}

void TaskLedger::ReadUpdates() {
  while (updates_read_ < w_.script.updates.size()) {
    const TaskStatus& status = w_.script.updates[updates_read_++];
    // The operation that has sent such a task judges it.
    if (status.task_id().value().starts_with("sent-")) continue;
    DrawnTask& task = tasks_.at(status.task_id().value());
    // A repeated kill may find the task gone.
    if (task.ended && task.was_killed &&
        status.state() == mesos::v1::TASK_DROPPED)
      continue;
    if (task.ended) return Fail(task, "has an update after its end");
    task.status = status;
    task.has_run |= status.state() == mesos::v1::TASK_RUNNING;
    if (task.has_run && task.starts == 0)
      return Fail(task, "is reported as running, but has not started");
    if (HasWrongAddress(task)) {
      return Fail(task, absl::StrCat("lacks its container's address in ",
                                     TaskState_Name(status.state())));
    }
    task.ended = api::IsTerminal(status.state());
    if (task.ended && !task.may_end) JudgeEnd(task);
  }
}

void TaskLedger::JudgeEnd(const DrawnTask& task) {
  if (IsExplainedByFault(task)) return;
  const TaskStatus& end = *task.status;
  for (const std::string& refusal : task.refusals) {
    if (end.state() == mesos::v1::TASK_FAILED &&
        end.reason() == TaskStatus::REASON_CONTAINER_LAUNCH_FAILED &&
        absl::StrContains(end.message(), refusal))
      return;
  }
  if (!task.refusals.empty() || !task.traits.contains("ends")) {
    return Fail(task,
                absl::StrCat("ends wrongly as ", TaskState_Name(end.state()),
                             ": ", end.message(), "\n  It must fail with: ",
                             absl::StrJoin(task.refusals, ", or ")));
  }
  const Facts facts = Observe(task);
  std::string wrong;
  for (const RuleLine* line : task.lines) {
    if (IsAboutStatus(*line)) wrong += CheckFact(*line, task.variables, facts);
  }
  if (!wrong.empty()) Fail(task, "ends wrongly:" + wrong);
}

Facts TaskLedger::Observe(const DrawnTask& task) {
  ReadUpdates();
  Facts facts = {{"starts", absl::StrCat(task.starts)}, {"running", "no"}};
  int children = 0;
  for (const io::ContainerInfo& each : w_.agent_host.containers().Running()) {
    if (each.id == task.container) facts["running"] = "yes";
    children += each.parent == task.container;
  }
  if (w_.agent_host.containers().IsFrozen(task.container))
    facts["running"] = "frozen";
  facts["children"] = absl::StrCat(children);
  for (const auto& [key, value] : task.child) facts["child." + key] = value;
  if (!task.status) return facts;
  AddMessage(*task.status, "status", facts);
  if (const auto report = launch_spec::ProcessReportOf(*task.status))
    AddMessage(*report, "process", facts);
  return facts;
}

}  // namespace quorate::scenarios
