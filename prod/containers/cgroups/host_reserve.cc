#include "prod/containers/cgroups/host_reserve.h"

#include <unistd.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::prod {
namespace {

constexpr uint64_t kBaseMemoryReserve = 256 << 20;
constexpr uint64_t kMaxMemoryReserve = 1 << 30;
constexpr uint64_t kMemoryForLaunch = 64 << 20;
// runc starts about a dozen threads.
constexpr uint64_t kThreadsForLaunch = 32;

// `directory` and the cgroups above it, innermost first.
std::vector<std::string> CgroupAndAncestors(std::string directory) {
  std::vector<std::string> all;
  while (!directory.empty() &&
         access((directory + "/cgroup.procs").c_str(), F_OK) == 0) {
    all.push_back(directory);
    directory.erase(directory.rfind('/'));
  }
  return all;
}

// A limit on the root's parent is left out, because it is on containers only.
uint64_t HostSize(uint64_t size, const std::string& root, const char* file) {
  const std::vector<std::string> cgroups = CgroupAndAncestors(root);
  for (size_t i = 2; i < cgroups.size(); ++i) {
    // "max" reads as 0.
    const uint64_t limit = CgroupNumber(ReadCgroupFile(cgroups[i], file));
    if (limit > 0) size = std::min(size, limit);
  }
  return size;
}

// On cgroup v2, the kernel kills processes until a lower memory limit is met.
absl::Status LimitIfItFits(const std::string& cgroup, const char* file,
                           uint64_t limit, uint64_t needed) {
  const uint64_t before = CgroupNumber(ReadCgroupFile(cgroup, file));
  if (needed > limit && (before == 0 || before > limit)) {
    return absl::UnavailableError(
        absl::StrCat("the running containers need more than a ", file, " of ",
                     limit, "; move some of them to another host"));
  }
  return WriteCgroupFile(cgroup, file, absl::StrCat(limit));
}

// Leaves out the page cache, which the kernel can reclaim.
uint64_t MemoryHeld(const std::string& cgroup, bool v2) {
  const uint64_t used = CgroupNumber(
      ReadCgroupFile(cgroup, v2 ? "memory.current" : "memory.usage_in_bytes"));
  const std::string stat = ReadCgroupFile(cgroup, "memory.stat");
  const std::string prefix = v2 ? "" : "total_";
  return used -
         std::min(used, CgroupNumber(stat, prefix + "active_file") +
                            CgroupNumber(stat, prefix + "inactive_file"));
}

absl::Status ReserveMemory(const CgroupPaths& root) {
  if (root.memory.empty()) return absl::OkStatus();
  const bool v2 = root.IsV2(root.memory);
  const char* const file = v2 ? "memory.max" : "memory.limit_in_bytes";
  const uint64_t bytes = HostSize(
      sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE), root.memory, file);
  return LimitIfItFits(root.memory, file, MemoryForContainers(bytes),
                       MemoryHeld(root.memory, v2) + kMemoryForLaunch);
}

absl::Status ReserveThreads(const CgroupPaths& root) {
  if (root.pids.empty()) return absl::OkStatus();
  const auto kernel = [](const char* name) {
    return CgroupNumber(ReadCgroupFile("/proc/sys/kernel", name));
  };
  const uint64_t threads =
      HostSize(std::min(kernel("threads-max"), kernel("pid_max")), root.pids,
               "pids.max");
  if (threads == 0)
    return absl::NotFoundError("/proc/sys/kernel has no limit on threads");
  return LimitIfItFits(root.pids, "pids.max", threads - threads / 4,
                       CgroupNumber(ReadCgroupFile(root.pids, "pids.current")) +
                           kThreadsForLaunch);
}

}  // namespace

uint64_t MemoryForContainers(uint64_t host_bytes) {
  return host_bytes - std::min({kBaseMemoryReserve + host_bytes / 32,
                                kMaxMemoryReserve, host_bytes / 2});
}

absl::Status ReserveForHost(const CgroupPaths& root) {
  absl::Status status = ReserveMemory(root);
  status.Update(ReserveThreads(root));
  return status;
}

absl::Status CheckFreeThreads(const CgroupPaths& root) {
  for (const std::string& cgroup : CgroupAndAncestors(root.pids)) {
    const uint64_t limit = CgroupNumber(ReadCgroupFile(cgroup, "pids.max"));
    if (limit == 0) continue;
    const uint64_t used = CgroupNumber(ReadCgroupFile(cgroup, "pids.current"));
    if (used + kThreadsForLaunch <= limit) continue;
    return absl::UnavailableError(absl::StrCat(
        "the host has run out of threads: ", cgroup, " has ", used, " of ",
        limit, "; 'systemd-cgtop --order=tasks' shows their users"));
  }
  return absl::OkStatus();
}

}  // namespace quorate::prod
