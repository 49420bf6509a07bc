#include "prod/cmd/mesos/hosts/host_checks.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <bit>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "core/cli/setup/settings.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/hosts/host_files.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/platform/network/network.h"

namespace quorate::prod {
namespace {

constexpr uint16_t kFirstTaskPort = 31000;
constexpr uint16_t kVxlanPort = 4799;
constexpr int kBacklog = 16;

sockaddr_in SocketAddressOf(const io::Endpoint& endpoint) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(endpoint.port)};
  inet_pton(AF_INET, endpoint.ip.c_str(), &address.sin_addr);
  return address;
}

std::string IpText(const sockaddr_in& address) {
  char text[INET_ADDRSTRLEN] = "";
  return inet_ntop(AF_INET, &address.sin_addr, text, sizeof(text));
}

std::optional<std::string> ContentOf(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path);
  return text.ok() ? std::optional(*text) : std::nullopt;
}

// A host that only runs commands needs none of these, so it is not refused.
void NoteMissingContainerTools(Session& session) {
  std::vector<std::string> packages;
  if (!FindTool("runc").ok() && !FindTool("crun").ok() &&
      !PathExists("/etc/mesos-agent/oci_runtime"))
    packages.emplace_back("runc");
  if (!FindTool("skopeo").ok()) packages.emplace_back("skopeo");
  if (!PathExists("/usr/lib/cni/ptp") && !PathExists("/opt/cni/bin/ptp") &&
      !PathExists("/usr/libexec/cni/ptp") &&
      !PathExists("/etc/mesos-agent/network_cni_plugins_dir"))
    packages.emplace_back("containernetworking-plugins");
  if (packages.empty()) return;
  session.Note(absl::StrCat(
      "Compose services cannot run on this host until you run 'apt install ",
      absl::StrJoin(packages, " "),
      "', or your system's equivalent, and restart mesos-agent"));
}

bool FileMentions(const std::string& path, absl::string_view word) {
  return absl::StrContains(ContentOf(path).value_or(""), word);
}

}  // namespace

absl::StatusOr<std::vector<cli::InterfaceAddress>> LocalAddresses() {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return ErrnoStatus(errno, "getifaddrs");
  std::vector<cli::InterfaceAddress> addresses;
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET &&
        (one->ifa_flags & IFF_UP) != 0) {
      addresses.push_back(
          {one->ifa_name,
           IpText(*reinterpret_cast<sockaddr_in*>(one->ifa_addr))});
    }
  }
  freeifaddrs(first);
  return addresses;
}

absl::StatusOr<std::vector<cli::HostRoute>> LocalRoutes() {
  const auto table = ReadSmallFile("/proc/net/route");
  RETURN_IF_ERROR(table.status());
  std::vector<cli::HostRoute> routes;
  for (const absl::string_view line : absl::StrSplit(*table, '\n')) {
    const std::vector<std::string> columns = absl::StrSplit(line, '\t');
    uint32_t destination = 0;
    uint32_t mask = 0;
    if (columns.size() > 7 && absl::SimpleHexAtoi(columns[1], &destination) &&
        absl::SimpleHexAtoi(columns[7], &mask)) {
      routes.push_back({columns[0], ntohl(destination), std::popcount(mask)});
    }
  }
  return routes;
}

// Connecting a UDP socket consults the routes and sends nothing.
absl::StatusOr<std::string> SourceAddress(const io::Endpoint& server) {
  const UniqueFd probe(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = SocketAddressOf(server);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  if (connect(probe.get(), generic, size) != 0 ||
      getsockname(probe.get(), generic, &size) != 0) {
    return absl::UnavailableError(
        absl::StrCat("this host has no route to the master ", server.ip, " (",
                     std::strerror(errno), "); connect it to that network"));
  }
  return IpText(address);
}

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
      if (PathExists(service.state + name))
        found.push_back(service.state + name);
    }
    for (const auto& [path, content] : settings) {
      if (path.starts_with(service.settings) && PathExists(path)) {
        found.push_back(path);
      }
    }
  }
  if (!has_agent && PathExists(hosts::kDefaultDirectory)) {
    found.emplace_back(hosts::kDefaultDirectory);
  }
  if (!has_agent && found.empty() && !cli::HostVariables(ContentOf).empty()) {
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
  if (FindTool(tool).ok()) return true;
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
  struct stat program = {};
  if (stat("/proc/self/exe", &program) != 0) return;
  const absl::Time now = absl::FromTimeT(static_cast<time_t>(
      io::ToUnixSeconds(session_.environment().clock().WallNow())));
  if (now + absl::Hours(24) > absl::FromTimeT(program.st_mtime)) return;
  Add(absl::StrCat("this host's clock says ",
                   absl::FormatTime(now, absl::UTCTimeZone()),
                   ", which is before this program was made; set it, as with "
                   "'timedatectl set-ntp true'"));
}

