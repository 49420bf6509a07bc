#include "prod/cmd/execute/execute_options.h"

#include <pwd.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/flags/mesos/mesos_flags.h"
#include "core/resources/resource_flag.h"
#include "core/security/client_login/client_login.h"
#include "io/status_macros.h"
#include "prod/options/common.h"
#include "prod/platform/security/secret_files.h"
#include "prod/program.h"

namespace quorate::options {
namespace {

absl::Status CheckContentType(const std::string& type) {
  if (type == "json" || type == "protobuf") return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", type, "' is neither json nor protobuf"));
}

absl::Status CheckContainerizer(const std::string& name) {
  if (name == "mesos" || name == "docker") return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", name, "' is neither mesos nor docker"));
}

void AddTaskFlags(ExecuteFlags* values, flags::FlagSet* flags) {
  flags->Add(&values->docker_image, "docker_image",
             "Image to run the command in, such as alpine:3.");
  flags
      ->Add(&values->containerizer, "containerizer",
            "Type of the container for --docker_image: mesos or docker.")
      .Check(CheckContainerizer);
  flags->Add(&values->force_pull_image, "force_pull_image",
             "Whether the agent pulls the image even if it has a copy.");
  flags
      ->Add(&values->task, "task",
            "A whole TaskInfo as JSON, or file:///PATH of one, in place of "
            "--name, --command and the like. 'agent_id' may be left out.")
      .Verbatim()
      .ValueName("JSON")
      .CommandLineOnly();
  flags
      ->Add(&values->task_group, "task_group",
            "As --task, but a TaskGroupInfo. The default executor runs it and "
            "takes cpus:0.1;mem:32;disk:32 in addition.")
      .Verbatim()
      .ValueName("JSON")
      .CommandLineOnly();
}

absl::Status CheckCombination(const ExecuteFlags& values) {
  const auto invalid = absl::InvalidArgumentError;
  if (values.docker_image.empty() &&
      (values.containerizer == "docker" || values.force_pull_image)) {
    return invalid(
        "--containerizer=docker and --force_pull_image need --docker_image");
  }
  if (!values.task.has_value() && !values.task_group.has_value()) {
    if (values.name.empty()) {
      return invalid(
          "--name is required, unless --task or --task_group is given");
    }
    if (values.command.empty() && values.docker_image.empty()) {
      return invalid("--command is required, unless --docker_image is given");
    }
    return absl::OkStatus();
  }
  if (values.task.has_value() && values.task_group.has_value()) {
    return invalid("give either --task or --task_group");
  }
  if (values.task == "") return invalid("--task is empty");
  if (values.task_group == "") return invalid("--task_group is empty");
  if (!values.name.empty() || values.task_id.has_value() ||
      !values.command.empty() || !values.shell || !values.env.empty() ||
      !values.docker_image.empty() ||
      values.resources != ExecuteFlags().resources) {
    return invalid(
        "--task and --task_group describe the whole task: move --name, "
        "--task_id, --command, --shell, --env, --resources and --docker_image "
        "into the JSON");
  }
  return absl::OkStatus();
}

std::string CurrentUser() {
  const passwd* entry = getpwuid(geteuid());
  return entry != nullptr ? entry->pw_name : "root";
}

void AddCredentialFlags(ExecuteFlags* values, flags::FlagSet* flags) {
  flags->Add(&values->principal, "principal", "The framework's principal.");
  flags
      ->Add(&values->secret, "secret",
            "The secret of --principal. Other users can see a command line, so "
            "prefer --credential.")
      .Secret();
  flags
      ->Add(&values->credential, "credential",
            "A file with the principal and its secret.")
      .FileOrText()
      .Secret();
}

// --principal and --secret take precedence over --credential.
absl::Status SetCredential(const ExecuteFlags& values,
                           scheduler::ExecuteOptions* options) {
  options->principal = values.principal.value_or("");
  options->secret = values.secret.value_or("");
  if (values.secret && !values.principal) {
    return absl::InvalidArgumentError("--secret needs --principal");
  }
  if (values.secret || !values.credential) return absl::OkStatus();
  const auto credential = auth::ClientCredential(
      {values.credential, prod::EnvironmentVariables(), prod::ReadSecretFile});
  if (!credential.ok() || !*credential) return credential.status();
  if (!values.principal) options->principal = (*credential)->principal;
  options->secret = (*credential)->secret;
  return absl::OkStatus();
}

}  // namespace

flags::Program ExecuteProgram() {
  return {
      .name = "mesos-execute",
      .summary = "runs a command on the cluster",
      .synopsis =
          "mesos-execute --master=URL (--name=NAME --command=TEXT | "
          "--task=JSON | --task_group=JSON) [flags]",
      .description =
          "Launches one task or one task group on the first offer that "
          "suffices, shows each "
          "state, and ends with the last task: with 0 when all finished, with "
          "1 otherwise. It stays with the task over a failover of the "
          "masters.",
      .version = "1.12.0",
  };
}

void ExecuteFlags::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(&master, "master",
            "Where the masters are: zk://host1:port1,host2:port2/path, or "
            "host1:port1,host2:port2.")
      .ValueName("URL")
      .Required()
      .Check([](const std::string& url) {
        if (url.starts_with('/')) return absl::OkStatus();
        return election::ParseMasterUrl(url).status();
      });
  flags->Add(&name, "name", "Name of the task.");
  flags->Add(&task_id, "task_id", "Id of the task. Without it, the name.");
  flags
      ->Add(&command, "command",
            "What to run. With --docker_image, the default is the image's "
            "entry point.")
      .Verbatim();
  AddTaskFlags(this, flags);
  flags->Add(&shell, "shell",
             "Whether the command is given to /bin/sh. Otherwise it is a "
             "program with its arguments, separated by blanks.");
  flags->Add(&env, "env",
             "Environment variables of the command, as a JSON object.");
  // MESOS_RESOURCES describes the agent that this may run beside.
  flags
      ->Add(&resources, "resources",
            "What the task takes of an offer: first from resources that are "
            "reserved for --role, then from unreserved ones. Not read from the "
            "environment.")
      .CommandLineOnly()
      .Check([](const std::string& text) {
        return NormalizeResourceFlag(text).status();
      });
  flags->Add(&role, "role", "Role to receive offers for.");
  flags->Add(&user, "user",
             "User to run the command as. Without it, the one who runs "
             "mesos-execute.");
  flags->Add(&checkpoint, "checkpoint",
             "Whether the task survives a restart of its agent.");
  flags->Add(&kill_after, "kill_after",
             "Kills the task that long after its launch.");
  flags->Add(&framework_capabilities, "framework_capabilities",
             "Further capabilities of the framework, separated by commas.");
  flags
      ->Add(&content_type, "content_type",
            "The encoding of calls to the master: json or protobuf.")
      .Check(CheckContentType);
  flags->Add(&failover_timeout, "failover_timeout",
             "How long the master keeps the task without this program.");
  flags->Add(&zk_session_timeout, "zk_session_timeout",
             "The ZooKeeper session timeout.");
  AddCredentialFlags(this, flags);
  flags::AddMesosFlags(flags::MesosProgram::kExecute, flags);
}

