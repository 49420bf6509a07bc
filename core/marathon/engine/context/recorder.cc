#include "core/marathon/engine/context/recorder.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {
namespace {

namespace happened = history::kind;

std::string ImageList(const RunSpec& spec) {
  if (const App* app = spec.app()) {
    return app->container && app->container->image ? app->container->image->name
                                                   : "";
  }
  std::vector<std::string> names;
  for (const PodContainer& container : spec.pod()->containers) {
    if (container.image) names.push_back(container.image->name);
  }
  return absl::StrJoin(names, " and ");
}

history::Event EventOfChange(const std::string& id, const SpecChange& change) {
  const auto& [before, after] = change;
  if (!after) return {id, happened::kDeleted, "the definition is removed"};
  if (before && !change.Restarts() && !ConfigDiffers(*before, *after)) {
    return {id, happened::kScaled,
            absl::StrCat("instances ", before->instances, " to ",
                         after->instances)};
  }
  const std::string version =
      absl::StrCat(" (version ", FormatTimestamp(after->version), ")");
  if (before)
    return {id, happened::kChanged, DescribeUpgrade(*before, *after) + version};
  const std::string images = ImageList(*after);
  return {id, happened::kCreated,
          absl::StrCat(after->instances,
                       after->instances == 1 ? " instance" : " instances",
                       images.empty() ? "" : " of ", images, version)};
}

// The agent was about to restart its process, so a stop has ended nothing.
bool HadCrashed(const Task& task) {
  return task.process.is_failing() && task.process.failures > 0;
}

const char* KindOfEnd(const mesos::v1::TaskStatus& status,
                      const Instance& instance, const Task& task) {
  if (status.reason() == status.REASON_CONTAINER_LIMITATION_MEMORY)
    return happened::kOutOfMemory;
  if (task.condition >= Condition::kDropped) return happened::kLost;
  if (!instance.decommissioned && task.condition == Condition::kKilled &&
      status.has_healthy() && !status.healthy())
    return happened::kUnhealthy;
  if (instance.decommissioned || task.condition == Condition::kKilled)
    return HadCrashed(task) ? happened::kFailed : happened::kStopped;
  return task.condition == Condition::kFinished ? happened::kFinished
                                                : happened::kFailed;
}

// See history::EndedTask::directory.
std::string DirectoryInPod(const mesos::v1::TaskStatus& status,
                           const Instance& instance, const Task& task) {
  const mesos::v1::ContainerID& id = status.container_status().container_id();
  const std::string& run = id.has_parent() ? id.parent().value() : id.value();
  // Only the executor of a resident pod runs more than once.
  const bool is_latest = run.empty() || !HasPersistentVolumes(*instance.spec);
  return absl::StrCat(is_latest ? "latest" : run,
                      id.has_parent() ? "/containers/" : "/tasks/",
                      id.has_parent() ? id.value() : task.id);
}

// "sidecar: " for a task of a pod, and otherwise empty.
std::string ContainerPrefix(const Instance& instance, const Task& task) {
  const Pod* pod = instance.spec->pod();
  return pod ? pod->containers[&task - instance.tasks.data()].name + ": " : "";
}

}  // namespace

std::string DescribeUpgrade(const RunSpec& before, const RunSpec& after) {
  std::vector<std::string> parts;
  const auto compare = [&](const char* name, double from, double to) {
    if (from != to) parts.push_back(absl::StrCat(name, " ", from, " to ", to));
  };
  if (const std::string images = ImageList(after); images != ImageList(before))
    parts.push_back(images.empty() ? "no image" : "image " + images);
  compare("cpus", InstanceResources(before).cpus,
          InstanceResources(after).cpus);
  compare("mem", InstanceResources(before).mem, InstanceResources(after).mem);
  compare("instances", before.instances, after.instances);
  if (before.app() && after.app() &&
      (before.app()->cmd != after.app()->cmd ||
       before.app()->args != after.app()->args))
    parts.emplace_back("new command");
  if (before.env != after.env) parts.emplace_back("new variables");
  if (before.labels != after.labels) parts.emplace_back("new labels");
  if (!parts.empty()) return absl::StrJoin(parts, ", ");
  return ConfigDiffers(before, after) ? "new settings" : "restart";
}

void Recorder::Load(const store::State& state) {
  history_.Load(state, [this](const std::string& id) {
    const auto& party_of = context_.options.party_of;
    return party_of ? party_of(id).name : "";
  });
}

void Recorder::Add(history::Event event) {
  event.actor = actor_;
  history_.Add(std::move(event), context_.clock.WallNow());
  context_.journal.Schedule();
}

void Recorder::Add(const Instance& instance, const char* kind,
                   std::string message) {
  Add({.subject = instance.spec->id,
       .kind = kind,
       .message = std::move(message),
       .host = instance.agent->hostname});
}

