#include "prod/containers/runc/direct_exec.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/base/json/value.h"
#include "core/protocol/launch_spec/confinement.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "io/status_macros.h"
#include "prod/containers/cgroups/hierarchies.h"
#include "prod/containers/runc/exec_plan.h"
#include "prod/containers/runc/seccomp_filter.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/disk/disk.h"

namespace quorate::prod {
namespace {

using Strings = std::vector<std::string>;

constexpr size_t kMaxFilters = 64;

// The members that are reproduced here, or that the namespaces and cgroups
// already embody. Any other leaves the work to the runtime.
constexpr absl::string_view kProcessKeys[] = {
    "apparmorProfile", "args",    "capabilities", "cwd", "env",
    "noNewPrivileges", "rlimits", "terminal",     "user"};
constexpr absl::string_view kUserKeys[] = {"additionalGids", "gid", "uid"};
constexpr absl::string_view kLinuxKeys[] = {
    "cgroupsPath",   "devices",   "maskedPaths", "namespaces",
    "readonlyPaths", "resources", "seccomp",     "sysctl"};

absl::Status CheckKeys(const json::Value& object, const auto& known) {
  for (const auto& [key, value] : object.members()) {
    if (std::ranges::count(known, key) == 0)
      return absl::UnimplementedError(absl::StrCat("it sets '", key, "'"));
  }
  return absl::OkStatus();
}

absl::StatusOr<json::Value> ReadJsonFile(const std::string& path) {
  const absl::StatusOr<std::string> text = PosixDisk().ReadFile(path);
  return text.ok() ? json::Parse(*text) : text.status();
}

// Empty without a security module.
std::string SecurityLabelOf(const std::string& proc) {
  std::string labels;
  for (const char* file : {"/attr/current", "/attr/apparmor/current"}) {
    const std::string label = ReadSmallFile(proc + file).value_or("");
    // Ubuntu gives runtimes an AppArmor profile that only names them.
    labels += label.ends_with(" (unconfined)\n") ? "unconfined\n" : label;
  }
  return labels;
}

absl::Status CheckSurroundings(const std::string& proc,
                               const json::Value& process, ExecPlan* plan) {
  const json::Value& profile = process["apparmorProfile"];
  const absl::string_view name = profile.AsString();
  if (absl::StripSuffix(name, launch_spec::kOpenProfileSuffix) ==
      kAppArmorProfile) {
    name.copy(plan->apparmor_profile, sizeof(plan->apparmor_profile) - 1);
  } else if (!profile.is_null() ||
             SecurityLabelOf(proc) != SecurityLabelOf("/proc/self")) {
    return absl::UnimplementedError("it has an AppArmor or SELinux label");
  }
  PosixDisk disk;
  for (const std::string kind : {"/ns/user", "/ns/time"}) {
    if (disk.ReadLink(proc + kind).value_or("") !=
        disk.ReadLink("/proc/self" + kind).value_or(""))
      return absl::UnimplementedError("it has a user or time namespace");
  }
  return absl::OkStatus();
}

// Appends the directory of cgroup v2, and then the files of cgroup v1.
absl::Status AddCgroups(const std::string& proc, const std::string& mounts,
                        ExecPlan* plan, Strings* strings) {
  ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(proc + "/cgroup"));
  auto directories = CgroupDirectories(mounts, text, "");
  std::set<std::string> files;
  for (const auto& [controller, path] : CgroupMembership(text)) {
    const std::string& directory = directories[controller];
    if (!directory.empty()) {
      if (!controller.empty()) files.insert(directory + "/tasks");
      continue;
    }
    const std::string own = ReadSmallFile("/proc/self/cgroup").value_or("");
    if (CgroupMembership(own)[controller] != path)
      return absl::UnimplementedError("its cgroup " + path + " is not mounted");
  }
  strings->push_back(directories[""]);
  strings->insert(strings->end(), files.begin(), files.end());
  plan->cgroups = files.size();
  return absl::OkStatus();
}

// Returns the number below `end` for which `name_of` gives `name`.
absl::StatusOr<int> NumberOf(const json::Value& name, int end,
                             std::string (*name_of)(int)) {
  for (int number = 0; number < end; ++number) {
    if (name_of(number) == name.AsString()) return number;
  }
  return absl::UnimplementedError(absl::StrCat("it has ", name.AsString()));
}

absl::Status AddCapabilities(const json::Value& sets, ExecPlan* plan) {
  for (const auto& [set, mask] : {std::pair("bounding", &plan->bounding),
                                  {"effective", &plan->effective},
                                  {"permitted", &plan->permitted},
                                  {"inheritable", &plan->inheritable},
                                  {"ambient", &plan->ambient}}) {
    for (const json::Value& name : sets[set].items()) {
      ASSIGN_OR_RETURN(const auto number,
                       NumberOf(name, 64, launch_spec::CapabilityName));
      *mask |= uint64_t{1} << number;
    }
  }
  return absl::OkStatus();
}

// Some versions of runc pass on the soft limit that Go has raised for them.
void AddRaisedFileLimit(const std::string& proc, ExecPlan* plan) {
  rlimit own;
  if (getrlimit(RLIMIT_NOFILE, &own) != 0) return;
  const std::string limits = ReadSmallFile(proc + "/limits").value_or("");
  constexpr absl::string_view kLine = "Max open files ";
  const size_t line = limits.find(kLine.data());
  if (line == limits.npos ||
      strtoull(&limits[line + kLine.size()], nullptr, 10) != own.rlim_max)
    return;
  plan->has_rlimit[RLIMIT_NOFILE] = true;
  plan->rlimits[RLIMIT_NOFILE] = {own.rlim_max, own.rlim_max};
}

absl::Status AddPrivileges(const json::Value& process, ExecPlan* plan) {
  RETURN_IF_ERROR(CheckKeys(process, kProcessKeys));
  RETURN_IF_ERROR(CheckKeys(process["user"], kUserKeys));
  // For setresuid, the greatest number means "unchanged".
  for (const auto& [key, id] :
       {std::pair("uid", &plan->uid), std::pair("gid", &plan->gid)}) {
    const uint64_t number = process["user"][key].AsUint(UINT64_MAX);
    if (number > INT32_MAX) return absl::OutOfRangeError("its user is invalid");
    *id = number;
  }
  plan->no_new_privileges = process["noNewPrivileges"].AsBool();
  for (const json::Value& limit : process["rlimits"].items()) {
    ASSIGN_OR_RETURN(const auto number, NumberOf(limit["type"], RLIM_NLIMITS,
                                                 launch_spec::RlimitName));
    plan->has_rlimit[number] = true;
    plan->rlimits[number] = {limit["soft"].AsUint(), limit["hard"].AsUint()};
  }
  return AddCapabilities(process["capabilities"], plan);
}

absl::Status AddCommand(const json::Value& process, ExecPlan* plan,
                        Strings* strings) {
  for (const char* list : {"args", "env"}) {
    for (const json::Value& word : process[list].items())
      strings->emplace_back(word.AsString());
  }
  plan->arguments = process["args"].items().size();
  plan->variables = process["env"].items().size();
  // Without a value, the runtime takes one from the container's /etc/passwd.
  const bool has_home =
      std::ranges::any_of(process["env"].items(), [](const json::Value& each) {
        return absl::StartsWith(each.AsString(), "HOME=") &&
               each.AsString() != "HOME=";
      });
  if (!has_home) return absl::UnimplementedError("its HOME is empty");
  if (plan->arguments > 0 && absl::StartsWith(process["cwd"].AsString(), "/"))
    return absl::OkStatus();
  return absl::InvalidArgumentError("it lacks a program or a directory");
}

absl::StatusOr<std::string> EncodeExecPlan(ExecPlan plan,
                                           const std::string& filter,
                                           const json::Value& groups,
                                           const Strings& strings) {
  plan.instructions = filter.size() / sizeof(sock_filter);
  plan.groups = groups.items().size();
  std::string bytes(reinterpret_cast<const char*>(&plan), sizeof(plan));
  bytes += filter;
  for (const json::Value& item : groups.items()) {
    const auto group = static_cast<gid_t>(item.AsUint());
    bytes.append(reinterpret_cast<const char*>(&group), sizeof(group));
  }
  for (const std::string& text : strings) {
    if (text.find('\0') != text.npos)
      return absl::InvalidArgumentError("its command has a NUL byte");
    bytes.append(text.c_str(), text.size() + 1);
  }
  return bytes;
}

// The pid file is missing if the container has a terminal.
absl::Status FindMainProcess(const std::string& bundle, ExecPlan* plan) {
  if (!absl::SimpleAtoi(ReadSmallFile(bundle + "/pid").value_or(""),
                        &plan->main_pid))
    return absl::UnimplementedError("its main process is not known");
  struct stat root;
  if (stat((bundle + "/rootfs").c_str(), &root) != 0)
    return ErrnoStatus(errno, bundle + "/rootfs");
  plan->root_device = root.st_dev;
  plan->root_inode = root.st_ino;
  return absl::OkStatus();
}

std::string ReadCgroupMounts() {
  const std::string all = ReadSmallFile("/proc/self/mountinfo").value_or("");
  std::string mounts;
  for (absl::string_view line : absl::StrSplit(all, '\n')) {
    if (absl::StrContains(line, " - cgroup"))
      absl::StrAppend(&mounts, line, "\n");
  }
  return mounts;
}

absl::StatusOr<UniqueFd> SealedProgram(absl::string_view bytes) {
  constexpr unsigned kFlags = MFD_CLOEXEC | MFD_ALLOW_SEALING;
  constexpr unsigned kExecutable = 0x10;  // MFD_EXEC, since Linux 6.3.
  UniqueFd file(memfd_create("mesos-init", kFlags | kExecutable));
  if (!file && errno == EINVAL) file.reset(memfd_create("mesos-init", kFlags));
  if (!file) return ErrnoStatus(errno, "memfd_create");
  RETURN_IF_ERROR(WriteAll(file.get(), bytes));
  if (fcntl(file.get(), F_ADD_SEALS,
            F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE) != 0)
    return ErrnoStatus(errno, "sealing a copy of mesos-init");
  return file;
}

// A security module may forbid programs in memory.
absl::Status TryToRun(const std::string& program) {
  const char* const argv[] = {"mesos-init", "--version", nullptr};
  char* const no_variables[] = {nullptr};
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addclose(&actions, STDOUT_FILENO);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, program.c_str(), &actions, nullptr,
                                const_cast<char**>(argv), no_variables);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return ErrnoStatus(error, "running a copy of mesos-init");
  int status = -1;
  Retry([&] { return waitpid(pid, &status, 0); });
  return status == 0 ? absl::OkStatus()
                     : absl::AbortedError("a copy of mesos-init has failed");
}

}  // namespace

