#include "core/agent/oci/oci_spec.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using json::JsonWriter;
using Variables = std::map<std::string, std::string>;

constexpr uint64_t kDefaultShmBytes = 64 << 20;
constexpr int kCpuPeriodUs = 100000;

constexpr std::array kMaskedPaths = {
    "/proc/acpi",          "/proc/asound",
    "/proc/kcore",         "/proc/keys",
    "/proc/latency_stats", "/proc/sched_debug",
    "/proc/scsi",          "/proc/timer_list",
    "/proc/timer_stats",   "/sys/devices/virtual/powercap",
    "/sys/firmware"};
constexpr std::array kReadOnlyPaths = {"/proc/bus", "/proc/fs", "/proc/irq",
                                       "/proc/sys", "/proc/sysrq-trigger"};

struct OciMount {
  std::string destination;
  std::string type;
  std::string source;
  std::vector<std::string> options;
};

OciMount Special(std::string destination, const std::string& type,
                 std::vector<std::string> options) {
  options.insert(options.begin(), {"nosuid", "noexec", "nodev"});
  return {std::move(destination), type, type, std::move(options)};
}

OciMount Bind(const io::Mount& mount, bool is_file = false) {
  OciMount result{mount.target, "bind", mount.source, {"rbind", "rslave"}};
  if (mount.read_only) result.options.emplace_back("ro");
  // "rro" extends to the mounts below the source. In crun 1.8, it fails for a
  // file.
  if (mount.read_only && !is_file) result.options.emplace_back("rro");
  return result;
}

std::vector<OciMount> MountsOf(const OciContainer& container) {
  const char* sys_mode = container.privileged ? "rw" : "ro";
  const uint64_t shm =
      container.shm_bytes != 0 ? container.shm_bytes : kDefaultShmBytes;
  std::vector<OciMount> mounts = {
      Special("/proc", "proc", {}),
      {"/dev",
       "tmpfs",
       "tmpfs",
       {"nosuid", "strictatime", "mode=755", "size=65536k"}},
      {"/dev/pts",
       "devpts",
       "devpts",
       {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620",
        "gid=5"}},
      container.shared_shm.empty()
          ? Special("/dev/shm", "tmpfs",
                    {"mode=1777", absl::StrCat("size=", shm)})
          : Bind({container.shared_shm, "/dev/shm"}),
      Special("/dev/mqueue", "mqueue", {}),
      Special("/sys", "sysfs", {sys_mode}),
      Special("/sys/fs/cgroup", "cgroup", {"relatime", sys_mode}),
  };
  for (const io::Mount& mount : container.mounts) {
    mounts.push_back(
        Bind(mount, container.mounted_files.contains(mount.source)));
  }
  for (const auto& tmpfs : container.tmpfs) {
    mounts.push_back(Special(tmpfs.path, "tmpfs", tmpfs.options));
  }
  // A mount must not hide one below it.
  std::ranges::stable_sort(mounts, {}, [](const OciMount& mount) {
    return std::ranges::count(mount.destination, '/');
  });
  return mounts;
}

void WriteMap(const Variables& map, JsonWriter& writer) {
  writer.StartObject();
  for (const auto& [key, value] : map) writer.Key(key).String(value);
  writer.EndObject();
}

void WriteEnvironment(const Variables& environment, JsonWriter& writer) {
  writer.Key("env").StartArray();
  for (const auto& [name, value] : environment) {
    writer.String(absl::StrCat(name, "=", value));
  }
  writer.EndArray();
}

void WriteUser(const io::UserIds& user, JsonWriter& writer) {
  writer.StartObject().Key("uid").Uint(user.uid).Key("gid").Uint(user.gid);
  writer.Key("additionalGids").StartArray();
  for (const uint32_t group : user.groups) writer.Uint(group);
  writer.EndArray().EndObject();
}

void WriteCapabilities(const char* set, uint64_t mask, JsonWriter& writer) {
  writer.Key(set).StartArray();
  for (int number = 0; number < 64; ++number) {
    const std::string name =
        mask >> number & 1 ? launch_spec::CapabilityName(number) : "";
    if (!name.empty()) writer.String(name);
  }
  writer.EndArray();
}

void WriteProcess(const OciContainer& container, JsonWriter& writer) {
  writer.StartObject().Key("terminal").Bool(container.terminal);
  json::WriteStrings(container.arguments, writer.Key("args"));
  WriteEnvironment(container.environment, writer);
  writer.Key("cwd").String(container.directory);
  WriteUser(container.user, writer.Key("user"));
  const uint64_t effective = container.capabilities.effective;
  writer.Key("capabilities").StartObject();
  WriteCapabilities("bounding", container.capabilities.bounding, writer);
  WriteCapabilities("effective", effective, writer);
  WriteCapabilities("permitted", effective, writer);
  if (container.ambient_capabilities) {
    WriteCapabilities("inheritable", effective, writer);
    WriteCapabilities("ambient", effective, writer);
  }
  writer.EndObject().Key("rlimits").StartArray();
  for (const io::Rlimit& limit : container.rlimits) {
    writer.StartObject().Key("type").String(
        launch_spec::RlimitName(limit.resource));
    writer.Key("soft").Uint(limit.soft.value_or(UINT64_MAX));
    writer.Key("hard").Uint(limit.hard.value_or(UINT64_MAX)).EndObject();
  }
  writer.EndArray().Key("noNewPrivileges").Bool(container.no_new_privileges);
  if (!container.apparmor_profile.empty())
    writer.Key("apparmorProfile").String(container.apparmor_profile);
  writer.EndObject();
}

void WriteDeviceNumber(const io::DeviceNode& node, JsonWriter& writer) {
  writer.Key("type").String(node.block ? "b" : "c");
  writer.Key("major").Uint(node.major).Key("minor").Uint(node.minor);
}

