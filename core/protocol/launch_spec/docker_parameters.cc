#include "core/protocol/launch_spec/docker_parameters.h"

#include <sys/resource.h>

#include <algorithm>
#include <functional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/launch_spec/values.h"
#include "io/status_macros.h"

namespace quorate::launch_spec {
namespace {

using mesos::v1::CapabilityInfo;
using Parameters = DockerParameters;
using Text = const std::string&;
using Words = std::vector<std::string>;

// CapabilityInfo numbers a capability by its Linux number plus this.
constexpr int kCapabilityBase = 1000;
constexpr size_t kMaxNameBytes = 253;

// These need no action. Containers have no SELinux label of their own, every
// volume is mounted as rslave, and the last three matter only on macOS.
constexpr const char* kSatisfiedVolumeOptions[] = {
    "z", "Z", "rslave", "slave", "cached", "consistent", "delegated"};

constexpr std::pair<const char*, int> kRlimits[] = {
    {"AS", RLIMIT_AS},           {"CORE", RLIMIT_CORE},
    {"CPU", RLIMIT_CPU},         {"DATA", RLIMIT_DATA},
    {"FSIZE", RLIMIT_FSIZE},     {"LOCKS", RLIMIT_LOCKS},
    {"MEMLOCK", RLIMIT_MEMLOCK}, {"MSGQUEUE", RLIMIT_MSGQUEUE},
    {"NICE", RLIMIT_NICE},       {"NOFILE", RLIMIT_NOFILE},
    {"NPROC", RLIMIT_NPROC},     {"RSS", RLIMIT_RSS},
    {"RTPRIO", RLIMIT_RTPRIO},   {"RTTIME", RLIMIT_RTTIME},
    {"STACK", RLIMIT_STACK},     {"SIGPENDING", RLIMIT_SIGPENDING},
};

// The functions below return false for a malformed value.

bool IsAbsolute(Text path) { return absl::StartsWith(path, "/"); }

bool SetBool(Text value, bool* out) {
  *out = true;
  return value.empty() || absl::SimpleAtob(value, out);
}

bool SetText(Text value, std::string* out) {
  *out = value;
  return !value.empty();
}

bool AddWord(Text value, Words* out) {
  out->push_back(value);
  return IsWord(value);
}

bool AddPair(Text value, std::map<std::string, std::string>* out) {
  const std::pair<std::string, std::string> pair =
      absl::StrSplit(value, absl::MaxSplits('=', 1));
  (*out)[pair.first] = pair.second;
  return !pair.first.empty();
}

bool AddAssignment(Text value, std::map<std::string, std::string>* out) {
  return absl::StrContains(value, '=') && AddPair(value, out);
}

bool AddCapability(Text value, uint64_t* out) {
  const std::string upper = absl::AsciiStrToUpper(value);
  if (upper == "ALL") {
    *out = ~uint64_t{0};
    return true;
  }
  CapabilityInfo::Capability capability;
  if (!CapabilityInfo::Capability_Parse(
          std::string(absl::StripPrefix(upper, "CAP_")), &capability) ||
      capability < kCapabilityBase) {
    return false;
  }
  *out |= uint64_t{1} << (capability - kCapabilityBase);
  return true;
}

bool SetShmSize(Text value, Parameters& out) {
  out.shm_bytes = ParseDockerSize(value, /*base=*/1024).value_or(0);
  return out.shm_bytes != 0;
}

bool SetMemorySwap(Text value, Parameters& out) {
  if (value == "0") {  // Docker's way to say that it is not set.
    out.memory_swap_bytes.reset();
    return true;
  }
  out.memory_swap_bytes = ParseDockerSize(value, /*base=*/1024);
  if (value == "-1") out.memory_swap_bytes = -1;
  return out.memory_swap_bytes.has_value();
}

bool IsNameByte(char c) {
  return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == '_';
}

bool IsContainerName(Text value) {
  return !value.empty() && value.size() <= kMaxNameBytes &&
         absl::ascii_isalnum(value.front()) &&
         std::ranges::all_of(value, IsNameByte);
}

// Marathon fills in the placeholders, and the agent checks the result.
bool SetHostname(Text value, Parameters& out) {
  constexpr size_t kMaxHostnameBytes = 64;
  const std::string name =
      absl::StrReplaceAll(value, {{"{{.Task.Slot}}", ""},
                                  {"{{.Task.ID}}", ""},
                                  {"{{.Node.ID}}", ""},
                                  {"{{.Node.Hostname}}", ""}});
  return name.size() <= kMaxHostnameBytes &&
         std::ranges::all_of(name, IsNameByte) && SetText(value, &out.hostname);
}

bool AddAddress(Text value, Parameters& out) {
  return IsIpAddress(value) && AddWord(value, &out.addresses);
}

bool ParseLimit(Text text, std::optional<uint64_t>* out) {
  if (text == "-1" || text == "unlimited") return true;
  return absl::SimpleAtoi(text, &out->emplace());
}

bool AddUlimit(Text value, Parameters& out) {
  const Words parts = absl::StrSplit(value, absl::ByAnyChar("=:"));
  if (parts.size() != 2 && parts.size() != 3) return false;
  for (const auto& [name, resource] : kRlimits) {
    if (!absl::EqualsIgnoreCase(name, parts[0])) continue;
    io::Rlimit& limit = out.rlimits.emplace_back();
    limit.resource = resource;
    return ParseLimit(parts[1], &limit.soft) &&
           ParseLimit(parts.back(), &limit.hard) &&
           limit.soft.value_or(UINT64_MAX) <= limit.hard.value_or(UINT64_MAX);
  }
  return false;
}

bool AddVolume(Text value, Parameters& out) {
  const Words parts = absl::StrSplit(value, ':');
  if (parts.size() != 2 && parts.size() != 3) return false;
  mesos::v1::Volume& volume = out.volumes.emplace_back();
  volume.set_host_path(parts[0]);
  volume.set_container_path(parts[1]);
  const Words options =
      absl::StrSplit(parts.size() == 3 ? parts[2] : "rw", ',');
  const bool read_only = std::ranges::count(options, "ro") > 0;
  volume.set_mode(read_only ? volume.RO : volume.RW);
  return IsAbsolute(parts[0]) && IsAbsolute(parts[1]) &&
         std::ranges::all_of(options, [&](Text option) {
           return option == (read_only ? "ro" : "rw") ||
                  std::ranges::count(kSatisfiedVolumeOptions, option) > 0;
         });
}

bool AddTmpfs(Text value, Parameters& out) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(value, absl::MaxSplits(':', 1));
  out.tmpfs.push_back(
      {parts.first, absl::StrSplit(parts.second, ',', absl::SkipEmpty())});
  return IsAbsolute(parts.first);
}

bool AddDevice(Text value, Parameters& out) {
  Words parts = absl::StrSplit(value, ':');
  std::string access = "rwm";
  if (parts.size() > 1 && !IsAbsolute(parts.back())) {
    access = parts.back();
    parts.pop_back();
  }
  out.devices.push_back({parts.front(), parts.back(), access});
  return parts.size() <= 2 && std::ranges::all_of(parts, IsAbsolute) &&
         !access.empty() && access.find_first_not_of("rwm") == access.npos;
}

bool AddHost(Text value, Parameters& out) {
  const std::pair<std::string, std::string> host =
      absl::StrSplit(value, absl::MaxSplits(absl::ByAnyChar(":="), 1));
  out.hosts.push_back(host);
  return IsWord(host.first) &&
         (host.second == kHostGateway || IsIpAddress(host.second));
}

bool SetSecurityOption(Text value, Parameters& out) {
  const std::pair<std::string, std::string> option =
      absl::StrSplit(value, absl::MaxSplits(absl::ByAnyChar(":="), 1));
  if (option.first == "no-new-privileges") {
    out.names_new_privileges = true;
    return SetBool(option.second, &out.no_new_privileges);
  }
  if (option.second != "unconfined") return false;
  if (option.first == "seccomp") out.seccomp_unconfined = true;
  // The containers' AppArmor profile forbids only what seccomp is to forbid.
  return option.first == "seccomp" || option.first == "apparmor";
}

bool SetHostNamespace(Text value, bool* out) {
  *out = value == "host";
  return value == "host" || value == "private";
}

struct Option {
  const char* name;
  const char* alias;
  const char* syntax;
  bool (*apply)(Text value, Parameters& out);
};

constexpr Option kOptions[] = {
    {"add-host", "", "NAME:ADDRESS", AddHost},
    {"cap-add", "", "a capability or ALL",
     [](Text v, Parameters& p) {
       return AddCapability(v, &p.added_capabilities);
     }},
    {"cap-drop", "", "a capability or ALL",
     [](Text v, Parameters& p) {
       return AddCapability(v, &p.dropped_capabilities);
     }},
    {"device", "", "/HOST_PATH[:/CONTAINER_PATH][:rwm]", AddDevice},
    {"dns", "", "an IP address",
     [](Text v, Parameters& p) {
       return IsIpAddress(v) && AddWord(v, &p.dns_servers);
     }},
    {"dns-option", "dns-opt", "one option",
     [](Text v, Parameters& p) { return AddWord(v, &p.dns_options); }},
    {"dns-search", "", "one domain",
     [](Text v, Parameters& p) { return AddWord(v, &p.dns_search); }},
    {"entrypoint", "", "a program",
     [](Text v, Parameters& p) {
       p.entrypoint = v;
       return true;
     }},
    {"env", "e", "NAME=VALUE",
     [](Text v, Parameters& p) { return AddAssignment(v, &p.environment); }},
    {"env-file", "", "a path",
     [](Text v, Parameters& p) {
       return SetText(v, &p.env_files.emplace_back());
     }},
    {"group-add", "", "a group",
     [](Text v, Parameters& p) { return AddWord(v, &p.groups); }},
    {"hostname", "h",
     "a host name of at most 64 letters, digits, '-', '_' and '.'",
     SetHostname},
    {"init", "", "true or false",
     [](Text v, Parameters& p) { return SetBool(v, &p.init.emplace()); }},
    {"interactive", "i", "true or false",
     [](Text v, Parameters& p) { return SetBool(v, &p.interactive); }},
    {"ip", "ip6", "an IP address", AddAddress},
    {"ipc", "", "host or private",
     [](Text v, Parameters& p) { return SetHostNamespace(v, &p.host_ipc); }},
    {"label", "l", "NAME[=VALUE]",
     [](Text v, Parameters& p) { return AddPair(v, &p.labels); }},
    {"log-driver", "", "none, json-file, local, syslog or journald",
     [](Text v, Parameters& p) { return SetLogDriver(v, &p.log); }},
    {"log-opt", "",
     "max-size=SIZE, max-file=1..1000, syslog-facility=NAME, "
     "syslog-address=(udp|tcp)://HOST[:PORT] or (unix|unixgram):///PATH, or "
     "tag=TEXT with no placeholders but {{.ID}}, {{.FullID}}, {{.Name}}, "
     "{{.ImageName}} and {{.DaemonName}}",
     [](Text v, Parameters& p) { return AddLogOption(v, &p.log); }},
    {"memory-swap", "", "a size such as 1g, or -1", SetMemorySwap},
    {"mountpoint", "", "an absolute path",
     [](Text v, Parameters& p) {
       return IsAbsolute(v) && SetText(v, &p.mount_points.emplace_back());
     }},
    {"name", "", "a name of letters, digits, '-', '_' and '.'",
     [](Text v, Parameters& p) {
       return IsContainerName(v) && SetText(v, &p.name);
     }},
    {"network", "net", "the name of a network",
     [](Text v, Parameters& p) { return SetText(v, &p.network); }},
    {"network-alias", "net-alias",
     "a name of letters, digits, '-', '_' and '.'",
     [](Text v, Parameters& p) {
       return IsContainerName(v) && AddWord(v, &p.network_aliases);
     }},
    {"pid", "", "host or private",
     [](Text v, Parameters& p) { return SetHostNamespace(v, &p.host_pid); }},
    {"pids-limit", "", "a number",
     [](Text v, Parameters& p) {
       return absl::SimpleAtoi(v, &p.pids_limit.emplace());
     }},
    {"privileged", "", "true or false",
     [](Text v, Parameters& p) { return SetBool(v, &p.privileged); }},
    {"read-only", "", "true or false",
     [](Text v, Parameters& p) { return SetBool(v, &p.read_only); }},
    {"restart", "", "no, because it is the framework that restarts tasks",
     [](Text v, Parameters&) { return v == "no"; }},
    {"rm", "", "true, because containers are always removed",
     [](Text v, Parameters&) { return v.empty() || v == "true"; }},
    {"security-opt", "",
     "no-new-privileges, seccomp=unconfined or apparmor=unconfined; a profile "
     "protects a host that others share, so only the agent's "
     "--seccomp_profile_name sets it",
     SetSecurityOption},
    {"shm-size", "", "a size such as 256m", SetShmSize},
    {"stop-signal", "", "a signal such as SIGQUIT",
     [](Text v, Parameters& p) {
       p.stop_signal = ParseSignal(v);
       return p.stop_signal.has_value();
     }},
    {"stop-timeout", "", "a number of seconds, or -1",
     [](Text v, Parameters& p) {
       int& seconds = p.stop_timeout_seconds.emplace();
       return absl::SimpleAtoi(v, &seconds) && seconds >= -1;
     }},
    {"sysctl", "", "NAME=VALUE",
     [](Text v, Parameters& p) { return AddAssignment(v, &p.sysctls); }},
    {"tmpfs", "", "/PATH[:OPTIONS]", AddTmpfs},
    {"ulimit", "", "NAME=SOFT[:HARD]", AddUlimit},
    {"unsetenv", "", "the name of one of the image's variables",
     [](Text v, Parameters& p) {
       return SetText(v, &p.unset_variables.emplace_back());
     }},
    {"user", "u", "USER[:GROUP]",
     [](Text v, Parameters& p) { return SetText(v, &p.user); }},
    {"volume", "v", "/HOST_PATH:/CONTAINER_PATH[:ro|rw][,z]", AddVolume},
    {"workdir", "w", "an absolute path",
     [](Text v, Parameters& p) {
       return IsAbsolute(v) && SetText(v, &p.workdir);
     }},
};

// What to use in place of parameters that are not supported.
constexpr std::pair<const char*, const char*> kReplacements[] = {
    {"cpu-quota", "set the task's cpus limit instead"},
    {"cpu-shares", "set the task's cpus instead"},
    {"cpus", "set the task's cpus limit instead"},
    {"health-cmd", "give the task a health check instead"},
    {"link", "reach the other container by its DNS name or service port"},
    {"m", "set the task's mem instead"},
    {"memory", "set the task's mem instead"},
    {"p", "use a port mapping instead"},
    {"publish", "use a port mapping instead"},
    {"volume-driver", "use a host path or a persistent volume instead"},
    {"volumes-from", "share a host path, or a volume of a pod, instead"},
};

std::string RemedyFor(Text key) {
  for (const auto& [name, remedy] : kReplacements) {
    if (key == name) return absl::StrCat("remove it, and ", remedy);
  }
  return absl::StrCat(
      "remove it. Supported parameters: ",
      absl::StrJoin(kOptions, ", ", [](std::string* out, const Option& option) {
        out->append(option.name);
      }));
}

}  // namespace

