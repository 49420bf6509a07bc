#include "sim/checkers/cluster/task_truth.h"

#include <sys/wait.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

constexpr char kRunning[] = "TASK_RUNNING";
constexpr char kGoneByOperator[] = "TASK_GONE_BY_OPERATOR";

// True for the states of a task that does not run and never will.
bool IsEnd(const std::string& state) {
  static const auto& ends = *new std::set<std::string>{
      "TASK_FINISHED", "TASK_FAILED",  "TASK_KILLED",
      "TASK_ERROR",    "TASK_LOST",    "TASK_DROPPED",
      "TASK_GONE",     "TASK_UNKNOWN", kGoneByOperator,
  };
  return ends.count(state) != 0;
}

// How it has ended is known for good.
bool KnowsEnd(const std::string& state) {
  return state == "TASK_FINISHED" || state == "TASK_FAILED" ||
         state == "TASK_KILLED" || state == "TASK_ERROR";
}

// True for the states that mean that the task is not known.
bool IsUnknown(const std::string& state) {
  return state == "TASK_DROPPED" || state == "TASK_GONE" ||
         state == "TASK_UNKNOWN";
}

// True while it has not been reported whether the task started.
bool IsNoAnswer(const std::string& state) {
  return state.empty() || state == "TASK_STAGING" || state == "TASK_STARTING";
}

// An executor that is killed or makes no sense takes its command with it.
bool Suffers(const FaultCounts& faults) {
  return faults.of(Fault::kContainerKilled) + faults.of(Fault::kExecutorSlow) +
             faults.of(Fault::kExecutorGarbage) !=
         0;
}

std::string VariableOf(const std::map<std::string, std::string>& variables,
                       const std::string& name) {
  auto variable = variables.find(name);
  return variable == variables.end() ? "" : variable->second;
}

}  // namespace

void TaskTruth::Watch(Host& host) {
  // A command inherits its executor's variables, and a command executor is
  // called as its task. So are threads (thread_executor.h).
  host.containers().on_command = [this, name = host.name()](const auto& spec) {
    Started(spec.id, VariableOf(spec.environment, "MESOS_FRAMEWORK_ID"),
            VariableOf(spec.environment, "MESOS_EXECUTOR_ID"), name);
  };
  host.containers().on_command_ended = [this](const std::string& id,
                                              std::optional<int> wait_status) {
    Ended(id, wait_status);
  };
}

void TaskTruth::Started(const std::string& container_id,
                        const std::string& framework_id,
                        const std::string& task_id, const std::string& host) {
  if (!Judges(framework_id)) return;
  Task& task = tasks_[framework_id][task_id];
  task.name = task_id;
  task.host = host;
  task.gone = gone_hosts_.count(host) > 0;
  if (task.gone) task.kill_wanted = true;
  if (++task.started > task.asked) {
    world_.Fail(absl::StrCat(task_id, " was started ", task.started,
                             " times, and asked for ", task.asked, " times"));
  }
  // The word that its agent is gone may be behind the launch, on the same way.
  if (IsEnd(task.reported) &&
      !(task.gone && task.reported == kGoneByOperator)) {
    world_.Fail(absl::StrCat(task_id, " is started after it was reported as ",
                             task.reported));
  }
  task.runs = true;
  task.ended_well = false;
  running_[container_id] = &task;
  ++started_;
}

void TaskTruth::Ended(const std::string& container_id,
                      std::optional<int> wait_status) {
  auto running = running_.find(container_id);
  if (running == running_.end()) return;
  Task& task = *running->second;
  running_.erase(running);
  task.runs = false;
  task.ended_well = wait_status == 0;
  if (!wait_status || !WIFSIGNALED(*wait_status) || task.kill_wanted) return;
  if (Suffers(world_.faults_of(ContainerName(task.host, container_id)))) {
    world_.Tolerate("a task was killed: its container had a fault");
  } else if (IsForgotten(task)) {
    world_.Tolerate("a task was killed: its agent's disk was replaced");
  } else {
    world_.Fail(absl::StrCat(task.name, " was killed by signal ",
                             WTERMSIG(*wait_status),
                             ", and its framework did not want that"));
  }
}

