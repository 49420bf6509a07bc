#include "prod/containers/sockets.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

// The kernel prints an address as one or four 32-bit words of its memory.
bool IsLoopbackInProc(absl::string_view hex) {
  constexpr size_t kWordDigits = 8;
  in6_addr address = {};
  const size_t words = hex.size() == 4 * kWordDigits ? 4 : 1;
  for (size_t i = 0; i < words; ++i) {
    if (!absl::SimpleHexAtoi(hex.substr(i * kWordDigits, kWordDigits),
                             &address.s6_addr32[i]))
      return false;
  }
  if (words == 4 && !IN6_IS_ADDR_V4MAPPED(&address))
    return IN6_IS_ADDR_LOOPBACK(&address);
  return address.s6_addr[4 * (words - 1)] == IN_LOOPBACKNET;
}

// Returns the targets of their descriptors, such as "socket:[INODE]". A process
// may end at any moment, and then has none.
std::set<std::string> OpenFilesOf(const std::vector<pid_t>& processes) {
  std::set<std::string> files;
  for (const pid_t pid : processes) {
    std::error_code ended;
    for (std::filesystem::directory_iterator
             each(absl::StrCat("/proc/", pid, "/fd"), ended),
         end;
         each != end; each.increment(ended)) {
      files.insert(std::filesystem::read_symlink(*each, ended).string());
    }
  }
  return files;
}

// No table has this option, so it is read from a copy of the descriptor. Where
// that cannot be had, as before Linux 5.6, the result is false.
bool IsForIpv6Only(const std::vector<pid_t>& processes,
                   const std::string& file) {
  for (const pid_t pid : processes) {
    std::error_code ended;
    for (std::filesystem::directory_iterator
             each(absl::StrCat("/proc/", pid, "/fd"), ended),
         end;
         each != end; each.increment(ended)) {
      int number = 0;
      if (std::filesystem::read_symlink(*each, ended) != file ||
          !absl::SimpleAtoi(each->path().filename().string(), &number))
        continue;
      const UniqueFd process(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
      const UniqueFd copy(
          static_cast<int>(syscall(SYS_pidfd_getfd, process.get(), number, 0)));
      int only = 0;
      socklen_t size = sizeof only;
      return getsockopt(copy.get(), IPPROTO_IPV6, IPV6_V6ONLY, &only, &size) ==
                 0 &&
             only != 0;
    }
  }
  return false;
}

// The kernel lists a table by searching the sockets of all namespaces, which
// takes milliseconds even if it is empty. `version` is "" or "6".
bool HasNoSockets(const std::string& process, const char* version) {
  std::ifstream counters(absl::StrCat(process, "/net/sockstat", version));
  const std::string none = absl::StrCat("TCP", version, ": inuse 0 ");
  for (std::string line; std::getline(counters, line);) {
    if ((line + " ").starts_with(none)) return true;
  }
  return false;
}

// A line begins with "NUMBER: ADDRESS:PORT ADDRESS:PORT STATE". A kernel
// without IPv6 lacks the second table. Unless `owned` is null, it has the
// listeners that count.
io::ContainerSockets ReadSocketTables(const std::string& process,
                                      const std::vector<pid_t>& processes,
                                      const std::set<std::string>* owned) {
  constexpr size_t kInodeWord = 13;
  std::set<uint32_t> listening;
  std::map<uint32_t, size_t> connections;  // By local port.
  for (const char* version : {"", "6"}) {
    if (HasNoSockets(process, version)) continue;
    std::ifstream table(absl::StrCat(process, "/net/tcp", version));
    for (std::string line; std::getline(table, line);) {
      const std::vector<absl::string_view> words =
          absl::StrSplit(line, absl::ByAnyChar(" :"), absl::SkipEmpty());
      uint32_t port = 0;
      int state = 0;
      if (words.size() <= kInodeWord || !absl::SimpleHexAtoi(words[2], &port) ||
          !absl::SimpleHexAtoi(words[5], &state) || IsLoopbackInProc(words[1]))
        continue;
      if (state == TCP_LISTEN && !listening.contains(port)) {
        const std::string file =
            absl::StrCat("socket:[", words[kInodeWord], "]");
        // Load balancers and other containers call over IPv4.
        if ((owned == nullptr || owned->contains(file)) &&
            (*version == '\0' || !IsForIpv6Only(processes, file)))
          listening.insert(port);
      }
      // In the last three, one side has finished, but the answer is on its way.
      if (state == TCP_ESTABLISHED || state == TCP_CLOSE_WAIT ||
          state == TCP_FIN_WAIT1 || state == TCP_LAST_ACK)
        ++connections[port];
    }
  }
  io::ContainerSockets sockets;
  for (const uint32_t port : listening) {
    sockets.listening.push_back(static_cast<uint16_t>(port));
    sockets.connections += connections[port];
  }
  return sockets;
}

}  // namespace

io::ContainerSockets ReadSockets(const std::vector<pid_t>& processes) {
  for (const pid_t pid : processes) {
    const std::string process = absl::StrCat("/proc/", pid);
    std::error_code ended;
    const auto own = std::filesystem::read_symlink("/proc/self/ns/net", ended);
    if (std::filesystem::read_symlink(process + "/ns/net", ended) != own &&
        !ended)
      return ReadSocketTables(process, processes, /*owned=*/nullptr);
  }
  const std::set<std::string> owned = OpenFilesOf(processes);
  return ReadSocketTables("/proc/self", processes, &owned);
}

}  // namespace quorate::prod
