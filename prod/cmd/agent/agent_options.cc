#include "prod/cmd/agent/agent_options.h"

#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/coordination/election/master_url.h"
#include "core/flags/mesos/mesos_flags.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/attributes.h"
#include "core/resources/domain.h"
#include "core/resources/resource_flag.h"
#include "core/resources/roles.h"
#include "io/status_macros.h"
#include "prod/containers/cgroups/host_reserve.h"
#include "prod/platform/system/linux_system.h"

namespace quorate::options {
namespace {

using std::chrono::seconds;

constexpr uint64_t kMebibyte = 1 << 20;
constexpr uint64_t kGibibyte = 1 << 30;

absl::Status CheckMaster(const std::string& url) {
  if (url.starts_with('/')) return absl::OkStatus();
  return election::ParseMasterUrl(url).status();
}

absl::Status CheckRecover(const std::string& recover) {
  if (recover == "reconnect" || recover == "cleanup") return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", recover, "' is neither reconnect nor cleanup"));
}

absl::Status CheckResources(const std::string& text) {
  return NormalizeResourceFlag(text).status();
}

absl::Status CheckAttributes(const std::string& text) {
  Attributes attributes;
  RETURN_IF_ERROR(ParseAttributes(text, &attributes));
  for (const mesos::v1::Attribute& attribute : attributes) {
    if (absl::StrContains("\"'#{", attribute.name().front())) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the name ", attribute.name(),
          " begins like a quotation, a comment or JSON; write attributes like "
          "rack:abc;level:10"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckPolicy(const std::string& policy) {
  if (policy == "equal" || policy == "additive") return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", policy, "' is neither equal nor additive"));
}

absl::StatusOr<std::map<std::string, std::string>> ParseVariables(
    const std::string& text) {
  const absl::StatusOr<json::Value> object = json::Parse(text);
  if (!object.ok() || !object->is_object()) {
    return absl::InvalidArgumentError(absl::StrCat(
        R"(expected a JSON object such as {"JAVA_HOME":"/opt/java"})",
        object.ok() ? "" : ": ", object.status().message()));
  }
  std::map<std::string, std::string> variables;
  for (const auto& [name, value] : object->members()) {
    if (name.empty() || absl::StrContains(name, '=') ||
        absl::StrContains(name, '\0')) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", name, "' is not the name of a variable"));
    }
    if (!value.is_string() || absl::StrContains(value.AsString(), '\0')) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the value of '", name, "' must be a string without NUL"));
    }
    variables[name] = std::string(value.AsString());
  }
  return variables;
}

absl::Status CheckReregistration(const flags::Duration& timeout) {
  if (timeout > flags::Duration::zero() && timeout <= seconds(15)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      flags::ValueToText(timeout), " is not between 0 and 15secs"));
}

absl::Status CheckHeadroom(double share) {
  if (share >= 0 && share <= 1) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(share, " is not between 0 and 1"));
}

absl::Status CheckInterval(const flags::Duration& interval) {
  if (interval >= seconds(1)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(flags::ValueToText(interval), " is less than 1secs"));
}

// All but `reserve`, or half of what is little.
uint64_t LessReserve(uint64_t amount, uint64_t reserve) {
  return amount >= 2 * reserve ? amount - reserve : amount / 2;
}

void AddExecutorFlags(AgentFlags* values, flags::FlagSet* flags) {
  flags->Add(&values->executor_registration_timeout,
             "executor_registration_timeout",
             "How long an executor may take to register before it is killed.");
  flags
      ->Add(&values->executor_reregistration_timeout,
            "executor_reregistration_timeout",
            "How long executors have to come back after the agent restarted.")
      .Check(CheckReregistration);
  flags->Add(&values->executor_shutdown_grace_period,
             "executor_shutdown_grace_period",
             "How long an executor that is told to shut down may take.");
  flags->Add(&values->recovery_timeout, "recovery_timeout",
             "How long executors wait for their agent to come back before "
             "they give up.");
  flags
      ->Add(&values->recover, "recover",
            "What a restarted agent does with the executors of its previous "
            "run: reconnect keeps them; cleanup kills them and exits.")
      .Check(CheckRecover);
  flags->Add(&values->strict, "strict",
             "Whether damaged checkpoints keep the agent from starting; "
             "otherwise the agent discards them.");
  flags->Add(&values->switch_user, "switch_user",
             "Whether tasks run as the user that their framework names.");
  flags
      ->Add(&values->executor_environment_variables,
            "executor_environment_variables",
            "Variables that every executor and task gets, as a JSON object of "
            "strings. A task's own variables override them.")
      .ValueName("JSON")
      .Check([](const std::string& text) {
        return ParseVariables(text).status();
      });
  flags
      ->Add(&values->reconfiguration_policy, "reconfiguration_policy",
            "How a restarted agent may differ and still keep its tasks: equal, "
            "or additive, which allows more resources and more attributes.")
      .Check(CheckPolicy);
  flags->Add(&values->offer_up_to_host_reserve, "offer_up_to_host_reserve",
             "Unless --resources has mem, offers all the memory that "
             "--reserve_for_host leaves to containers, instead of Mesos' "
             "default. 'mesos init' and 'mesos join' set it.");
}