void TaskTruth::Asked(const std::string& framework_id,
                      const std::string& task_id) {
  reporting_.insert(framework_id);
  Task& task = tasks_[framework_id][task_id];
  if (task.asked++ == 0) task.first_asked = world_.now();
  task.reported.clear();
  // It may have yet to read that it was removed.
  task.given_up = removed_frameworks_.count(framework_id) > 0;
}

void TaskTruth::FrameworkRemoved(const std::string& framework_id) {
  removed_frameworks_.insert(framework_id);
  for (auto& [id, task] : tasks_[framework_id]) {
    task.kill_wanted = true;
    task.given_up = true;
  }
}

void TaskTruth::AgentGone(const std::string& host) {
  gone_hosts_.insert(host);
  for (auto& [container_id, task] : running_) {
    if (task->host == host) task->gone = task->kill_wanted = true;
  }
}

void TaskTruth::DiskReplaced(const std::string& host) {
  replaced_[host] = world_.now();
  last_replaced_ = world_.now();
}

// Its launch may have been on its way to the executor then.
bool TaskTruth::IsForgotten(const Task& task) const {
  const auto replaced = replaced_.find(task.host);
  return replaced != replaced_.end() && task.first_asked <= replaced->second;
}

void TaskTruth::Abandoned(const std::string& host) {
  for (auto& [container_id, task] : running_) {
    if (task->host == host) task->kill_wanted = true;
  }
}

std::string TaskTruth::Unsettled() const {
  std::string unsettled;
  for (const auto& [framework_id, tasks] : tasks_) {
    for (const auto& [id, task] : tasks) {
      if (task.reported == kRunning && !task.runs && !task.given_up) {
        absl::StrAppend(&unsettled, id,
                        " does not run, and its framework was not notified; ");
      }
      if (task.runs && (task.given_up || task.gone)) {
        absl::StrAppend(&unsettled, id, " runs on ", task.host,
                        ", and is to be over; ");
      }
      if (task.asked > 0 && !task.given_up && IsNoAnswer(task.reported)) {
        absl::StrAppend(&unsettled, "no outcome was reported for ", id,
                        task.reported.empty() ? "" : " but ", task.reported,
                        "; ");
      }
    }
  }
  return unsettled;
}

void TaskTruth::KillWanted(const std::string& framework_id,
                           const std::string& task_id) {
  tasks_[framework_id][task_id].kill_wanted = true;
}

void TaskTruth::Reported(const std::string& framework_id,
                         const std::string& task_id, const std::string& state) {
  Task& task = tasks_[framework_id][task_id];
  // A master may have answered how it ended before the updates come; and if
  // their agent is lost, not all of them do.
  if (!KnowsEnd(task.reported) || IsEnd(state)) task.reported = state;
  if (state == kRunning && task.started == 0) {
    world_.Fail(
        absl::StrCat(task_id, " is reported as running but was not started"));
  }
  if (state == "TASK_FINISHED" && !task.ended_well) {
    world_.Fail(
        absl::StrCat(task_id, " is reported as finished but did not finish"));
  }
  // A container that cannot be killed outlives the agent that knew of it, and
  // is unknown from then on. An agent whose disk was restored may consider a
  // task lost that its executor has received since, and ends both.
  const FaultCounts& faults = world_.faults_of(task.host);
  const bool outlives = IsUnknown(state) && IsForgotten(task) &&
                        faults.of(Fault::kContainerStuck) +
                                faults.of(Fault::kAgentDiskRolledBack) >
                            0;
  // If the id was reused, the loss of its former task may be reported late.
  const bool is_former = task.asked > 1 && task.first_asked <= last_replaced_;
  if (!IsEnd(state) || !task.runs) return;
  if (state == kGoneByOperator || task.gone) {
    world_.Tolerate("a running task was reported ended: its agent is gone");
  } else if (outlives || is_former) {
    world_.Tolerate("a running task was reported ended: a disk was replaced");
  } else {
    world_.Fail(
        absl::StrCat(task_id, " is reported as ", state, " while it runs"));
  }
}

}  // namespace quorate::sim