void HostChecks::CheckKernel() {
  constexpr char kWaiver[] = ", or go without it with --no-check-kernel";
  if (!PathExists("/sys/fs/cgroup/memory/memory.limit_in_bytes") &&
      !FileMentions("/sys/fs/cgroup/cgroup.controllers", "memory")) {
    Add(
        absl::StrCat("the kernel has no memory cgroup, which limits tasks; "
                     "boot with cgroup_enable=memory",
                     kWaiver));
  }
  if (!FileMentions("/proc/filesystems", "overlay") &&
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
    words.front() = session_.Check(FindTool(words.front()));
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
  Hold({"0.0.0.0", kVxlanPort}, SOCK_DGRAM, "the cluster's network");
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

bool HostChecks::Hold(const io::Endpoint& address, int type,
                      absl::string_view user, absl::string_view alternative) {
  UniqueFd listener(socket(AF_INET, type | SOCK_CLOEXEC, 0));
  const int is_tcp = type == SOCK_STREAM;
  const sockaddr_in local = SocketAddressOf(address);
  if (setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &is_tcp,
                 sizeof(is_tcp)) == 0 &&
      bind(listener.get(), reinterpret_cast<const sockaddr*>(&local),
           sizeof(local)) == 0 &&
      (!is_tcp || listen(listener.get(), kBacklog) == 0)) {
    listeners_.push_back(std::move(listener));
    return true;
  }
  Add(absl::StrCat(user, " needs ", is_tcp ? "TCP" : "UDP", " port ",
                   address.port, ": ", std::strerror(errno),
                   "; stop the program that 'ss -lntup sport = ", address.port,
                   "' shows", alternative));
  return false;
}

std::vector<uint16_t> HostChecks::HoldPorts(const std::string& ip) {
  std::vector<uint16_t> ports;
  for (const UnitState& unit : units_) {
    const HostService& service = unit.service;
    // A unit that an interrupted command has set up may be just starting.
    if (unit.running || PathExists(KeyPath(service.keys))) continue;
    const auto movable = [&](const char* flag, const io::Endpoint& at,
                             int type) {
      const std::string file = absl::StrCat(service.settings, "/", flag);
      if (PathExists(file)) return;
      Hold(at, type, service.unit, ", or write another port to " + file);
    };
    if (service.port != 0 &&
        Hold({ip, service.port}, SOCK_STREAM, service.unit)) {
      ports.push_back(service.port);
    }
    if (service.unit == "marathon-haproxy") {
      movable("http_port", {"0.0.0.0", 80}, SOCK_STREAM);
      movable("stats_port", {"127.0.0.1", 9090}, SOCK_STREAM);
    } else if (service.unit == "marathon-dns") {
      movable("port", {ip, 53}, SOCK_DGRAM);
      movable("port", {ip, 53}, SOCK_STREAM);
    } else if (service.unit == "mesos-agent" &&
               !PathExists(service.settings + "/resources") &&
               Hold({ip, kFirstTaskPort}, SOCK_STREAM, "a task")) {
      ports.push_back(kFirstTaskPort);
    }
  }
  return ports;
}

void HostChecks::CheckReaches(const std::string& ip) {
  TcpNetwork network(&session_.loop());
  for (const UnitState& unit : units_) {
    const uint16_t port = unit.service.port;
    if (unit.service.log.empty()) continue;
    std::unique_ptr<io::Connector> connector;
    const auto status = session_.Await<absl::Status>([&](auto done) {
      connector = network.Connect(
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

}  // namespace quorate::prod