absl::StatusOr<std::string> DirectExec::Program() {
  if (copy_) return program_;
  ASSIGN_OR_RETURN(const auto bytes, PosixDisk().ReadFile(init_program_));
  if (!absl::StrContains(bytes, {kEnterOption, sizeof(kEnterOption)}))
    return absl::AbortedError(init_program_ + " is of another release");
  ASSIGN_OR_RETURN(UniqueFd copy, SealedProgram(bytes));
  // /proc may belong to another pid namespace than getpid().
  ASSIGN_OR_RETURN(const std::string self, PosixDisk().ReadLink("/proc/self"));
  program_ = absl::StrCat("/proc/", self, "/fd/", copy.get());
  RETURN_IF_ERROR(TryToRun(program_));
  copy_ = std::move(copy);
  return program_;
}

absl::StatusOr<std::string> DirectExec::FilterOf(const std::string& bundle) {
  ASSIGN_OR_RETURN(const auto config, ReadJsonFile(bundle + "/config.json"));
  RETURN_IF_ERROR(CheckKeys(config["linux"], kLinuxKeys));
  const json::Value& profile = config["linux"]["seccomp"];
  if (profile.is_null()) return "";
  std::string text = json::ToText(profile);
  if (const auto known = filters_.find(text); known != filters_.end())
    return known->second;
  absl::StatusOr<std::string> filter = CompileSeccompFilter(profile);
  if (filters_.size() >= kMaxFilters) filters_.clear();
  // A lack of memory or of descriptors says nothing about the profile.
  if (!absl::IsResourceExhausted(filter.status()))
    filters_.emplace(std::move(text), filter);
  return filter;
}

