#include "prod/containers/members.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/numbers.h"
#include "io/status_macros.h"
#include "prod/containers/cgroups/cgroup.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kMaxScanAge = std::chrono::seconds(1);
// Beyond this many new pids, another scan is cheaper than trying each.
constexpr pid_t kMaxPidsSinceScan = 256;

// The pid that the kernel has assigned last, or 0 if it does not tell.
pid_t LastAssignedPid() {
  const std::string load = ReadSmallFile("/proc/loadavg").value_or("");
  pid_t pid = 0;
  return absl::SimpleAtoi(load.substr(load.rfind(' ') + 1), &pid) ? pid : 0;
}

// Only a process that has ended is left out without an error.
absl::StatusOr<std::vector<ProcessStat>> TreeAmong(
    const ContainerRecord& record, const std::vector<pid_t>& candidates) {
  std::set<pid_t> pids(candidates.begin(), candidates.end());
  pids.insert({record.pid, record.main_pid});
  std::vector<ProcessStat> stats;
  for (const pid_t pid : pids) {
    const auto stat = ReadProcessStat(pid);
    if (stat.ok()) {
      stats.push_back(*stat);
    } else if (!absl::IsNotFound(stat.status()) &&
               !absl::IsPermissionDenied(stat.status())) {
      return stat.status();
    }
  }
  return ProcessIndex(std::move(stats)).TreeOf(record);
}

// The pid of a thread can be read in /proc too, but is not listed there.
bool IsProcess(pid_t pid) {
  return syscall(SYS_tgkill, pid, pid, 0) == 0 || errno == EPERM;
}

}  // namespace

ProcessIndex::ProcessIndex(std::vector<ProcessStat> all)
    : all_(std::move(all)) {
  for (size_t i = 0; i < all_.size(); ++i) {
    const ProcessStat& stat = all_[i];
    if (stat.zombie() && stat.threads <= 1) continue;
    by_parent_.emplace(stat.parent, i);
    by_group_.emplace(stat.group, i);
    by_session_.emplace(stat.session, i);
  }
}

std::vector<ProcessStat> ProcessIndex::TreeOf(
    const ContainerRecord& record) const {
  const auto find = [](const Index& index, pid_t key) {
    const auto [begin, end] = index.equal_range(key);
    return std::ranges::subrange(begin, end);
  };
  std::vector<ProcessStat> tree;
  std::set<pid_t> seen;
  const auto add = [&](size_t at) {
    if (seen.insert(all_[at].pid).second) tree.push_back(all_[at]);
  };
  for (const auto& [key, at] :
       find(record.nested ? by_group_ : by_session_, record.pid)) {
    if (all_[at].start_time >= record.start_time &&
        (record.nested || AutogroupOf(all_[at].pid) == record.autogroup))
      add(at);
  }
  // The tree grows meanwhile.
  for (size_t done = 0; done < tree.size();) {
    const pid_t pid = tree[done++].pid;
    for (const auto& [key, at] : find(by_parent_, pid)) add(at);
    if (!record.runtime || pid != record.main_pid) continue;
    // The orphans of a check pass to the pid 1 of the container that it has
    // entered, but stay in the check's session.
    for (const auto& [key, at] : find(by_session_, pid)) add(at);
  }
  std::sort(tree.begin(), tree.end(), [](const auto& a, const auto& b) {
    return std::tie(a.start_time, a.pid) < std::tie(b.start_time, b.pid);
  });
  return tree;
}

std::vector<ProcessStat> StatsOf(const std::vector<pid_t>& pids) {
  std::vector<ProcessStat> stats;
  for (const pid_t pid : pids) {
    const auto stat = ReadProcessStat(pid);
    if (stat.ok()) stats.push_back(*stat);
  }
  return stats;
}

absl::StatusOr<std::vector<ProcessStat>> SharedScan::TreeOf(
    const ContainerRecord& record) {
  const pid_t latest = LastAssignedPid();
  if (last_pid_ == 0 || latest < last_pid_ ||
      latest - last_pid_ > kMaxPidsSinceScan ||
      loop_->Now() - scanned_at_ > kMaxScanAge) {
    ASSIGN_OR_RETURN(std::vector<ProcessStat> all, AllProcesses());
    processes_ = ProcessIndex(std::move(all));
    scanned_at_ = loop_->Now();
    last_pid_ = latest;
    return processes_.TreeOf(record);
  }
  std::vector<pid_t> candidates;
  for (const ProcessStat& stat : processes_.TreeOf(record))
    candidates.push_back(stat.pid);
  for (pid_t pid = last_pid_ + 1; pid <= latest; ++pid) {
    if (IsProcess(pid)) candidates.push_back(pid);
  }
  return TreeAmong(record, candidates);
}

absl::Status SignalMembers(const ContainerRecord& record,
                           const CgroupPaths& outermost, SharedScan& scan,
                           int signal) {
  std::vector<ProcessStat> members;
  if (!record.cgroup.empty() && !record.runtime) {
    members = StatsOf(Cgroup(record.cgroup).Processes(false));
  } else if (!outermost.empty()) {
    // A runtime moves a check into the cgroup of the container that it enters.
    ASSIGN_OR_RETURN(members,
                     TreeAmong(record, Cgroup(outermost).Processes(true)));
  } else {
    ASSIGN_OR_RETURN(members, scan.TreeOf(record));
  }
  absl::Status result = absl::NotFoundError("no process is left");
  for (const ProcessStat& stat : members) {
    if (record.supervised && stat.pid == record.pid) continue;
    const auto process = OpenProcess(stat.pid, stat.start_time);
    const absl::Status sent =
        process.ok() ? SignalProcess(*process, signal) : process.status();
    // One that was reached counts more than one that was not.
    if (sent.ok() || absl::IsNotFound(result)) result = sent;
  }
  return result;
}

pid_t FindMainPid(const ContainerRecord& record) {
  if (record.main_pid > 0) return record.main_pid;
  const ProcessIndex all(AllProcesses().value_or(std::vector<ProcessStat>()));
  for (const ProcessStat& stat : all.TreeOf(record)) {
    if (stat.parent == record.pid) return stat.pid;
  }
  return 0;
}

absl::Status SignalMain(const ContainerRecord& record, int signal) {
  ASSIGN_OR_RETURN(const auto stat, ReadProcessStat(FindMainPid(record)));
  if (stat.pid != record.pid && stat.parent != record.pid) {
    return absl::NotFoundError("the main process's pid has been reused");
  }
  const auto process = OpenProcess(stat.pid, stat.start_time);
  return process.ok() ? SignalProcess(*process, signal) : process.status();
}

void AddUsage(const std::vector<ProcessStat>& processes,
              io::ContainerUsage* usage) {
  const auto ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
  const auto page = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  for (const ProcessStat& stat : processes) {
    ++usage->processes;
    usage->threads += stat.threads;
    usage->cpu_user_seconds += static_cast<double>(stat.user_ticks) / ticks;
    usage->cpu_system_seconds += static_cast<double>(stat.system_ticks) / ticks;
    usage->memory_rss_bytes += stat.resident_pages * page;
    usage->memory_bytes += stat.resident_pages * page;
  }
}

}  // namespace quorate::prod
