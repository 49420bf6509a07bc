#include "core/scheduler/execute_request.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/resources/match.h"
#include "core/scheduler/task_json.h"
#include "io/status_macros.h"

namespace quorate::scheduler {
namespace {

using mesos::v1::ContainerInfo;
using mesos::v1::TaskInfo;
using Operation = mesos::v1::Offer::Operation;

constexpr char kExecutorId[] = "default-executor";
constexpr char kExecutorResources[] = "cpus:0.1;mem:32;disk:32";

absl::Status ParseEnvironment(const std::string& text,
                              mesos::v1::Environment* environment) {
  auto value = json::Parse(text);
  if (!value.ok() || !value->is_object()) {
    return absl::InvalidArgumentError(
        "the environment is not a JSON object such as {\"NAME\":\"value\"}");
  }
  for (const auto& [name, member] : value->members()) {
    if (!member.is_string()) {
      return absl::InvalidArgumentError(
          absl::StrCat("the value of '", name, "' is not a string"));
    }
    auto& variable = *environment->add_variables();
    variable.set_name(name);
    variable.set_value(std::string(member.AsString()));
  }
  return absl::OkStatus();
}

void SetImage(const ExecuteOptions& options, ContainerInfo* container) {
  if (options.docker_containerizer) {
    container->set_type(ContainerInfo::DOCKER);
    container->mutable_docker()->set_image(options.docker_image);
    container->mutable_docker()->set_force_pull_image(options.force_pull_image);
    return;
  }
  container->set_type(ContainerInfo::MESOS);
  mesos::v1::Image& image = *container->mutable_mesos()->mutable_image();
  image.set_type(mesos::v1::Image::DOCKER);
  image.mutable_docker()->set_name(options.docker_image);
  image.set_cached(!options.force_pull_image);
}

absl::Status MakeTask(const ExecuteOptions& options, TaskInfo* task) {
  if (options.name.empty() ||
      (options.command.empty() && options.docker_image.empty())) {
    return absl::InvalidArgumentError("a task needs a name and a command");
  }
  task->set_name(options.name);
  task->mutable_task_id()->set_value(options.task_id.empty() ? options.name
                                                             : options.task_id);
  ASSIGN_OR_RETURN(const auto resources,
                   Resources::ParseText(options.resources));
  resources.ToProto(task->mutable_resources());
  if (!options.docker_image.empty())
    SetImage(options, task->mutable_container());
  mesos::v1::CommandInfo& command = *task->mutable_command();
  // Without a command, the image's entry point runs.
  command.set_shell(options.shell && !options.command.empty());
  if (!options.command.empty()) command.set_value(options.command);
  for (const std::string& argument : options.arguments) {
    command.add_arguments(argument);
  }
  if (options.environment.empty()) return absl::OkStatus();
  return ParseEnvironment(options.environment, command.mutable_environment());
}

absl::Status MakeGroup(const std::string& json,
                       Operation::LaunchGroup* launch) {
  RETURN_IF_ERROR(ParseTaskJson(json, launch->mutable_task_group()));
  if (launch->task_group().tasks().empty()) {
    return absl::InvalidArgumentError("'tasks' is empty");
  }
  mesos::v1::ExecutorInfo& executor = *launch->mutable_executor();
  executor.set_type(mesos::v1::ExecutorInfo::DEFAULT);
  executor.mutable_executor_id()->set_value(kExecutorId);
  Resources::ParseText(kExecutorResources)
      ->ToProto(executor.mutable_resources());
  return absl::OkStatus();
}

absl::Status CheckResources(const Operation& operation) {
  for (const TaskInfo& task : TasksOf(operation)) {
    absl::Status status = Resources::FromProto(task.resources()).status();
    status.Update(Resources::FromProto(task.executor().resources()).status());
    if (status.ok()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("task '", task.task_id().value(),
                     "' has invalid resources: ", status.message()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Operation> MakeOperation(const ExecuteOptions& options) {
  Operation operation;
  absl::Status status;
  const char* flag = "";
  if (!options.task_group.empty()) {
    flag = "--task_group: ";
    operation.set_type(Operation::LAUNCH_GROUP);
    status = MakeGroup(options.task_group, operation.mutable_launch_group());
  } else {
    operation.set_type(Operation::LAUNCH);
    TaskInfo* task = operation.mutable_launch()->add_task_infos();
    if (!options.task.empty()) flag = "--task: ";
    status = options.task.empty() ? MakeTask(options, task)
                                  : ParseTaskJson(options.task, task);
  }
  if (status.ok()) status = CheckResources(operation);
  if (status.ok()) return operation;
  return absl::InvalidArgumentError(absl::StrCat(flag, status.message()));
}

const google::protobuf::RepeatedPtrField<TaskInfo>& TasksOf(
    const Operation& operation) {
  return operation.has_launch_group()
             ? operation.launch_group().task_group().tasks()
             : operation.launch().task_infos();
}

Resources BindToOffer(Resources offered, const mesos::v1::AgentID& agent,
                      const std::string& role, Operation* operation) {
  Resources missing;
  const auto take = [&](Resources::Protos* protos) {
    Resources wanted = *Resources::FromProto(*protos);
    wanted.Unallocate();
    ResourceMatch match = MatchResources(offered, wanted);
    offered -= match.taken;
    missing += match.missing;
    match.taken.Allocate(role);
    protos->Clear();
    match.taken.ToProto(protos);
  };
  auto* group = operation->has_launch_group()
                    ? operation->mutable_launch_group()
                    : nullptr;
  if (group != nullptr) take(group->mutable_executor()->mutable_resources());
  for (TaskInfo& task :
       group != nullptr ? *group->mutable_task_group()->mutable_tasks()
                        : *operation->mutable_launch()->mutable_task_infos()) {
    *task.mutable_agent_id() = agent;
    take(task.mutable_resources());
    if (task.has_executor()) take(task.mutable_executor()->mutable_resources());
  }
  return missing;
}

}  // namespace quorate::scheduler