absl::Status DirectExec::Rewrite(const std::string& bundle,
                                 const std::string& process_file,
                                 const io::Isolation& isolation,
                                 io::ContainerSpec* spec) {
  // Others, such as gVisor, keep a container in more than namespaces.
  if (!spec->program.ends_with("/runc") && !spec->program.ends_with("/crun"))
    return absl::UnimplementedError("its runtime is neither runc nor crun");
  ExecPlan plan;
  RETURN_IF_ERROR(FindMainProcess(bundle, &plan));
  const std::string proc = absl::StrCat("/proc/", plan.main_pid);
  ASSIGN_OR_RETURN(const auto process, ReadJsonFile(process_file));
  RETURN_IF_ERROR(CheckSurroundings(proc, process, &plan));
  RETURN_IF_ERROR(AddPrivileges(process, &plan));
  if (!plan.has_rlimit[RLIMIT_NOFILE]) AddRaisedFileLimit(proc, &plan);
  Strings strings = {isolation.pid_file, isolation.runtime_log,
                     std::string(process["cwd"].AsString())};
  if (cgroup_mounts_.empty()) cgroup_mounts_ = ReadCgroupMounts();
  RETURN_IF_ERROR(AddCgroups(proc, cgroup_mounts_, &plan, &strings));
  RETURN_IF_ERROR(AddCommand(process, &plan, &strings));
  ASSIGN_OR_RETURN(const std::string filter, FilterOf(bundle));
  ASSIGN_OR_RETURN(
      const auto bytes,
      EncodeExecPlan(plan, filter, process["user"]["additionalGids"], strings));
  ASSIGN_OR_RETURN(const std::string program, Program());
  const std::string plan_file = process_file + ".plan";
  RETURN_IF_ERROR(WriteFileWithMode(plan_file, bytes, 0600));
  spec->program = program;
  spec->arguments.insert(spec->arguments.begin(),
                         {"mesos-init", kEnterOption, plan_file});
  return absl::OkStatus();
}

}  // namespace quorate::prod