void AddMasterFlags(AgentFlags* values, flags::FlagSet* flags) {
  flags
      ->Add(&values->master, "master",
            "Where the masters are: host1:port1,host2:port2,host3:port3; "
            "host:port of the only one; zk://host1:port1,host2:port2/path; or "
            "the absolute path of a file with ip:port,..., which is read again "
            "when it changes.")
      .ValueName("URL")
      .Required()
      .FileAlias("zk")
      .Redact(election::WithoutPassword)
      .Check(CheckMaster);
  flags->Add(
      &values->zk_session_timeout, "zk_session_timeout",
      "The ZooKeeper session timeout, after which the leader is unknown.");
}

void AddDomainFlag(AgentFlags* values, flags::FlagSet* flags) {
  flags
      ->Add(
          &values->domain, "domain",
          "The agent's region and zone, as "
          R"({"fault_domain":{"region":{"name":"eu"},"zone":{"name":"eu-1"}}}. )"
          "The masters need a domain too. An agent outside their region is "
          "offered only to REGION_AWARE frameworks.")
      .ValueName("JSON")
      .Check(
          [](const std::string& text) { return ParseDomain(text).status(); });
}

void AddSandboxFlags(AgentFlags* values, flags::FlagSet* flags) {
  flags->Add(&values->gc_delay, "gc_delay",
             "How long the sandbox of an executor that has ended is kept at "
             "most. It is this time multiplied by the part of the disk that is "
             "free, less --gc_disk_headroom.");
  flags
      ->Add(&values->gc_disk_headroom, "gc_disk_headroom",
            "The part of the disk, between 0 and 1, that should stay free.")
      .Check(CheckHeadroom);
  flags
      ->Add(&values->disk_watch_interval, "disk_watch_interval",
            "How often the agent checks disk usage and deletes old sandboxes.")
      .Check(CheckInterval);
}

}  // namespace

flags::Program AgentProgram() {
  return {
      .name = "mesos-agent",
      .summary = "the agent of a Quorate cluster",
      .synopsis = "mesos-agent --master=URL --work_dir=PATH [flags]",
      .description =
          "The agent offers this machine's resources to the leading master "
          "and runs what frameworks launch on them. It checkpoints its "
          "state in --work_dir. Restarted with the same directory, it recovers "
          "its tasks, reservations and persistent volumes.\n\n"
          "SIGUSR1 ends the agent and its tasks; SIGTERM ends only the "
          "agent. SIGPWR prepares a shutdown of the host: the agent has its "
          "tasks moved and stopped, and exits.",
      .version = "1.12.0",
  };
}

void AgentFlags::AddTo(flags::FlagSet* flags) {
  address.AddTo(flags, 5051);
  logging.AddTo(flags);
  AddMasterFlags(this, flags);
  flags
      ->Add(&work_dir, "work_dir",
            "Directory of sandboxes and checkpoints. It must survive restarts.")
      .Path()
      .Required()
      .Check(CheckAbsolutePath);
  flags
      ->Add(&runtime_dir, "runtime_dir",
            "Directory for state that need not survive a reboot.")
      .Path()
      .Check(CheckAbsolutePath);
  flags
      ->Add(&launcher_dir, "launcher_dir",
            "Directory of mesos-executor. The default is this program's "
            "directory.")
      .Path()
      .Check(CheckAbsolutePath);
  flags
      ->Add(&resources, "resources",
            "What the agent offers, as cpus:4;mem:8192;disk:10000;"
            "ports:[31000-32000] or a JSON array. Sizes in MB. Kinds that are "
            "not named are detected.")
      .JoinsDirectory()
      .Check(CheckResources);
  flags
      ->Add(
          &attributes, "attributes",
          "Attributes by which frameworks choose agents, as rack:abc;level:10.")
      .JoinsDirectory()
      .Check(CheckAttributes);
  flags
      ->Add(&default_role, "default_role",
            "The role of the --resources that name no role.")
      .Check([](const std::string& role) { return ValidateRole(role); });
  flags->Add(&registration_backoff_factor, "registration_backoff_factor",
             "The maximum random delay before the agent registers again after "
             "it has lost its master. It doubles with each retry, up to a "
             "minute. An agent that has just started does not wait.");
  AddDomainFlag(this, flags);
  AddExecutorFlags(this, flags);
  AddSandboxFlags(this, flags);
  flags->AddConfigFlags();
  security.AddTo(flags);
  flags::AddMesosFlags(flags::MesosProgram::kAgent, flags);
}

absl::StatusOr<Machine> InspectMachine(const std::string& work_dir) {
  std::error_code error;
  std::filesystem::create_directories(work_dir, error);
  if (error) {
    return absl::PermissionDeniedError(absl::StrCat(
        "cannot create --work_dir=", work_dir, ": ", error.message()));
  }
  return MeasureMachine(work_dir);
}

