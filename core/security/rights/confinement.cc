#include "core/security/rights/confinement.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::rights {
namespace {

// These lists name what is allowed, so a new parameter needs a grant until it
// is added here.
constexpr absl::string_view kConfinedKeys[] = {
    "add-host",    "cap-drop",   "dns",         "dns-option",   "dns-search",
    "entrypoint",  "env",        "group-add",   "hostname",     "init",
    "interactive", "mountpoint", "label",       "memory-swap",  "pids-limit",
    "read-only",   "shm-size",   "stop-signal", "stop-timeout", "unsetenv",
    "user",        "workdir"};
constexpr absl::string_view kConfinedBeginnings[] = {
    "ipc=private",
    "pid=private",
    "log-driver=json-file",
    "log-driver=local",
    "log-driver=none",
    "log-opt=max-file=",
    "log-opt=max-size=",
    "log-opt=tag=",
    "security-opt=no-new-privileges",
    "sysctl=kernel.domainname=",
    "sysctl=net.core.somaxconn=",
    "sysctl=net.ipv4.",
    "sysctl=net.ipv6.",
    "ulimit=core=",
    "ulimit=memlock=",
    "ulimit=nofile=",
    "ulimit=nproc=",
    "ulimit=stack="};
// A confined container has these, unless it drops them. It lacks Docker's
// MKNOD.
constexpr absl::string_view kUsualCapabilities[] = {
    "AUDIT_WRITE", "CHOWN",  "DAC_OVERRIDE",     "FOWNER",
    "FSETID",      "KILL",   "NET_BIND_SERVICE", "NET_RAW",
    "SETFCAP",     "SETGID", "SETPCAP",          "SETUID",
    "SYS_CHROOT"};
// The runtime would also apply options such as "bind" and "remount".
constexpr absl::string_view kTmpfsOptions[] = {
    "exec",   "gid",       "mode", "noatime", "nodev", "noexec",
    "nosuid", "nr_inodes", "ro",   "rw",      "size",  "uid"};
// With these, the task's user also acts outside the container.
constexpr Privilege kUnconfining[] = {
    Privilege::kPrivileged, Privilege::kCustomExecutors, Privilege::kLocalFiles,
    Privilege::kHostIpc};
constexpr char kNoNetwork[] = "network=none";

std::pair<absl::string_view, absl::string_view> CutAt(absl::string_view text,
                                                      char separator) {
  return absl::StrSplit(text, absl::MaxSplits(separator, 1));
}

bool IsPlainTmpfs(absl::string_view value) {
  const std::vector<absl::string_view> options =
      absl::StrSplit(CutAt(value, ':').second, ',', absl::SkipEmpty());
  return std::ranges::all_of(options, [](absl::string_view option) {
    return std::ranges::count(kTmpfsOptions, CutAt(option, '=').first) > 0;
  });
}

bool StaysInContainer(absl::string_view parameter) {
  const auto [key, value] = CutAt(parameter, '=');
  if (key == "tmpfs") return IsPlainTmpfs(value);
  if (key == "cap-add") {
    const std::string name = absl::AsciiStrToUpper(value);
    return std::ranges::count(kUsualCapabilities,
                              absl::StripPrefix(name, "CAP_")) > 0;
  }
  return parameter == kNoNetwork ||
         std::ranges::count(kConfinedKeys, key) > 0 ||
         std::ranges::any_of(kConfinedBeginnings, [&](absl::string_view each) {
           return absl::StartsWith(parameter, each);
         });
}

// The parameter replaces the host's network, but only for the type DOCKER. A
// download would still run on the host's.
bool HasNoNetwork(const Demands& demands) {
  std::vector<std::string> given;
  for (const auto& [resource, value] : demands.all()) {
    if (resource == Resource::kDockerParameter &&
        (value.starts_with("network=") || value.starts_with("net=")))
      given.push_back(value);
  }
  return given.size() == 1 && given.front() == kNoNetwork &&
         demands.Has(Privilege::kDocker) && !demands.DownloadsOnHost();
}

}  // namespace

Demands BeyondConfinement(const Demands& demands) {
  const bool no_network = HasNoNetwork(demands);
  const bool on_host = demands.all().contains({Resource::kNetwork, "host"});
  if (!demands.in_image() || (on_host && !no_network) ||
      std::ranges::any_of(kUnconfining,
                          [&](Privilege each) { return demands.Has(each); }))
    return demands;
  Demands rest;
  for (const auto& [resource, value] : demands.all()) {
    const bool is_covered =
        resource == Resource::kUser ||
        (resource == Resource::kPrivilege && value == "docker") ||
        (resource == Resource::kDockerParameter && StaysInContainer(value)) ||
        (resource == Resource::kNetwork && no_network &&
         (value == "host" || value == "none"));
    if (!is_covered) rest.Add(resource, value);
  }
  return rest;
}

}  // namespace quorate::rights
