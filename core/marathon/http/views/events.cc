#include "core/marathon/http/views/events.h"

#include <optional>
#include <span>

#include "absl/strings/escaping.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/http/views/deployments.h"
#include "core/marathon/http/views/tasks.h"

namespace quorate::marathon {
namespace {

using Type = Event::Type;

void PutHealthCheck(const Event& event, ObjectWriter& out) {
  const App* app = event.spec->app();
  if (app == nullptr || event.check >= app->health_checks.size()) return;
  ObjectWriter check = out.Object("healthCheck");
  WriteAppHealthCheck(app->health_checks[event.check], check);
}

// Events about one task, or about one of its health checks.
void WriteTaskEvent(const Event& event, ObjectWriter& out) {
  const Instance& instance = *event.instance;
  const Task& task = instance.tasks[event.task];
  out.Put("appId", event.spec->id).Put("version", instance.spec->version);
  if (event.type != Type::kStatusUpdate) out.Put("instanceId", instance.id);
  if (event.type == Type::kHealthStatusChanged) {
    out.Put("alive", event.alive);
    return;
  }
  if (event.type == Type::kFailedHealthCheck) {
    PutHealthCheck(event, out);
    return;
  }
  out.Put("taskId", task.id).Put("slaveId", instance.agent->id);
  out.Put("host", instance.agent->hostname);
  if (event.type == Type::kUnhealthyInstanceKill) {
    out.Put("reason", event.text);
    return;
  }
  out.Put("taskStatus", TaskStateName(task.condition));
  out.Put("message", task.message).Put("ports", task.host_ports);
  PutIpAddresses(task, out);
}

void WriteInstanceEvent(const Event& event, ObjectWriter& out) {
  const Instance& instance = *event.instance;
  out.Put("instanceId", instance.id).Put("runSpecId", event.spec->id);
  out.Put("runSpecVersion", instance.spec->version);
  if (event.type == Type::kInstanceHealthChanged) {
    out.PutIfSet("healthy", instance.healthy());
    return;
  }
  out.Put("condition", ConditionName(instance.condition()));
  out.Put("goal", instance.decommissioned ? "Decommissioned" : "Running");
  out.Put("agentId", instance.agent->id).Put("host", instance.agent->hostname);
}

// Marathon's full format has two copies of the whole tree in `original` and
// `target`. They hold no members here, but marathon-python requires the keys.
// Each step has two events, so listing all steps in each is quadratic.
bool ListsAllSteps(const Event& event) {
  constexpr size_t kMaxRepeatedActions = 20'000;
  const auto& steps = event.plan->steps;
  if (event.type == Type::kDeploymentSuccess ||
      event.type == Type::kDeploymentFailed || event.step >= steps.size()) {
    return true;
  }
  size_t actions = 0;
  for (const auto& step : steps) actions += step.size();
  return (steps.size() - 1) * actions <= kMaxRepeatedActions;
}

void PutPlan(const Event& source, ObjectWriter& event) {
  const DeploymentPlan& plan = *source.plan;
  const Change& change = *plan.change;
  const auto root = change.groups.find(kRootId);
  const Version original = root != change.groups.end() && root->second.before
                               ? root->second.before->version
                               : change.version;
  ObjectWriter out = event.Object("plan");
  out.Put("id", plan.id).Put("version", change.version);
  out.Object("original").Put("id", kRootId).Put("version", original);
  out.Object("target").Put("id", kRootId).Put("version", change.version);
  const std::span steps(plan.steps);
  out.PutEach("steps",
              ListsAllSteps(source) ? steps : steps.subspan(source.step, 1),
              WriteStep);
}

void WriteDeploymentEvent(const Event& event, ObjectWriter& out) {
  const DeploymentPlan& plan = *event.plan;
  PutPlan(event, out);
  if (event.type == Type::kDeploymentSuccess ||
      event.type == Type::kDeploymentFailed) {
    out.Put("id", plan.id).PutIfSet("reason", event.text);
  } else if (event.step < plan.steps.size()) {
    ObjectWriter step = out.Object("currentStep");
    WriteStep(plan.steps[event.step], step);
  }
}

// The deepest group that holds everything that `change` touches.
absl::string_view CommonGroup(const Change& change) {
  std::optional<absl::string_view> group;
  const auto include = [&](absl::string_view id) {
    if (!group) group = id;
    while (!IsWithin(id, *group)) group = ParentId(*group);
  };
  for (const auto& [id, entry] : change.specs) include(ParentId(id));
  if (!group && !change.groups.empty()) include(change.groups.rbegin()->first);
  return group.value_or(kRootId);
}

}  // namespace

absl::string_view EventTypeName(Type type) {
  switch (type) {
    case Type::kStatusUpdate:
      return "status_update_event";
    case Type::kInstanceChanged:
      return "instance_changed_event";
    case Type::kInstanceHealthChanged:
      return "instance_health_changed_event";
    case Type::kHealthStatusChanged:
      return "health_status_changed_event";
    case Type::kFailedHealthCheck:
      return "failed_health_check_event";
    case Type::kUnhealthyInstanceKill:
      return "unhealthy_instance_kill_event";
    case Type::kAddHealthCheck:
      return "add_health_check_event";
    case Type::kRemoveHealthCheck:
      return "remove_health_check_event";
    case Type::kUnknownInstanceTerminated:
      return "unknown_instance_terminated_event";
    case Type::kAppTerminated:
      return "app_terminated_event";
    case Type::kSuspended:
      return "quorate_app_suspended_event";
    case Type::kDeploymentInfo:
      return "deployment_info";
    case Type::kDeploymentStepSuccess:
      return "deployment_step_success";
    case Type::kDeploymentStepFailure:
      return "deployment_step_failure";
    case Type::kDeploymentSuccess:
      return "deployment_success";
    case Type::kDeploymentFailed:
      return "deployment_failed";
    case Type::kGroupChangeSuccess:
      return "group_change_success";
    case Type::kSchedulerRegistered:
      return "scheduler_registered_event";
    case Type::kSchedulerReregistered:
      return "scheduler_reregistered_event";
    case Type::kSchedulerDisconnected:
      return "scheduler_disconnected_event";
    case Type::kFrameworkMessage:
      return "framework_message_event";
  }
  return "";
}

void WriteEvent(const Event& event, ObjectWriter& out) {
  switch (event.type) {
    case Type::kStatusUpdate:
    case Type::kHealthStatusChanged:
    case Type::kFailedHealthCheck:
    case Type::kUnhealthyInstanceKill:
      return WriteTaskEvent(event, out);
    case Type::kInstanceChanged:
    case Type::kInstanceHealthChanged:
      return WriteInstanceEvent(event, out);
    case Type::kDeploymentInfo:
    case Type::kDeploymentStepSuccess:
    case Type::kDeploymentStepFailure:
    case Type::kDeploymentSuccess:
    case Type::kDeploymentFailed:
      return WriteDeploymentEvent(event, out);
    case Type::kAddHealthCheck:
    case Type::kRemoveHealthCheck:
      out.Put("appId", event.spec->id).Put("version", event.spec->version);
      return PutHealthCheck(event, out);
    case Type::kUnknownInstanceTerminated:
      out.Put("instanceId", event.id).Put("runSpecId", event.text);
      out.Put("condition", ConditionName(event.condition));
      return;
    case Type::kAppTerminated:
    case Type::kSuspended:
      out.Put("appId", event.spec->id).PutIfSet("reason", event.text);
      return;
    case Type::kGroupChangeSuccess:
      out.Put("groupId", CommonGroup(*event.plan->change));
      out.Put("version", event.plan->change->version);
      return;
    case Type::kSchedulerRegistered:
    case Type::kSchedulerReregistered:
      out.Put("frameworkId", event.id).Put("master", event.text);
      return;
    case Type::kSchedulerDisconnected:
      return;
    case Type::kFrameworkMessage:
      out.Put("executorId", event.id).Put("slaveId", event.agent_id);
      out.Put("message", absl::Base64Escape(event.text));
      return;
  }
}

}  // namespace quorate::marathon
