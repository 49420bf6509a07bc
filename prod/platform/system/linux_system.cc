#include "prod/platform/system/linux_system.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <cerrno>
#include <cmath>
#include <fstream>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::prod {
namespace {

// The kernel reports fixed-point numbers; two decimals are what uptime prints.
double Load(uint64_t fixed_point) {
  return std::round(std::ldexp(fixed_point, -SI_LOAD_SHIFT) * 100) / 100;
}

using ProcRow = std::vector<std::string>;

// The words of each line. There are none if the file cannot be read.
std::vector<ProcRow> ReadProcRows(const std::string& path) {
  std::vector<ProcRow> rows;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    ProcRow row =
        absl::StrSplit(line, absl::ByAnyChar(" \t:"), absl::SkipEmpty());
    if (!row.empty()) rows.push_back(std::move(row));
  }
  return rows;
}

uint64_t NumberIn(const ProcRow& row, size_t column) {
  uint64_t number = 0;
  return column < row.size() && absl::SimpleAtoi(row[column], &number) ? number
                                                                       : 0;
}

// `process` is a directory of /proc.
std::optional<io::Traffic> TrafficOf(
    const std::string& process,
    const std::function<bool(const std::string& interface)>& counts) {
  constexpr size_t kColumns = 17;
  std::optional<io::Traffic> sum;
  for (const ProcRow& row : ReadProcRows(process + "/net/dev")) {
    if (row.size() != kColumns || !counts(row[0])) continue;
    if (!sum) sum = io::Traffic();
    sum->received_bytes += NumberIn(row, 1);
    sum->sent_bytes += NumberIn(row, 9);
  }
  return sum;
}

// Bridges, tunnels and bonds would count the devices' bytes again. A host that
// is itself a container has only virtual interfaces.
std::optional<io::Traffic> HostTraffic() {
  const auto devices = TrafficOf("/proc/self", [](const std::string& name) {
    return access(("/sys/class/net/" + name + "/device").c_str(), F_OK) == 0;
  });
  if (devices) return devices;
  std::set<std::string> defaults;
  for (const ProcRow& row : ReadProcRows("/proc/self/net/route")) {
    if (row.size() > 1 && row[1] == "00000000") defaults.insert(row[0]);
  }
  return TrafficOf("/proc/self", [&](const std::string& name) {
    return defaults.empty() ? name.starts_with("eth") : defaults.contains(name);
  });
}

// 0 if the process has ended.
ino_t NetworkNamespaceOf(const std::string& process) {
  struct stat info;
  return stat((process + "/ns/net").c_str(), &info) == 0 ? info.st_ino : 0;
}

// A container's supervisor and its runtime may stay on the host's network.
std::optional<io::Traffic> TrafficBelow(const std::string& pid, ino_t host,
                                        int depth) {
  constexpr size_t kMaxChildren = 4;
  const std::string process = "/proc/" + pid;
  if (const ino_t own = NetworkNamespaceOf(process); own != host) {
    if (own == 0) return std::nullopt;
    return TrafficOf(process, [](const auto& name) { return name != "lo"; });
  }
  if (depth == 0) return std::nullopt;
  for (const ProcRow& children :
       ReadProcRows(absl::StrCat(process, "/task/", pid, "/children"))) {
    for (size_t i = 0; i < children.size() && i < kMaxChildren; ++i) {
      if (const auto found = TrafficBelow(children[i], host, depth - 1))
        return found;
    }
  }
  return std::nullopt;
}

class SysinfoSystem final : public io::System {
 public:
  absl::StatusOr<io::SystemStats> Stats() const override {
    struct sysinfo info{};
    if (sysinfo(&info) != 0) return absl::ErrnoToStatus(errno, "sysinfo");
    return io::SystemStats{.cpus = get_nprocs(),
                           .load_1min = Load(info.loads[0]),
                           .load_5min = Load(info.loads[1]),
                           .load_15min = Load(info.loads[2]),
                           .memory_total_bytes = info.totalram * info.mem_unit,
                           .memory_free_bytes = info.freeram * info.mem_unit};
  }

  std::optional<io::SystemUsage> Used() const override {
    const std::vector<ProcRow> times = ReadProcRows("/proc/stat");
    if (times.empty()) return std::nullopt;
    io::SystemUsage used{.traffic = HostTraffic()};
    // These are user, nice, system, irq and softirq.
    for (const size_t column : {1, 2, 3, 6, 7}) {
      used.cpu_seconds += static_cast<double>(NumberIn(times[0], column)) /
                          static_cast<double>(sysconf(_SC_CLK_TCK));
    }
    for (const ProcRow& row : ReadProcRows("/proc/meminfo")) {
      if (row[0] == "MemTotal") used.memory_bytes += NumberIn(row, 1) << 10;
      if (row[0] == "MemAvailable") used.memory_bytes -= NumberIn(row, 1) << 10;
    }
    return used;
  }

  std::optional<io::Traffic> ContainerTraffic(int64_t pid) const override {
    return TrafficBelow(absl::StrCat(pid), NetworkNamespaceOf("/proc/self"),
                        /*depth=*/2);
  }

  std::optional<io::DiskUsage> DiskUsed(
      const std::string& path) const override {
    struct statvfs info{};
    if (statvfs(path.c_str(), &info) != 0) return std::nullopt;
    return io::DiskUsage{
        .used_bytes = (info.f_blocks - info.f_bfree) * info.f_frsize,
        .available_bytes = info.f_bavail * info.f_frsize};
  }
};

}  // namespace

const io::System* LinuxSystem() {
  static const SysinfoSystem system;
  return &system;
}

}  // namespace quorate::prod
