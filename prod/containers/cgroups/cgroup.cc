#include "prod/containers/cgroups/cgroup.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <csignal>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr char kLeaf[] = "/leaf";
constexpr int64_t kCpuPeriodUs = 100000;

// For each cpu, and the kernel's bounds.
struct CpuScale {
  double per_cpu;
  double min;
  double max;
};
constexpr CpuScale kShares = {1024, 2, 262144};          // v1
constexpr CpuScale kWeight = {100, 1, 10000};            // v2
constexpr CpuScale kQuota = {kCpuPeriodUs, 1000, 1e12};  // In microseconds.

std::string Scaled(double cpus, const CpuScale& scale) {
  return absl::StrCat(
      std::llround(std::clamp(cpus * scale.per_cpu, scale.min, scale.max)));
}

// `directory` and the cgroups below it, parents first.
std::vector<std::string> Tree(const std::string& directory,
                              bool with_containers) {
  std::vector<std::string> tree = {directory};
  for (size_t i = 0; i < tree.size(); ++i) {
    for (const std::string& name : ChildCgroups(tree[i])) {
      if (with_containers || !absl::StartsWith(name, kContainerCgroupPrefix)) {
        tree.push_back(absl::StrCat(tree[i], "/", name));
      }
    }
  }
  return tree;
}

std::vector<pid_t> ProcessesIn(const std::string& directory,
                               bool with_containers) {
  std::vector<pid_t> pids;
  for (const std::string& cgroup : Tree(directory, with_containers)) {
    const std::string text = ReadCgroupFile(cgroup, "cgroup.procs");
    for (absl::string_view line : absl::StrSplit(text, '\n')) {
      pid_t pid = 0;
      // A process of another pid namespace is listed as 0.
      if (absl::SimpleAtoi(line, &pid) && pid > 0) pids.push_back(pid);
    }
  }
  return pids;
}

// Whether the limit of this container, or of one around it, was reached. v1
// records only the peak, which includes the page cache.
bool ReachedMemoryLimit(std::string memory, bool v2) {
  constexpr uint64_t kHugePageBytes = 2 << 20;
  const std::string nested = absl::StrCat("/", kContainerCgroupPrefix);
  for (; absl::StrContains(memory, nested); memory.erase(memory.rfind('/'))) {
    for (const std::string& cgroup : Tree(memory, false)) {
      const auto read = [&](const char* file, const char* key = "") {
        return CgroupNumber(ReadCgroupFile(cgroup, file), key);
      };
      if (v2 ? read("memory.events", "oom") > 0
             : read("memory.max_usage_in_bytes") + kHugePageBytes >=
                   read("memory.limit_in_bytes"))
        return true;
    }
  }
  return false;
}

absl::Status MakeDirectory(const std::string& path) {
  if (mkdir(path.c_str(), 0755) == 0) return absl::OkStatus();
  const int error = errno;
  return ErrnoStatus(error, absl::StrCat("creating cgroup ", path));
}

}  // namespace

absl::Status EnableControllers(const CgroupPaths& paths) {
  const std::string controllers =
      absl::StrCat(paths.IsV2(paths.cpu) ? "+cpu " : "",
                   paths.IsV2(paths.memory) ? "+memory " : "",
                   paths.IsV2(paths.pids) ? "+pids " : "");
  if (controllers.empty()) return absl::OkStatus();
  return WriteCgroupFile(paths.unified, "cgroup.subtree_control", controllers);
}

void KillCgroupTree(const std::string& directory) {
  // Atomic, but only on v2 since Linux 5.14.
  if (WriteCgroupFile(directory, "cgroup.kill", "1").ok()) return;
  // In the freezer's hierarchy, this keeps a fork bomb from outrunning the
  // kill. A frozen process dies only after it is thawed.
  const bool frozen =
      WriteCgroupFile(directory, "freezer.state", "FROZEN").ok();
  for (const pid_t pid : ProcessesIn(directory, true)) kill(pid, SIGKILL);
  if (!frozen) return;
  for (const std::string& cgroup : Tree(directory, true)) {
    // Fails only if the cgroup is gone.
    WriteCgroupFile(cgroup, "freezer.state", "THAWED").IgnoreError();
  }
}

absl::Status RemoveCgroupTree(const std::string& directory) {
  if (rmdir(directory.c_str()) == 0 || errno == ENOENT) return absl::OkStatus();
  const std::vector<std::string> tree = Tree(directory, true);
  for (auto it = tree.rbegin(); it != tree.rend(); ++it) {
    if (rmdir(it->c_str()) == 0 || errno == ENOENT) continue;
    const int error = errno;
    return ErrnoStatus(error, absl::StrCat("removing cgroup ", *it));
  }
  return absl::OkStatus();
}