// The bounds are the kernel's.
void WriteCpu(const OciContainer& container, JsonWriter& writer) {
  writer.StartObject().Key("shares").Int(
      std::llround(std::clamp(*container.cpu_weight * 1024, 2.0, 262144.0)));
  if (container.cpu_quota.has_value()) {
    writer.Key("period")
        .Int(kCpuPeriodUs)
        .Key("quota")
        .Int(std::llround(
            std::clamp(*container.cpu_quota * kCpuPeriodUs, 1000.0, 1e12)));
  }
  writer.EndObject();
}

void WriteResources(const OciContainer& container, JsonWriter& writer) {
  // The runtime adds rules for /dev/null and its kin.
  writer.StartObject().Key("devices").StartArray();
  writer.StartObject().Key("allow").Bool(container.privileged);
  writer.Key("access").String("rwm").EndObject();
  for (const OciContainer::Device& device : container.devices) {
    if (container.privileged) break;
    WriteDeviceNumber(device.node, writer.StartObject());
    writer.Key("allow").Bool(true).Key("access").String(device.access);
    writer.EndObject();
  }
  writer.EndArray();
  if (container.memory_bytes.has_value()) {
    writer.Key("memory").StartObject();
    writer.Key("limit").Uint(*container.memory_bytes);
    if (container.memory_swap_bytes.has_value()) {
      writer.Key("swap").Int(*container.memory_swap_bytes);
    }
    writer.EndObject();
  }
  if (container.cpu_weight.has_value()) WriteCpu(container, writer.Key("cpu"));
  if (container.pids_limit.has_value()) {
    writer.Key("pids").StartObject();
    writer.Key("limit").Int(*container.pids_limit).EndObject();
  }
  writer.EndObject();
}

void WriteHooks(const OciContainer& container, JsonWriter& writer) {
  writer.StartObject();
  for (const auto& [stage, hooks] : container.hooks) {
    writer.Key(stage).StartArray();
    for (const std::string& hook : hooks) writer.Raw(hook);
    writer.EndArray();
  }
  writer.EndObject();
}

void WriteLinux(const OciContainer& container, JsonWriter& writer) {
  writer.StartObject().Key("namespaces").StartArray();
  for (const auto& [type, path] : container.namespaces) {
    writer.StartObject().Key("type").String(type);
    if (!path.empty()) writer.Key("path").String(path);
    writer.EndObject();
  }
  writer.EndArray().Key("devices").StartArray();
  for (const auto& [node, access] : container.devices) {
    WriteDeviceNumber(node, writer.StartObject());
    writer.Key("path").String(node.path).Key("fileMode").Uint(node.mode);
    writer.Key("gid").Uint(node.gid).EndObject();
  }
  writer.EndArray().Key("cgroupsPath").String(container.cgroup);
  WriteResources(container, writer.Key("resources"));
  WriteMap(container.sysctls, writer.Key("sysctl"));
  if (!container.seccomp.empty()) writer.Key("seccomp").Raw(container.seccomp);
  if (!container.privileged) {
    json::WriteStrings(kMaskedPaths, writer.Key("maskedPaths"));
    json::WriteStrings(kReadOnlyPaths, writer.Key("readonlyPaths"));
  }
  writer.EndObject();
}

}  // namespace

std::string OciConfig(const OciContainer& container) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject().Key("ociVersion").String("1.0.2");
  writer.Key("root").StartObject().Key("path").String("rootfs");
  writer.Key("readonly").Bool(container.read_only_root).EndObject();
  WriteProcess(container, writer.Key("process"));
  if (!container.hostname.empty()) {
    writer.Key("hostname").String(container.hostname);
  }
  writer.Key("mounts").StartArray();
  for (const OciMount& mount : MountsOf(container)) {
    writer.StartObject().Key("destination").String(mount.destination);
    writer.Key("type").String(mount.type).Key("source").String(mount.source);
    json::WriteStrings(mount.options, writer.Key("options"));
    writer.EndObject();
  }
  writer.EndArray();
  WriteMap(container.annotations, writer.Key("annotations"));
  if (!container.hooks.empty()) WriteHooks(container, writer.Key("hooks"));
  WriteLinux(container, writer.Key("linux"));
  writer.EndObject();
  return text;
}

absl::StatusOr<std::string> OciExecProcess(absl::string_view config,
                                           const OciExec& exec) {
  ASSIGN_OR_RETURN(const json::Value parsed, json::Parse(config));
  const json::Value& process = parsed["process"];
  Variables environment;
  for (const json::Value& variable : process["env"].items()) {
    AddVariable(variable.AsString(), &environment);
  }
  if (exec.terminal) environment.emplace("TERM", "xterm");
  for (const auto& [name, value] : exec.environment) environment[name] = value;
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject().Key("terminal").Bool(exec.terminal);
  json::WriteStrings(exec.arguments, writer.Key("args"));
  WriteEnvironment(environment, writer);
  if (exec.user.has_value()) {
    WriteUser(*exec.user, writer.Key("user"));
  } else {
    json::CopyJson(process["user"], writer.Key("user"));
  }
  writer.Key("cwd").String(exec.directory.empty()
                               ? std::string(process["cwd"].AsString())
                               : exec.directory);
  json::CopyMembers(process, {"terminal", "args", "env", "user", "cwd"},
                    writer);
  writer.EndObject();
  return text;
}

void AddVariable(absl::string_view assignment, Variables* environment) {
  std::pair<std::string, std::string> variable =
      absl::StrSplit(assignment, absl::MaxSplits('=', 1));
  if (variable.first.empty()) return;
  (*environment)[variable.first] = std::move(variable.second);
}

}  // namespace quorate::agent