absl::StatusOr<scheduler::ExecuteOptions> ToExecuteOptions(
    const ExecuteFlags& values) {
  RETURN_IF_ERROR(CheckCombination(values));
  scheduler::ExecuteOptions options;
  ASSIGN_OR_RETURN(options.master,
                   ResolveMasters(values.master, values.zk_session_timeout));
  options.name = values.name;
  options.task_id = values.task_id.value_or(values.name);
  options.command = values.command;
  options.shell = values.shell;
  if (!values.shell && !values.command.empty()) {
    options.arguments = absl::StrSplit(values.command, ' ', absl::SkipEmpty());
    if (options.arguments.empty()) {
      return absl::InvalidArgumentError("--command is empty");
    }
    options.command = options.arguments.front();
  }
  options.environment = values.env;
  ASSIGN_OR_RETURN(options.resources, NormalizeResourceFlag(values.resources));
  options.role = values.role;
  options.user = values.user.value_or(CurrentUser());
  options.checkpoint = values.checkpoint;
  options.kill_after = values.kill_after;
  options.framework_capabilities =
      flags::SplitList(values.framework_capabilities);
  options.content_type = values.content_type == "protobuf"
                             ? api::MediaType::kProtobuf
                             : api::MediaType::kJson;
  options.failover_timeout = values.failover_timeout;
  options.docker_image = values.docker_image;
  options.docker_containerizer = values.containerizer == "docker";
  options.force_pull_image = values.force_pull_image;
  options.task = values.task.value_or("");
  options.task_group = values.task_group.value_or("");
  RETURN_IF_ERROR(SetCredential(values, &options));
  return options;
}

}  // namespace quorate::options
