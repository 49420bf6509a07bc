#include "core/agent/nested/nested_config.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/framework/v0/agent_id.h"
#include "core/protocol/api/task_validation.h"
#include "core/protocol/launch_spec/exec_request.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/security/auth/token.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using Kind = ContainerConfig::Kind;

// Leaves room for the suffixes of helper containers.
constexpr size_t kMaxIdBytes = io::kMaxContainerIdBytes - 10;

bool IsName(const std::string& name) {
  return !name.empty() && absl::ascii_isalnum(name.front()) &&
         std::all_of(name.begin(), name.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '_';
         });
}

absl::StatusOr<std::string> UserFor(const std::string& wanted,
                                    const Launch& parent,
                                    const Executor& executor) {
  const std::string& inherited = parent.config.requested_user();
  // An empty user means that the agent does not switch users.
  if (wanted.empty() || inherited.empty() || wanted == inherited) {
    return inherited;
  }
  for (const auto& [id, task] : executor.tasks) {
    if (task.info.command().user() == wanted) return wanted;
  }
  return absl::PermissionDeniedError(
      absl::StrCat("Neither the parent container nor a task of its executor "
                   "runs as user '",
                   wanted, "'"));
}

// A ContainerInfo can grant privileges and host paths, and any process on the
// machine can make these calls. Only a custom executor chooses one freely.
absl::Status CheckContainer(const NestedRequest& request,
                            const Executor& executor) {
  mesos::v1::ContainerInfo wanted = request.call.container();
  const std::string bytes = wanted.SerializePartialAsString();
  if (wanted.type() == mesos::v1::ContainerInfo::MESOS) wanted.clear_type();
  wanted.clear_tty_info();
  if (wanted.mesos().ByteSizeLong() == 0) wanted.clear_mesos();
  if (wanted.ByteSizeLong() == 0) return absl::OkStatus();
  if (request.session) {
    return absl::PermissionDeniedError(
        "The 'container' of a session can only have type MESOS and 'tty_info'");
  }
  if (!executor.generated &&
      executor.info.type() != mesos::v1::ExecutorInfo::DEFAULT) {
    return absl::OkStatus();
  }
  for (const auto& [id, task] : executor.tasks) {
    if (task.info.container().SerializePartialAsString() == bytes) {
      return absl::OkStatus();
    }
  }
  return absl::PermissionDeniedError(
      "Below a built-in executor, 'container' must be that of one of its "
      "tasks");
}

// The caller names the resources, so it could name another task's volume.
absl::Status CheckVolumes(const NestedRequest& request,
                          const Executor& executor) {
  std::vector<mesos::v1::Resource> held;
  AppendVolumes(executor.info.resources(), &held);
  for (const auto& [id, task] : executor.tasks) {
    if (task.phase == Task::Phase::kTerminated) continue;
    AppendVolumes(task.info.resources(), &held);
  }
  for (const mesos::v1::Resource& wanted : request.call.resources()) {
    const auto is_wanted = [&wanted](const mesos::v1::Resource& volume) {
      return IsSameVolume(volume, wanted);
    };
    if (!IsPersistentVolume(wanted) || std::ranges::any_of(held, is_wanted))
      continue;
    return absl::PermissionDeniedError(absl::StrCat(
        "Persistent volume '", wanted.disk().persistence().id(),
        "' belongs neither to the executor nor to one of its tasks"));
  }
  return absl::OkStatus();
}

// The variables of the task that a session joins.
mesos::v1::Environment TaskVariables(const Launch& parent,
                                     const Executor& executor) {
  if (parent.parent == nullptr && executor.generated &&
      !executor.tasks.empty()) {
    const mesos::v1::TaskInfo& task = executor.tasks.begin()->second.info;
    if (!api::NeedsOwnContainer(task)) return task.command().environment();
  }
  return parent.config.command.environment();
}