void Recorder::OnEvent(const Event& event) {
  if (event.type == Event::Type::kGroupChangeSuccess) {
    for (const auto& [id, change] : event.plan->change->specs) {
      history::Event described = EventOfChange(id, change);
      if (!event.plan->rollback_of.empty())
        described.kind = happened::kRolledBack;
      Add(std::move(described));
    }
  } else if (event.type == Event::Type::kDeploymentSuccess ||
             event.type == Event::Type::kDeploymentFailed) {
    OnDeploymentEnded(event);
  } else if (event.type == Event::Type::kSuspended) {
    Add({event.spec->id, happened::kSuspended, event.text});
  }
}

void Recorder::OnDeploymentEnded(const Event& event) {
  const auto& specs = event.plan->change->specs;
  if (event.type == Event::Type::kDeploymentSuccess) {
    const char* message = event.plan->rollback_of.empty()
                              ? "the deployment has succeeded"
                              : "the rollback has succeeded";
    for (const auto& [id, change] : specs) {
      if (change.Restarts() || !change.before)
        Add({id, happened::kDeployed, message});
    }
    return;
  }
  // The reason may name any app of the deployment.
  const auto& party_of = context_.options.party_of;
  const bool spans_teams =
      party_of && std::ranges::any_of(specs, [&](const auto& each) {
        return party_of(each.first).name != party_of(specs.begin()->first).name;
      });
  const std::string reason =
      spans_teams ? absl::StrCat("deployment ", event.plan->id,
                                 " of several teams' apps did not succeed")
                  : event.text;
  for (const auto& [id, change] : specs)
    Add({id, happened::kNotDeployed, reason});
}

void Recorder::OnEvent(const Event& event, const Instance& instance) {
  // OnStatus has recorded a kill by the executor.
  if (event.type == Event::Type::kUnhealthyInstanceKill &&
      instance.spec->app() && !IsTerminal(instance.condition())) {
    Add(instance, happened::kUnhealthy,
        "killed after failed health checks: " + event.text);
  } else if (event.type == Event::Type::kHealthStatusChanged && !event.alive) {
    const Task& task = instance.tasks[event.task];
    for (const HealthResult& result : task.health) {
      if (result.check != event.check) continue;
      Add(instance, happened::kCheckFailed,
          ContainerPrefix(instance, task) + result.last_failure_cause);
    }
  }
}

void Recorder::OnStatus(const mesos::v1::TaskStatus& status,
                        const Instance& instance, const Task& task,
                        Condition before) {
  // A service has outlived the OOM kill of a child.
  if (status.state() == mesos::v1::TASK_RUNNING && status.has_uuid() &&
      status.reason() == status.REASON_CONTAINER_LIMITATION_MEMORY)
    Add(instance, happened::kOutOfMemory, status.message());
  if (task.condition == before) return;
  if (IsTerminal(task.condition)) {
    AddEnd(status, instance, task, KindOfEnd(status, instance, task),
           task.message.empty() ? std::string(TaskStateName(task.condition))
                                : task.message);
  } else if (task.condition == Condition::kRunning && before < task.condition) {
    Add(instance, happened::kStarted,
        ContainerPrefix(instance, task) + "the task is running");
  }
}

void Recorder::OnExpunged(const Instance& instance) {
  for (const Task& task : instance.tasks) {
    if (IsTerminal(task.condition)) continue;
    AddEnd({}, instance, task, happened::kLost,
           "given up while its host was unreachable");
  }
}

void Recorder::AddEnd(const mesos::v1::TaskStatus& status,
                      const Instance& instance, const Task& task,
                      const char* kind, std::string message) {
  history::EndedTask ended{task.id, context_.state.framework_id,
                           instance.agent->id};
  if (instance.spec->pod()) {
    ended.executor_id = PodExecutorId(instance.id);
    ended.directory = DirectoryInPod(status, instance, task);
  } else if (status.executor_id().value() != task.id) {
    ended.executor_id = status.executor_id().value();
  }
  Add({.subject = instance.spec->id,
       .kind = kind,
       .message = ContainerPrefix(instance, task) + std::move(message),
       .host = instance.agent->hostname,
       .task = std::move(ended)});
}

void Recorder::OnReachability(const Instance& instance, bool reachable) {
  const char* kind = reachable ? happened::kReturned : happened::kUnreachable;
  const char* message =
      reachable ? "the host answers again" : "the host does not answer";
  const Agent& agent = *instance.agent;
  if (absent_.size() >= AgentTable::kMaxAgents) absent_.clear();
  if (reachable ? absent_.erase(agent.id) > 0 : absent_.insert(agent.id).second)
    AddOfHost(agent.hostname, kind, message);
  Add(instance, kind, message);
}

void Recorder::OnAgentRemoved(const std::string& agent_id) {
  AddOfHost(context_.state.agents.HostnameOf(agent_id), happened::kLost,
            "the master has removed its agent");
}

void Recorder::AddOfHost(const std::string& host, const char* kind,
                         std::string message) {
  Add({.subject = history::kHostPrefix + host,
       .kind = kind,
       .message = std::move(message),
       .host = host});
}

void Recorder::Flush() {
  store::Transaction changes;
  history_.TakeChanges(changes);
  for (auto& [key, value] : std::move(changes).Release()) {
    value ? context_.journal.Put(key, *std::move(value))
          : context_.journal.Erase(key);
  }
}

}  // namespace quorate::marathon