absl::StatusOr<Machine> MeasureMachine(const std::string& work_dir) {
  // The directory will be on the file system of its nearest existing ancestor.
  std::error_code error;
  std::filesystem::path existing = work_dir;
  while (!std::filesystem::exists(existing, error) &&
         existing.has_relative_path()) {
    existing = existing.parent_path();
  }
  if (!std::filesystem::is_directory(existing, error)) {
    return absl::FailedPreconditionError(absl::StrCat("--work_dir=", work_dir,
                                                      ": ", existing.string(),
                                                      " is not a directory"));
  }
  Machine machine;
  machine.cpus = static_cast<uint32_t>(sysconf(_SC_NPROCESSORS_ONLN));
  struct sysinfo info;
  struct statvfs file_system;
  if (sysinfo(&info) != 0 || statvfs(existing.c_str(), &file_system) != 0) {
    return absl::InternalError(
        absl::StrCat("cannot find this machine's size: ", strerror(errno)));
  }
  machine.memory = static_cast<uint64_t>(info.totalram) * info.mem_unit;
  machine.disk =
      static_cast<uint64_t>(file_system.f_blocks) * file_system.f_frsize;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> machine.boot_id;
  machine.program_directory =
      std::filesystem::read_symlink("/proc/self/exe", error)
          .parent_path()
          .string();
  if (machine.boot_id.empty() || error) {
    return absl::InternalError("/proc is not mounted, or not readable");
  }
  return machine;
}

absl::StatusOr<std::string> CompleteResources(const std::string& text,
                                              const Machine& machine,
                                              bool up_to_host_reserve) {
  const uint64_t memory = up_to_host_reserve
                              ? prod::MemoryForContainers(machine.memory)
                              : LessReserve(machine.memory, kGibibyte);
  const uint64_t disk = LessReserve(machine.disk, 5 * kGibibyte);
  return NormalizeResourceFlag(
      text, absl::StrCat("cpus:", machine.cpus, ";mem:", memory / kMebibyte,
                         ";disk:", disk / kMebibyte, ";ports:[31000-32000]"));
}

absl::StatusOr<agent::AgentOptions> ToAgentOptions(const AgentFlags& values,
                                                   const flags::FlagSet& flags,
                                                   const Machine& machine) {
  ASSIGN_OR_RETURN(auto addresses, ResolveAddresses(values.address));
  ASSIGN_OR_RETURN(auto master,
                   LocateMasters(values.master, values.zk_session_timeout));
  ASSIGN_OR_RETURN(auto resources,
                   CompleteResources(values.resources.value_or(""), machine,
                                     values.offer_up_to_host_reserve));

  agent::AgentOptions options;
  options.bind = addresses.bind;
  options.advertise = addresses.advertise;
  options.hostname = addresses.hostname;
  options.master = std::move(master);
  options.work_dir = values.work_dir;
  options.runtime_dir = values.runtime_dir;
  options.launcher_dir =
      values.launcher_dir.value_or(machine.program_directory);
  options.resources = std::move(resources);
  options.attributes = values.attributes.value_or("");
  options.default_role = values.default_role;
  options.registration_backoff_factor = values.registration_backoff_factor;
  options.executor_registration_timeout = values.executor_registration_timeout;
  options.executor_reregistration_timeout =
      values.executor_reregistration_timeout;
  options.executor_shutdown_grace_period =
      values.executor_shutdown_grace_period;
  options.recovery_timeout = values.recovery_timeout;
  options.gc_delay = values.gc_delay;
  options.gc_disk_headroom = values.gc_disk_headroom;
  options.disk_watch_interval = values.disk_watch_interval;
  options.strict = values.strict;
  options.reconnect = values.recover == "reconnect";
  options.switch_user = values.switch_user;
  options.domain = values.domain.value_or("");
  options.system = prod::LinuxSystem();
  options.stores_usage = true;
  options.boot_id = machine.boot_id;
  options.flags = flags.Effective();
  options.additive_reconfiguration =
      values.reconfiguration_policy == "additive";
  if (values.executor_environment_variables) {
    ASSIGN_OR_RETURN(options.executor_environment_variables,
                     ParseVariables(*values.executor_environment_variables));
  }
  return options;
}

std::vector<std::string> AgentWarnings(const agent::AgentOptions& options) {
  std::vector<std::string> warnings = AddressWarnings(
      {options.bind, options.advertise, options.hostname},
      options.security && options.security->authenticates()
          ? ""
          : "read the sandboxes of all tasks on this machine and run "
            "commands in their containers");
  // As it was given: the completed value has lost its unknown fields.
  if (const auto given = options.flags.find("resources");
      given != options.flags.end()) {
    for (std::string& warning : ResourceFlagWarnings(given->second)) {
      warnings.push_back(std::move(warning));
    }
  }
  for (const std::string& item : flags::SplitList(options.attributes, ";\n")) {
    const size_t comma = item.find(',');
    if (comma == item.npos || item.find(':', comma) == item.npos) continue;
    warnings.push_back(
        absl::StrCat("--attributes: '", flags::Printable(item),
                     "' is one attribute; ';' separates several"));
  }
  return warnings;
}

}  // namespace quorate::options