// The runtime applies an ExecRequest in an image. On the host, env(1) does.
absl::Status ApplyExecRequest(const mesos::v1::ContainerInfo& parent,
                              mesos::v1::CommandInfo& command) {
  if (command.value() != launch_spec::kExecProgram || parent.has_docker() ||
      parent.mesos().has_image())
    return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto request,
                   launch_spec::DecodeExec({command.arguments().begin(),
                                            command.arguments().end()}));
  if (!request.user.empty() ||
      request.kind != launch_spec::ExecRequest::Kind::kCommand)
    return absl::InvalidArgumentError(
        "--user and 'mesos cp' need a task with an image; use a plain 'mesos "
        "exec', with tar for files");
  command.set_value("/usr/bin/env");
  command.clear_arguments();
  command.add_arguments("env");
  if (!request.directory.empty())
    command.add_arguments("--chdir=" + request.directory);
  command.add_arguments("--");
  for (const auto* words : {&request.variables, &request.arguments})
    command.mutable_arguments()->Add(words->begin(), words->end());
  return absl::OkStatus();
}

void MakeSession(const NestedRequest& request, const Launch& parent,
                 const Executor& executor, ContainerConfig* config) {
  config->kind = Kind::kDebug;
  config->sandbox = parent.config.sandbox;
  config->network_only = request.network_only;
  if (request.network_only) return;
  mesos::v1::Environment variables = TaskVariables(parent, executor);
  variables.MergeFrom(config->command.environment());
  *config->command.mutable_environment() = std::move(variables);
}

void MakeTask(const NestedRequest& request, const Launch& parent,
              const Executor& executor, const std::string& agent_ip,
              ContainerConfig* config) {
  const auto& call = request.call;
  config->kind = Kind::kNested;
  config->sandbox = parent.config.sandbox;
  // A command task shares its executor's sandbox.
  if (!executor.generated || parent.parent != nullptr) {
    absl::StrAppend(&config->sandbox, "/containers/",
                    call.container_id().value());
  }
  config->resources = {call.resources().begin(), call.resources().end()};
  AppendVolumes(call.resources(), &config->volumes);
  // tidy-allow(iteration-order): the destination is ordered
  for (const auto& [name, limit] : call.limits()) {
    config->limits[name] = limit.value();
  }
  auto& variables = config->environment;
  variables["MESOS_SANDBOX"] = variables["MESOS_DIRECTORY"] = config->sandbox;
  if (call.resources_size() > 0) {
    variables["MESOS_ALLOCATION_ROLE"] =
        call.resources(0).allocation_info().role();
  }
  if (executor.generated) return;
  const auto& networks = parent.status.network_infos();
  variables["MESOS_CONTAINER_IP"] =
      !networks.empty() && networks[0].ip_addresses_size() > 0
          ? networks[0].ip_addresses(0).ip_address()
          : agent_ip;
}

}  // namespace

absl::StatusOr<std::string> FlattenId(const mesos::v1::ContainerID& id) {
  std::string flat;
  for (const auto* part = &id; part != nullptr;
       part = part->has_parent() ? &part->parent() : nullptr) {
    if (!IsName(part->value())) {
      return absl::InvalidArgumentError(
          "'container_id.value' must begin with a letter or a digit and "
          "contain only letters, digits, '-' and '_'");
    }
    flat =
        flat.empty() ? part->value() : absl::StrCat(part->value(), ".", flat);
    if (flat.size() > kMaxIdBytes) {
      return absl::InvalidArgumentError(
          absl::StrCat("'container_id' with its parents is longer than ",
                       kMaxIdBytes, " characters"));
    }
  }
  return flat;
}

absl::StatusOr<ContainerConfig> MakeNestedConfig(const NestedRequest& request,
                                                 const Launch& parent,
                                                 const Executor& executor,
                                                 const std::string& agent_ip) {
  const auto& call = request.call;
  RETURN_IF_ERROR(api::ValidateCommand(call.command(), call.container()));
  RETURN_IF_ERROR(CheckContainer(request, executor));
  RETURN_IF_ERROR(CheckVolumes(request, executor));
  ASSIGN_OR_RETURN(auto user, UserFor(call.command().user(), parent, executor));
  ContainerConfig config{.id = request.id,
                         .user = std::move(user),
                         .command = call.command(),
                         .container = call.container(),
                         .environment = parent.config.environment};
  config.environment.erase(auth::kExecutorTokenVariable);
  v0::RemoveTokenFromPid(&config.environment);
  if (request.session) {
    MakeSession(request, parent, executor, &config);
    RETURN_IF_ERROR(ApplyExecRequest(parent.config.container, config.command));
  } else {
    MakeTask(request, parent, executor, agent_ip, &config);
  }
  return config;
}

}  // namespace quorate::agent
