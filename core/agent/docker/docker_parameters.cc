#include "core/agent/docker/docker_parameters.h"

#include <arpa/inet.h>
#include <sys/resource.h>

#include <algorithm>
#include <functional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/agent/launch_steps/launches.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::CapabilityInfo;
using Parameters = DockerParameters;
using Text = const std::string&;
using Words = std::vector<std::string>;

// CapabilityInfo numbers a capability by its Linux number plus this.
constexpr int kCapabilityBase = 1000;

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

// These values end up in resolv.conf and hosts, one word each.
bool IsWord(Text value) {
  return !value.empty() && std::ranges::all_of(value, absl::ascii_isgraph);
}

bool IsIpAddress(Text value) {
  in6_addr address;
  return IsWord(value) && (inet_pton(AF_INET, value.c_str(), &address) == 1 ||
                           inet_pton(AF_INET6, value.c_str(), &address) == 1);
}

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
  const std::string lower = absl::AsciiStrToLower(value);
  absl::string_view number = absl::StripSuffix(lower, "b");
  const size_t unit = number.empty()
                          ? number.npos
                          : absl::string_view("kmg").find(number.back());
  if (unit != number.npos) number.remove_suffix(1);
  double count = 0;
  if (!absl::SimpleAtod(number, &count)) return false;
  if (unit != number.npos) count *= uint64_t{1} << (10 * (unit + 1));
  if (!(count >= 1 && count < 1e18)) return false;
  out.shm_bytes = static_cast<uint64_t>(count);
  return true;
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
  const std::string mode = parts.size() == 3 ? parts[2] : "rw";
  mesos::v1::Volume& volume = out.volumes.emplace_back();
  volume.set_host_path(parts[0]);
  volume.set_container_path(parts[1]);
  volume.set_mode(mode == "ro" ? volume.RO : volume.RW);
  return IsAbsolute(parts[0]) && IsAbsolute(parts[1]) &&
         (mode == "ro" || mode == "rw");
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
  return IsWord(host.first) && IsIpAddress(host.second);
}

bool SetSecurityOption(Text value, Parameters& out) {
  const std::pair<std::string, std::string> option =
      absl::StrSplit(value, absl::MaxSplits(absl::ByAnyChar(":="), 1));
  if (option.first == "no-new-privileges") {
    return SetBool(option.second, &out.no_new_privileges);
  }
  if (option.second != "unconfined") return false;
  if (option.first == "seccomp") out.seccomp_unconfined = true;
  // No AppArmor profile is applied in the first place.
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
    {"group-add", "", "a group",
     [](Text v, Parameters& p) { return AddWord(v, &p.groups); }},
    {"hostname", "h", "a host name",
     [](Text v, Parameters& p) { return SetText(v, &p.hostname); }},
    {"init", "", "true or false",
     [](Text v, Parameters& p) { return SetBool(v, &p.init.emplace()); }},
    {"ipc", "", "host or private",
     [](Text v, Parameters& p) { return SetHostNamespace(v, &p.host_ipc); }},
    {"label", "l", "NAME[=VALUE]",
     [](Text v, Parameters& p) { return AddPair(v, &p.labels); }},
    {"network", "net", "the name of a network",
     [](Text v, Parameters& p) { return SetText(v, &p.network); }},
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
    {"rm", "", "true, because containers are always removed",
     [](Text v, Parameters&) { return v.empty() || v == "true"; }},
    {"security-opt", "",
     "no-new-privileges, seccomp=unconfined or apparmor=unconfined",
     SetSecurityOption},
    {"shm-size", "", "a size such as 256m", SetShmSize},
    {"sysctl", "", "NAME=VALUE",
     [](Text v, Parameters& p) { return AddAssignment(v, &p.sysctls); }},
    {"tmpfs", "", "/PATH[:OPTIONS]", AddTmpfs},
    {"ulimit", "", "NAME=SOFT[:HARD]", AddUlimit},
    {"user", "u", "USER[:GROUP]",
     [](Text v, Parameters& p) { return SetText(v, &p.user); }},
    {"volume", "v", "/HOST_PATH:/CONTAINER_PATH[:ro|rw]", AddVolume},
    {"workdir", "w", "an absolute path",
     [](Text v, Parameters& p) {
       return IsAbsolute(v) && SetText(v, &p.workdir);
     }},
};

absl::Status Apply(const mesos::v1::Parameter& parameter, Parameters& out) {
  const std::string& key = parameter.key();
  for (const Option& option : kOptions) {
    if (key.empty() || (key != option.name && key != option.alias)) continue;
    if (!absl::StrContains(parameter.value(), '\0') &&
        option.apply(parameter.value(), out)) {
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(
        absl::StrCat("Docker parameter '", key, "' has the value '",
                     parameter.value(), "'; expected ", option.syntax));
  }
  return absl::UnimplementedError(absl::StrCat(
      "Docker parameter '", key,
      "' is not supported, because containers run without a Docker daemon; "
      "remove it. Supported parameters: ",
      absl::StrJoin(kOptions, ", ", [](std::string* out, const Option& option) {
        out->append(option.name);
      })));
}

}  // namespace

absl::StatusOr<DockerParameters> ParseDockerParameters(
    const mesos::v1::ContainerInfo& container) {
  DockerParameters result;
  if (!IsDockerType(container)) return result;
  result.privileged = container.docker().privileged();
  for (const auto& parameter : container.docker().parameters()) {
    RETURN_IF_ERROR(Apply(parameter, result));
  }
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

}  // namespace quorate::agent