CgroupPaths Cgroup::PathsOf(const CgroupPaths& parent, absl::string_view id) {
  return parent.Child(absl::StrCat(kContainerCgroupPrefix, id));
}

absl::Status Cgroup::Create() const {
  for (const std::string& directory : paths_.Directories()) {
    RETURN_IF_ERROR(MakeDirectory(directory));
  }
  if (paths_.unified.empty()) return absl::OkStatus();
  const absl::Status enabled = EnableControllers(paths_);
  return enabled.ok() ? MakeDirectory(paths_.unified + kLeaf) : enabled;
}

std::vector<std::string> Cgroup::JoinFiles() const {
  std::vector<std::string> files;
  for (const std::string& directory : paths_.Directories()) {
    // Moving one thread through `tasks` avoids a machine-wide lock.
    files.push_back(paths_.IsV2(directory)
                        ? absl::StrCat(directory, kLeaf, "/cgroup.procs")
                        : absl::StrCat(directory, "/tasks"));
  }
  return files;
}

// ---- Limits ----

absl::Status Cgroup::SetLimits(const io::ContainerLimits& limits) const {
  const std::tuple<bool, const std::string&, const char*> needs[] = {
      {limits.cpu_weight || limits.cpu_quota, paths_.cpu, "cpu"},
      {limits.memory_bytes || limits.memory_soft_bytes, paths_.memory,
       "memory"},
      {limits.pids.has_value(), paths_.pids, "pids"}};
  for (const auto& [needed, directory, controller] : needs) {
    if (!needed || !directory.empty()) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the ", controller, " cgroup controller is not available"));
  }
  absl::Status status = SetCpu(limits);
  if (status.ok()) status = SetMemory(limits, /*may_lower=*/true);
  return status.ok() ? SetPids(limits) : status;
}

absl::Status Cgroup::UpdateLimits(const io::ContainerLimits& limits) const {
  absl::Status status = SetCpu(limits);
  if (status.ok()) status = SetMemory(limits, /*may_lower=*/false);
  return status.ok() ? SetPids(limits) : status;
}

absl::Status Cgroup::SetCpu(const io::ContainerLimits& limits) const {
  const std::string& cpu = paths_.cpu;
  if (cpu.empty() || (!limits.cpu_weight && !limits.cpu_quota)) {
    return absl::OkStatus();
  }
  const bool v2 = paths_.IsV2(cpu);
  absl::Status status = WriteCgroupFile(
      cpu, v2 ? "cpu.weight" : "cpu.shares",
      Scaled(limits.cpu_weight.value_or(1), v2 ? kWeight : kShares));
  if (!status.ok()) return status;
  const char* const unlimited = v2 ? "max" : "-1";
  const std::string quota =
      limits.cpu_quota ? Scaled(*limits.cpu_quota, kQuota) : unlimited;
  // v1's default period is kCpuPeriodUs too.
  status = v2 ? WriteCgroupFile(cpu, "cpu.max",
                                absl::StrCat(quota, " ", kCpuPeriodUs))
              : WriteCgroupFile(cpu, "cpu.cfs_quota_us", quota);
  // A kernel without bandwidth control lacks the file, and has no quota.
  if (!limits.cpu_quota && absl::IsNotFound(status)) return absl::OkStatus();
  return status;
}

absl::Status Cgroup::SetMemory(const io::ContainerLimits& limits,
                               bool may_lower) const {
  const std::string& memory = paths_.memory;
  if (memory.empty() || (!limits.memory_bytes && !limits.memory_soft_bytes)) {
    return absl::OkStatus();
  }
  const bool v2 = paths_.IsV2(memory);
  if (limits.memory_soft_bytes.has_value()) {
    RETURN_IF_ERROR(WriteCgroupFile(
        memory, v2 ? "memory.low" : "memory.soft_limit_in_bytes",
        absl::StrCat(*limits.memory_soft_bytes)));
  }
  const char* const file = v2 ? "memory.max" : "memory.limit_in_bytes";
  if (!limits.memory_bytes)
    return WriteCgroupFile(memory, file, v2 ? "max" : "-1");
  if (!may_lower) {
    // "max" reads as 0.
    const uint64_t current = CgroupNumber(ReadCgroupFile(memory, file));
    if (current == 0 || current >= *limits.memory_bytes)
      return absl::OkStatus();
  }
  return WriteCgroupFile(memory, file, absl::StrCat(*limits.memory_bytes));
}

