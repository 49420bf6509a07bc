#include "core/cli/commands/hosts/host_checks.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/setup/settings.h"

namespace quorate::cli::commands {
namespace {

constexpr uint16_t kFirstTaskPort = 31000;
constexpr uint16_t kVxlanPort = 4799;
constexpr bool kTcp = true;
constexpr bool kUdp = false;

// A host that only runs commands needs none of these, so it is not refused.
void NoteMissingContainerTools(Session& session) {
  io::LocalHost& host = session.host();
  std::vector<std::string> packages;
  if (!host.programs().Find("runc").ok() &&
      !host.programs().Find("crun").ok() &&
      !host.Exists("/etc/mesos-agent/oci_runtime"))
    packages.emplace_back("runc");
  if (!host.programs().Find("skopeo").ok()) packages.emplace_back("skopeo");
  if (!host.Exists("/usr/lib/cni/ptp") && !host.Exists("/opt/cni/bin/ptp") &&
      !host.Exists("/usr/libexec/cni/ptp") &&
      !host.Exists("/etc/mesos-agent/network_cni_plugins_dir"))
    packages.emplace_back("containernetworking-plugins");
  if (packages.empty()) return;
  session.Note(absl::StrCat(
      "Compose services cannot run on this host until you run 'apt install ",
      absl::StrJoin(packages, " "),
      "', or your system's equivalent, and restart mesos-agent"));
}

bool FileMentions(io::LocalHost& host, const std::string& path,
                  absl::string_view word) {
  return absl::StrContains(host.ReadFile(path).value_or(""), word);
}

}  // namespace

HostChecks::HostChecks(Session& session, hosts::Role role)
    : session_(session),
      role_(role),
      units_(session.Check(ReadUnits(session, role))) {}

void HostChecks::CheckUnused(const HostPlan& plan, bool has_agent) {
  std::vector<std::string> found;
  const hosts::Files settings = AllSettings(plan);
  for (const auto& [service, installed, running] : units_) {
    if (has_agent && service.group == "root") continue;
    if (running) found.push_back("the running unit " + service.unit);
    if (service.state.empty()) continue;
    for (const char* name : {"/replicated_log", "/meta"}) {
      if (session_.host().Exists(service.state + name))
        found.push_back(service.state + name);
    }
    for (const auto& [path, content] : settings) {
      if (path.starts_with(service.settings) && session_.host().Exists(path)) {
        found.push_back(path);
      }
    }
  }
  if (!has_agent && session_.host().Exists(hosts::kDefaultDirectory)) {
    found.emplace_back(hosts::kDefaultDirectory);
  }
  const auto content = [this](const std::string& path) {
    const absl::StatusOr<std::string> text = session_.host().ReadFile(path);
    return text.ok() ? std::optional(*text) : std::nullopt;
  };
  if (!has_agent && found.empty() && !HostVariables(content).empty()) {
    found.emplace_back(
        "the address of a master in /etc/default, /etc/mesos or "
        "/etc/mesos-slave");
  }
  if (found.empty()) return;
  Add(absl::StrCat("this host has the settings or data of a cluster: ",
                   absl::StrJoin(found, ", "),
                   "; if that cluster is no longer needed, stop its units and "
                   "move these away"));
}

bool HostChecks::RequireTool(const std::string& tool,
                             absl::string_view package) {
  if (session_.host().programs().Find(tool).ok()) return true;
  Add(absl::StrCat("the program ", tool, " is missing; install the package ",
                   package));
  return false;
}

void HostChecks::CheckInstalled() {
  NoteMissingContainerTools(session_);
  const bool is_master = role_ == hosts::Role::kMaster;
  for (const UnitState& unit : units_) {
    if (unit.installed) continue;
    Add(absl::StrCat("the unit ", unit.service.unit,
                     " is missing or masked; install the package ",
                     is_master ? "quorate-all" : "quorate", ", or unmask it"));
  }
  if (!is_master) return;
  RequireTool("haproxy", "haproxy");
  RequireTool("unbound", "unbound");
}

void HostChecks::CheckClock() {
  io::Disk& disk = session_.host().disk();
  const auto program =
      disk.Stat(disk.RealPath("/proc/self/exe").value_or("/proc/self/exe"));
  const io::WallTime wall = session_.clock().WallNow();
  if (!program.ok() || wall + std::chrono::days(1) > program->modified) return;
  const absl::Time now =
      absl::FromUnixSeconds(wall.time_since_epoch() / std::chrono::seconds(1));
  Add(absl::StrCat("this host's clock says ",
                   absl::FormatTime(now, absl::UTCTimeZone()),
                   ", which is before this program was made; set it, as with "
                   "'timedatectl set-ntp true'"));
}

void HostChecks::CheckKernel() {
  constexpr char kWaiver[] = ", or go without it with --no-check-kernel";
  if (!session_.host().Exists("/sys/fs/cgroup/memory/memory.limit_in_bytes") &&
      !FileMentions(session_.host(), "/sys/fs/cgroup/cgroup.controllers",
                    "memory")) {
    Add(
        absl::StrCat("the kernel has no memory cgroup, which limits tasks; "
                     "boot with cgroup_enable=memory",
                     kWaiver));
  }
  if (!FileMentions(session_.host(), "/proc/filesystems", "overlay") &&
      !RunHostTool(session_, {"modprobe", "--dry-run", "overlay"}).ok()) {
    Add(
        absl::StrCat("the kernel has no overlay file system, which images "
                     "need; install its module 'overlay'",
                     kWaiver));
  }
}

void HostChecks::CheckNetworkSupport() {
  // Each trial has a network namespace of its own, and leaves nothing behind.
  const auto require = [this](const char* module, const char* package,
                              const char* trial) {
    std::vector<std::string> words = absl::StrSplit(trial, ' ');
    if (!RequireTool(words.front(), package)) return;
    words.front() =
        session_.Check(session_.host().programs().Find(words.front()));
    words.insert(words.begin(), {"unshare", "--net"});
    const absl::Status tried = RunHostTool(session_, words).status();
    if (tried.ok()) return;
    Add(absl::StrCat("the cluster's network needs the kernel's module '",
                     module, "' (", tried.message(),
                     "); install it, or found the cluster with "
                     "--cluster_network=none"));
  };
  require("vxlan", "iproute2", "ip link add trial type vxlan id 1 dstport 1");
  require("nf_tables", "nftables", "nft add table ip trial");
  RequireTool("conntrack", "conntrack");
  Hold({"0.0.0.0", kVxlanPort}, kUdp, "the cluster's network");
}

void HostChecks::CheckFor(const settings::Values& values) {
  for (UnitState& unit : units_) {
    if (unit.service.unit == "marathon")
      unit.service.port = settings::MarathonPort(values);
  }
  if (bool on = false;
      values.contains(settings::kEncryptionName) &&
      flags::ParseValue(values.at(settings::kEncryptionName), &on).ok() && on)
    RequireTool("wg", "wireguard-tools");
}

bool HostChecks::Hold(const io::Endpoint& address, bool is_tcp,
                      absl::string_view user, absl::string_view alternative) {
  auto held = session_.host().HoldPort(address, is_tcp);
  if (held.ok()) {
    listeners_.push_back(*std::move(held));
    return true;
  }
  Add(absl::StrCat(user, " needs ", is_tcp ? "TCP" : "UDP", " port ",
                   address.port, ": ", held.status().message(),
                   "; stop the program that 'ss -lntup sport = ", address.port,
                   "' shows", alternative));
  return false;
}

std::vector<uint16_t> HostChecks::HoldPorts(const std::string& ip) {
  std::vector<uint16_t> ports;
  for (const UnitState& unit : units_) {
    const HostService& service = unit.service;
    // A unit that an interrupted command has set up may be just starting.
    if (unit.running || HasKeyFile(session_, service.keys)) continue;
    const auto movable = [&](const char* flag, const io::Endpoint& at,
                             bool is_tcp) {
      const std::string file = absl::StrCat(service.settings, "/", flag);
      if (session_.host().Exists(file)) return;
      Hold(at, is_tcp, service.unit, ", or write another port to " + file);
    };
    if (service.port != 0 && Hold({ip, service.port}, kTcp, service.unit)) {
      ports.push_back(service.port);
    }
    if (service.unit == "marathon-haproxy") {
      movable("http_port", {"0.0.0.0", 80}, kTcp);
      movable("stats_port", {"127.0.0.1", 9090}, kTcp);
    } else if (service.unit == "marathon-dns") {
      movable("port", {ip, 53}, kUdp);
      movable("port", {ip, 53}, kTcp);
    } else if (service.unit == "mesos-agent" &&
               !session_.host().Exists(service.settings + "/resources") &&
               Hold({ip, kFirstTaskPort}, kTcp, "a task")) {
      ports.push_back(kFirstTaskPort);
    }
  }
  return ports;
}

void HostChecks::CheckReaches(const std::string& ip) {
  const auto plain = session_.shell().NewTlsEnvironment(std::nullopt);
  for (const UnitState& unit : units_) {
    const uint16_t port = unit.service.port;
    if (unit.service.log.empty()) continue;
    std::unique_ptr<io::Connector> connector;
    const auto status = session_.Await<absl::Status>([&](auto done) {
      connector = plain->network().Connect(
          {ip, port}, session_.timeout(),
          [done](const auto& connection) { done(connection.status()); });
    });
    if (status.ok()) continue;
    Add(absl::StrCat("this host cannot connect to TCP port ", port, " of ", ip,
                     " (", status.message(),
                     "); open it in the firewalls, or start ",
                     unit.service.unit, " there"));
  }
}

void HostChecks::FailOnProblems() {
  if (problems_.empty()) return;
  session_.Fail("nothing was changed, because\n  * " +
                absl::StrJoin(problems_, "\n  * "));
}

}  // namespace quorate::cli::commands
