#include "prod/cmd/mesos/local_host/linux_host.h"

#include <arpa/inet.h>
#include <grp.h>
#include <ifaddrs.h>
#include <mntent.h>
#include <net/if.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/secret_files.h"
#include "prod/program.h"

namespace quorate::prod {
namespace {

sockaddr_in SocketAddressOf(const io::Endpoint& endpoint) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(endpoint.port)};
  inet_pton(AF_INET, endpoint.ip.c_str(), &address.sin_addr);
  return address;
}

std::string IpText(const sockaddr_in& address) {
  char text[INET_ADDRSTRLEN] = "";
  return inet_ntop(AF_INET, &address.sin_addr, text, sizeof(text));
}

}  // namespace

std::map<std::string, std::string> LinuxHost::Variables() {
  return EnvironmentVariables();
}

void LinuxHost::SetVariable(const std::string& name,
                            const std::optional<std::string>& value) {
  value ? setenv(name.c_str(), value->c_str(), 1) : unsetenv(name.c_str());
}

absl::StatusOr<std::string> LinuxHost::WorkingDirectory() {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::current_path(error);
  if (error) return ErrnoStatus(error.value(), "the working directory");
  return path.string();
}

bool LinuxHost::IsRoot() { return geteuid() == 0; }

int64_t LinuxHost::ProcessId() { return getpid(); }

// Computing for 50 ms covers quotas, other processes and a hypervisor.
bool LinuxHost::IsShortOfCpu() {
  const io::Instant deadline = loop_.Now() + std::chrono::milliseconds(500);
  const std::clock_t enough = std::clock() + CLOCKS_PER_SEC / 20;
  while (loop_.Now() < deadline) {
    if (std::clock() >= enough) return false;
  }
  return true;
}

bool LinuxHost::Exists(const std::string& path) {
  return access(path.c_str(), F_OK) == 0;
}

absl::StatusOr<std::string> LinuxHost::ReadFile(const std::string& path) {
  return ReadSmallFile(path);
}

absl::Status LinuxHost::WriteFile(const std::string& path,
                                  absl::string_view content, uint32_t mode) {
  return WriteFileWithMode(path, content, mode);
}

absl::Status LinuxHost::CreateFile(const std::string& path,
                                   absl::string_view content, uint32_t mode) {
  return prod::CreateFile(path, content, mode);
}

absl::Status LinuxHost::ReplaceFile(const std::string& path,
                                    absl::string_view content, uint32_t mode) {
  return ReplaceFileOrCreate(path, content, mode);
}

absl::Status LinuxHost::SetMode(const std::string& path, uint32_t mode) {
  if (chmod(path.c_str(), mode) == 0) return absl::OkStatus();
  return ErrnoStatus(errno, "cannot protect " + path);
}

absl::Status LinuxHost::SetGroup(const std::string& path,
                                 const std::string& group) {
  const struct group* const entry = getgrnam(group.c_str());
  if (entry == nullptr)
    return absl::NotFoundError("the group " + group + " does not exist");
  if (chown(path.c_str(), -1, entry->gr_gid) == 0) return absl::OkStatus();
  return ErrnoStatus(errno, "cannot protect " + path);
}

// chown is safe against a user who swaps a directory for a link meanwhile.
absl::Status LinuxHost::SetOwnerOfTree(const std::string& path,
                                       const std::string& user,
                                       const std::string& group) {
  return Run({{"chown", "-R", absl::StrCat(user, ":", group), path}}).status;
}

uint32_t LinuxHost::SetFileMask(uint32_t mask) { return umask(mask); }

absl::Status LinuxHost::DetachMounts(const std::string& tree) {
  FILE* const table = setmntent("/proc/self/mounts", "re");
  if (table == nullptr) return ErrnoStatus(errno, "cannot list the mounts");
  std::vector<std::string> mounts;
  while (const mntent* entry = getmntent(table)) {
    if (absl::StartsWith(absl::StrCat(entry->mnt_dir, "/"), tree + "/"))
      mounts.insert(mounts.begin(), entry->mnt_dir);
  }
  endmntent(table);
  for (const std::string& path : mounts) {
    if (umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0)
      return ErrnoStatus(errno, "cannot unmount " + path);
  }
  return absl::OkStatus();
}

bool LinuxHost::AreOnOneDisk(const std::string& a, const std::string& b) {
  struct stat first = {}, second = {};
  return stat(a.c_str(), &first) == 0 && stat(b.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

std::string LinuxHost::Name() {
  char name[256] = {};
  gethostname(name, sizeof(name) - 1);
  return name;
}

absl::StatusOr<std::vector<io::InterfaceAddress>> LinuxHost::Addresses() {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return ErrnoStatus(errno, "getifaddrs");
  std::vector<io::InterfaceAddress> addresses;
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

absl::StatusOr<std::vector<io::HostRoute>> LinuxHost::Routes() {
  ASSIGN_OR_RETURN(const std::string table, ReadSmallFile("/proc/net/route"));
  std::vector<io::HostRoute> routes;
  for (const absl::string_view line : absl::StrSplit(table, '\n')) {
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

// Connecting a UDP socket only consults the routes.
absl::StatusOr<std::string> LinuxHost::SourceAddress(
    const io::Endpoint& server) {
  const UniqueFd probe(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = SocketAddressOf(server);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  if (connect(probe.get(), generic, size) != 0 ||
      getsockname(probe.get(), generic, &size) != 0)
    return absl::UnavailableError(std::strerror(errno));
  return IpText(address);
}

absl::StatusOr<std::shared_ptr<void>> LinuxHost::HoldPort(
    const io::Endpoint& at, bool is_tcp) {
  constexpr int kBacklog = 16;
  auto held = std::make_shared<UniqueFd>(
      socket(AF_INET, (is_tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0));
  const int reuses = is_tcp;
  const sockaddr_in local = SocketAddressOf(at);
  if (setsockopt(held->get(), SOL_SOCKET, SO_REUSEADDR, &reuses,
                 sizeof(reuses)) != 0 ||
      bind(held->get(), reinterpret_cast<const sockaddr*>(&local),
           sizeof(local)) != 0 ||
      (is_tcp && listen(held->get(), kBacklog) != 0))
    return absl::FailedPreconditionError(std::strerror(errno));
  return held;
}

absl::StatusOr<std::string> LinuxHost::Find(const std::string& name) {
  return FindTool(name);
}

io::Programs::Result LinuxHost::Run(const Call& call) {
  const absl::StatusOr<std::string> path = Find(call.arguments.front());
  if (!path.ok()) return {path.status()};
  ToolCall tool = {.arguments = call.arguments,
                   .environment = call.environment,
                   .directory = call.directory,
                   .check_errors = call.check_errors};
  tool.arguments.front() = *path;
  ToolRunner runner(&loop_);
  std::optional<Result> result;
  const auto job = runner.Run(tool, [&result](const ToolResult& ended) {
    result = {ended.status, ended.output, ended.errors};
  });
  while (!result) loop_.RunOnce();
  return *std::move(result);
}

}  // namespace quorate::prod