absl::Status Cgroup::SetPids(const io::ContainerLimits& limits) const {
  if (paths_.pids.empty() || !limits.pids) return absl::OkStatus();
  // One container gets at most half of what all may have, if that is limited.
  const uint64_t half =
      CgroupNumber(ReadCgroupFile(paths_.pids, "../pids.max")) / 2;
  return WriteCgroupFile(
      paths_.pids, "pids.max",
      absl::StrCat(half > 0 ? std::min(*limits.pids, half) : *limits.pids));
}

// ---- Usage ----

std::vector<pid_t> Cgroup::Processes(bool with_children) const {
  return ProcessesIn(paths_.Directories().front(), with_children);
}

uint64_t Cgroup::OomKills() const {
  if (paths_.memory.empty()) return 0;
  uint64_t kills = 0;
  const bool v2 = paths_.IsV2(paths_.memory);
  for (const std::string& cgroup : Tree(paths_.memory, false)) {
    // A v2 counter includes the cgroups below, and so the child containers.
    if (v2 && cgroup == paths_.memory) continue;
    const std::string events =
        ReadCgroupFile(cgroup, v2 ? "memory.events" : "memory.oom_control");
    kills += CgroupNumber(events, "oom_kill");
  }
  return kills;
}

void Cgroup::Measure(io::ContainerUsage* usage) const {
  MeasureCpu(usage);
  if (measures_memory()) MeasureMemory(usage);
}

void Cgroup::MeasureCpu(io::ContainerUsage* usage) const {
  const auto seconds = [](absl::string_view text, const char* key, double hz) {
    return static_cast<double>(CgroupNumber(text, key)) / hz;
  };
  if (!paths_.unified.empty()) {
    const std::string stat = ReadCgroupFile(paths_.unified, "cpu.stat");
    usage->cpu_user_seconds = seconds(stat, "user_usec", 1e6);
    usage->cpu_system_seconds = seconds(stat, "system_usec", 1e6);
  } else if (!paths_.cpuacct.empty()) {
    const std::string stat = ReadCgroupFile(paths_.cpuacct, "cpuacct.stat");
    const auto ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
    usage->cpu_user_seconds = seconds(stat, "user", ticks);
    usage->cpu_system_seconds = seconds(stat, "system", ticks);
  }
  const std::string stat = ReadCgroupFile(paths_.cpu, "cpu.stat");
  usage->cpu_periods = CgroupNumber(stat, "nr_periods");
  usage->cpu_throttled_periods = CgroupNumber(stat, "nr_throttled");
  usage->cpu_throttled_seconds = paths_.IsV2(paths_.cpu)
                                     ? seconds(stat, "throttled_usec", 1e6)
                                     : seconds(stat, "throttled_time", 1e9);
}

void Cgroup::MeasureMemory(io::ContainerUsage* usage) const {
  const std::string& memory = paths_.memory;
  const bool v2 = paths_.IsV2(memory);
  const std::string stat = ReadCgroupFile(memory, "memory.stat");
  usage->memory_rss_bytes = CgroupNumber(stat, v2 ? "anon" : "total_rss");
  usage->memory_cache_bytes = CgroupNumber(stat, v2 ? "file" : "total_cache");
  usage->memory_bytes = CgroupNumber(
      ReadCgroupFile(memory, v2 ? "memory.current" : "memory.usage_in_bytes"));
  usage->memory_peak_bytes = CgroupNumber(
      ReadCgroupFile(memory, v2 ? "memory.peak" : "memory.max_usage_in_bytes"));
  usage->oom_kills = OomKills();
  usage->out_of_memory = usage->oom_kills > 0;
  usage->host_out_of_memory =
      usage->out_of_memory && !ReachedMemoryLimit(memory, v2);
}

// ---- The freezer ----

bool Cgroup::IsFrozen() const {
  const char* const file =
      paths_.freezer.empty() ? "cgroup.freeze" : "freezer.self_freezing";
  return !Freezer().empty() && ReadCgroupFile(Freezer(), file).starts_with("1");
}

absl::Status Cgroup::Thaw() const {
  if (!IsFrozen()) return absl::OkStatus();
  return paths_.freezer.empty()
             ? WriteCgroupFile(Freezer(), "cgroup.freeze", "0")
             : WriteCgroupFile(Freezer(), "freezer.state", "THAWED");
}

// ---- The end ----

void Cgroup::Kill() const {
  if (!paths_.freezer.empty()) KillCgroupTree(paths_.freezer);
  for (const std::string& directory : paths_.Directories()) {
    if (directory != paths_.freezer) KillCgroupTree(directory);
  }
}

absl::Status Cgroup::Remove() const {
  for (const std::string& directory : paths_.Directories()) {
    RETURN_IF_ERROR(RemoveCgroupTree(directory));
  }
  return absl::OkStatus();
}

}  // namespace quorate::prod
