#include "core/chronos/mesos/task_builder.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/writer.h"
#include "core/chronos/engine/job.h"
#include "core/protocol/volumes/mount.h"
#include "core/security/auth/secret_name.h"

namespace quorate::chronos {
namespace {

using mesos::v1::CommandInfo;
using mesos::v1::ContainerInfo;

// The name in the sandbox of a command that is given as a URL.
constexpr char kFetchedCommand[] = "chronos-command";

template <typename Pair>
void CopyPairs(const google::protobuf::RepeatedPtrField<KeyValue>& from,
               google::protobuf::RepeatedPtrField<Pair>& to) {
  for (const KeyValue& pair : from) {
    Pair& copy = *to.Add();
    copy.set_key(pair.key());
    copy.set_value(pair.value());
  }
}

void AddEnvironment(const JobDefinition& job, const Run& run,
                    CommandInfo& command) {
  const Attempt& attempt = LastAttempt(run);
  std::map<std::string, std::string> variables = {
      {"mesos_task_id", attempt.task_id()},
      {"MESOS_TASK_ID", attempt.task_id()},
      {"HOST", attempt.hostname()},
      {"CHRONOS_JOB_NAME", job.name()},
      {"CHRONOS_JOB_OWNER", job.owner()},
      {"CHRONOS_JOB_RUN_TIME", absl::StrCat(run.due_ms())},
      {"CHRONOS_JOB_RUN_ATTEMPT", absl::StrCat(attempt.number())},
      {"CHRONOS_RESOURCE_CPU", json::DoubleToText(job.cpus())},
      {"CHRONOS_RESOURCE_MEM", json::DoubleToText(job.mem())},
      {"CHRONOS_RESOURCE_DISK", json::DoubleToText(job.disk())},
  };
  std::map<std::string, std::string> secrets;
  for (const KeyValue& pair : job.environment()) {
    variables[pair.key()] = pair.value();
    secrets[pair.key()] = pair.secret();
  }
  for (auto& [name, value] : variables) {
    auto& variable = *command.mutable_environment()->add_variables();
    variable.set_name(name);
    if (const std::string& secret = secrets[name]; !secret.empty()) {
      variable.set_type(mesos::v1::Environment::Variable::SECRET);
      variable.mutable_secret()->set_type(mesos::v1::Secret::REFERENCE);
      variable.mutable_secret()->mutable_reference()->set_name(secret);
    } else {
      variable.set_value(std::move(value));
    }
  }
}

// A job's scope is its name up to a '-' or '.', or all of it: "eu-shop-load"
// may have "eu" or "eu-shop". Its secrets choose, within the team's bounds.
void SetSecretScope(const JobDefinition& job, mesos::v1::TaskInfo& task) {
  const std::string& name = job.name();
  std::optional<size_t> end;
  for (const KeyValue& pair : job.environment()) {
    if (pair.secret().empty()) continue;
    end = end.value_or(name.find_first_of("-."));
    const absl::string_view scope =
        auth::ScopeOfSecret(absl::StripPrefix(pair.secret(), "/"));
    if (absl::StartsWith(name, scope) &&
        (name + "-").find_first_of("-.", scope.size()) == scope.size()) {
      end = scope.size();
      break;
    }
  }
  if (!end) return;
  mesos::v1::Label& label = *task.mutable_labels()->add_labels();
  label.set_key(auth::kSecretScopeLabel);
  label.set_value(name.substr(0, *end));
}

void AddUris(const JobDefinition& job, CommandInfo& command) {
  for (const std::string& uri : job.uris()) command.add_uris()->set_value(uri);
  for (const Fetch& fetch : job.fetch()) {
    CommandInfo::URI& uri = *command.add_uris();
    uri.set_value(fetch.uri());
    uri.set_executable(fetch.executable());
    uri.set_cache(fetch.cache());
    uri.set_extract(fetch.extract());
    if (!fetch.output_file().empty()) uri.set_output_file(fetch.output_file());
  }
}

// A command that starts with a URL downloads and runs that file.
std::string FetchProgram(const std::string& text, CommandInfo& command) {
  if (!absl::StartsWith(text, "http://") &&
      !absl::StartsWith(text, "https://") &&
      !absl::StartsWith(text, "ftp://")) {
    return text;
  }
  CommandInfo::URI& uri = *command.add_uris();
  uri.set_value(text.substr(0, text.find(' ')));
  uri.set_executable(true);
  uri.set_output_file(kFetchedCommand);
  return absl::StrCat("./", kFetchedCommand, text.substr(uri.value().size()));
}

std::vector<std::string> ArgumentsOf(const JobDefinition& job, const Run& run) {
  if (run.arguments().empty()) {
    return {job.arguments().begin(), job.arguments().end()};
  }
  if (job.shell()) return {run.arguments()};
  return absl::StrSplit(run.arguments(), ' ', absl::SkipEmpty());
}

// As in the original, an argument cannot end the command with ';'.
std::string ShellLine(const std::string& program,
                      const std::vector<std::string>& arguments) {
  if (arguments.empty()) return program;
  return absl::StrCat(
      program, " ",
      absl::StrReplaceAll(absl::StrJoin(arguments, " "), {{";", ""}}));
}

void SetCommand(const JobDefinition& job, const Run& run,
                CommandInfo& command) {
  const std::string program = FetchProgram(job.command(), command);
  const std::vector<std::string> arguments = ArgumentsOf(job, run);
  // Without a command, the arguments go to the entry point of the image.
  command.set_shell(job.shell() && !program.empty());
  if (command.shell()) return command.set_value(ShellLine(program, arguments));
  if (!program.empty()) {
    command.set_value(program);
    // Mesos expects argv[0] in the list, except for a Docker container.
    if (!job.has_container() || job.container().type() != Container::DOCKER) {
      command.add_arguments(program);
    }
  }
  for (const std::string& argument : arguments) command.add_arguments(argument);
}

void AddVolume(const Container::Volume& from, mesos::v1::Volume& volume) {
  volume.set_container_path(from.container_path());
  volume.set_mode(from.mode() == Container::Volume::RO ? mesos::v1::Volume::RO
                                                       : mesos::v1::Volume::RW);
  if (!from.host_path().empty()) volume.set_host_path(from.host_path());
  if (!from.has_external()) return;
  if (from.external().provider() == volumes::kProvider) {
    volumes::Mount mount{.name = from.external().name(), .initialize = true};
    for (const KeyValue& option : from.external().options()) {
      mount.nocopy |=
          option.key() == volumes::kNoCopy && option.value() == "true";
      if (option.key() == volumes::kSubpath) mount.subpath = option.value();
    }
    return volumes::SetSource(mount, volume.mutable_source());
  }
  volume.mutable_source()->set_type(mesos::v1::Volume::Source::DOCKER_VOLUME);
  auto& external = *volume.mutable_source()->mutable_docker_volume();
  external.set_name(from.external().name());
  external.set_driver(from.external().provider());
  if (from.external().options().empty()) return;
  CopyPairs(from.external().options(),
            *external.mutable_driver_options()->mutable_parameter());
}

void AddNetworks(const Container& from, const std::vector<uint32_t>& host_ports,
                 ContainerInfo& container) {
  if (from.network_infos().empty() && !from.network_name().empty()) {
    container.add_network_infos()->set_name(from.network_name());
  }
  auto host_port = host_ports.begin();
  for (const Container::NetworkInfo& wanted : from.network_infos()) {
    mesos::v1::NetworkInfo& network = *container.add_network_infos();
    network.set_name(wanted.name());
    if (!wanted.protocol().empty()) {
      network.add_ip_addresses()->set_protocol(
          wanted.protocol() == "IPv6" ? mesos::v1::NetworkInfo::IPv6
                                      : mesos::v1::NetworkInfo::IPv4);
    }
    if (!wanted.labels().empty()) {
      CopyPairs(wanted.labels(), *network.mutable_labels()->mutable_labels());
    }
    for (const Container::PortMapping& port : wanted.port_mappings()) {
      auto& mapping = *network.add_port_mappings();
      mapping.set_host_port(*host_port++);
      mapping.set_container_port(port.container_port());
      if (!port.protocol().empty()) mapping.set_protocol(port.protocol());
    }
  }
}

void SetContainer(const Container& from,
                  const std::vector<uint32_t>& host_ports,
                  ContainerInfo& container) {
  if (from.type() == Container::DOCKER) {
    using Docker = ContainerInfo::DockerInfo;
    container.set_type(ContainerInfo::DOCKER);
    Docker& docker = *container.mutable_docker();
    docker.set_image(from.image());
    docker.set_network(from.network() == Container::HOST     ? Docker::HOST
                       : from.network() == Container::BRIDGE ? Docker::BRIDGE
                                                             : Docker::USER);
    docker.set_force_pull_image(from.force_pull_image());
    CopyPairs(from.parameters(), *docker.mutable_parameters());
  } else {
    container.set_type(ContainerInfo::MESOS);
    mesos::v1::Image& image = *container.mutable_mesos()->mutable_image();
    image.set_type(mesos::v1::Image::DOCKER);
    image.mutable_docker()->set_name(from.image());
    image.set_cached(!from.force_pull_image());
  }
  for (const Container::Volume& volume : from.volumes()) {
    AddVolume(volume, *container.add_volumes());
  }
  AddNetworks(from, host_ports, container);
}

// Marathon has built the task. Programs listen on HOST, so that is not added.
void CopyServiceTask(const JobDefinition& job, const Run& run,
                     mesos::v1::TaskInfo& task) {
  mesos::v1::TaskInfo built;
  CHECK(built.ParsePartialFromString(job.service_task())) << job.name();
  task.MergeFrom(built);
  CommandInfo usual;
  AddEnvironment(job, run, usual);
  for (const auto& variable : usual.environment().variables()) {
    const std::string& name = variable.name();
    if ((name.starts_with("CHRONOS_JOB_") || name == "MESOS_TASK_ID") &&
        std::ranges::count(built.command().environment().variables(), name,
                           &mesos::v1::Environment::Variable::name) == 0)
      *task.mutable_command()->mutable_environment()->add_variables() =
          variable;
  }
}

}  // namespace

void BuildTask(const JobDefinition& job, const Run& run,
               const std::vector<uint32_t>& host_ports,
               mesos::v1::TaskInfo& task) {
  const Attempt& attempt = LastAttempt(run);
  if (!job.service_task().empty()) CopyServiceTask(job, run, task);
  task.set_name(absl::StrCat("ChronosTask:", job.name()));
  task.mutable_task_id()->set_value(attempt.task_id());
  task.mutable_agent_id()->set_value(attempt.agent_id());
  if (!job.service_task().empty()) return;
  if (job.max_completion_seconds() > 0) {
    task.mutable_max_completion_time()->set_nanoseconds(
        job.max_completion_seconds() * 1'000'000'000);
  }
  if (!job.task_info_data().empty()) task.set_data(job.task_info_data());

  const bool custom = !job.executor().empty();
  CommandInfo& command = custom ? *task.mutable_executor()->mutable_command()
                                : *task.mutable_command();
  if (custom) {
    // One executor for each task, because its environment describes the run.
    task.mutable_executor()->mutable_executor_id()->set_value(
        attempt.task_id());
    command.set_value(
        job.executor_flags().empty()
            ? job.executor()
            : absl::StrCat(job.executor(), " ", job.executor_flags()));
    if (!task.has_data()) {
      task.set_data(ShellLine(job.command(), ArgumentsOf(job, run)));
    }
  } else {
    SetCommand(job, run, command);
  }
  if (!job.run_as_user().empty()) command.set_user(job.run_as_user());
  AddUris(job, command);
  AddEnvironment(job, run, command);
  SetSecretScope(job, task);
  if (job.has_container()) {
    SetContainer(job.container(), host_ports,
                 custom ? *task.mutable_executor()->mutable_container()
                        : *task.mutable_container());
  }
}

}  // namespace quorate::chronos