absl::Status AddDockerParameter(const std::string& key,
                                const std::string& value,
                                DockerParameters* parameters) {
  for (const Option& option : kOptions) {
    if (key.empty() || (key != option.name && key != option.alias)) continue;
    if (!absl::StrContains(value, '\0') && option.apply(value, *parameters)) {
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(
        absl::StrCat("Docker parameter '", key, "' has the value '", value,
                     "'; expected ", option.syntax));
  }
  return absl::UnimplementedError(absl::StrCat(
      "Docker parameter '", key,
      "' is not supported, because containers run without a Docker daemon; ",
      RemedyFor(key)));
}

absl::StatusOr<DockerParameters> ParseDockerParameters(
    const mesos::v1::ContainerInfo& container) {
  DockerParameters result;
  if (!IsDockerType(container)) return result;
  result.privileged = container.docker().privileged();
  for (const auto& parameter : container.docker().parameters()) {
    RETURN_IF_ERROR(
        AddDockerParameter(parameter.key(), parameter.value(), &result));
  }
  RETURN_IF_ERROR(CheckLogOptions(result.log));
  return result;
}

std::string CapabilityName(int number) {
  if (!CapabilityInfo::Capability_IsValid(number + kCapabilityBase)) return "";
  return "CAP_" + CapabilityInfo::Capability_Name(number + kCapabilityBase);
}

std::string RlimitName(int resource) {
  for (const auto& [name, number] : kRlimits) {
    if (number == resource) return absl::StrCat("RLIMIT_", name);
  }
  return absl::StrCat("RLIMIT_", resource);
}

bool IsDockerType(const mesos::v1::ContainerInfo& container) {
  return container.has_type() &&
         container.type() == mesos::v1::ContainerInfo::DOCKER;
}

}  // namespace quorate::launch_spec
