#include "core/agent/containerizer/limits.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskStatus;

constexpr double kMegabyte = 1 << 20;
// Less would not even let a shell start reliably. Mesos has the same floor.
constexpr double kMinMemoryMegabytes = 32;
// Keeps the conversion to bytes in range; far above any machine.
constexpr double kMaxMegabytes = 1e12;

uint64_t Bytes(double megabytes) {
  return static_cast<uint64_t>(std::min(megabytes, kMaxMegabytes) * kMegabyte);
}

std::string MegabytesText(uint64_t bytes) {
  return absl::StrCat(static_cast<uint64_t>(std::ceil(bytes / kMegabyte)),
                      "MB");
}

bool RunsDocker(const ContainerConfig& config) {
  return config.task_is_docker ||
         (config.container.has_type() &&
          config.container.type() == mesos::v1::ContainerInfo::DOCKER);
}

Termination Exceeded(TaskStatus::Reason reason, const char* name,
                     uint64_t bytes, std::string message) {
  Termination termination;
  termination.reason = reason;
  termination.message = std::move(message);
  mesos::v1::Resource& resource =
      *termination.limitation.emplace().add_resources();
  resource.set_name(name);
  resource.set_type(mesos::v1::Value::SCALAR);
  resource.mutable_scalar()->set_value(std::ceil(bytes / kMegabyte));
  return termination;
}

}  // namespace

bool IsChild(const ContainerConfig& config) {
  return config.kind == ContainerConfig::Kind::kNested ||
         config.kind == ContainerConfig::Kind::kDebug;
}

double Requested(const ContainerConfig& config, absl::string_view name) {
  double sum = 0;
  for (const mesos::v1::Resource& resource : config.resources) {
    if (resource.name() == name && !IsPersistentVolume(resource)) {
      sum += resource.scalar().value();
    }
  }
  // Scalars have three decimals; this removes the error of the summation.
  return std::round(sum * 1000) / 1000;
}

bool EnforcesCpu(const ContainerConfig& config,
                 const IsolationOptions& options) {
  return options.cpu || (options.docker_cpu && RunsDocker(config));
}

bool EnforcesMemory(const ContainerConfig& config,
                    const IsolationOptions& options) {
  return options.memory || (options.docker_memory && RunsDocker(config));
}

std::optional<double> HardLimit(const ContainerConfig& config,
                                const std::string& name) {
  const auto limit = config.limits.find(name);
  if (limit == config.limits.end()) return Requested(config, name);
  if (std::isinf(limit->second)) return std::nullopt;
  return limit->second;
}

io::ContainerLimits LimitsOf(const ContainerConfig& config,
                             const IsolationOptions& options) {
  io::ContainerLimits limits;
  if (IsChild(config) && config.container.linux_info().share_cgroups()) {
    return limits;
  }
  if (EnforcesCpu(config, options)) {
    limits.cpu_weight = Requested(config, "cpus");
    if (options.cpu_quota || config.limits.count("cpus") > 0) {
      limits.cpu_quota = HardLimit(config, "cpus");
    }
  }
  if (EnforcesMemory(config, options)) {
    limits.memory_soft_bytes =
        Bytes(std::max(Requested(config, "mem"), kMinMemoryMegabytes));
    if (const auto hard = HardLimit(config, "mem"); hard.has_value()) {
      limits.memory_bytes = Bytes(std::max(*hard, kMinMemoryMegabytes));
    }
  }
  if (options.pids && !IsChild(config)) limits.pids = options.pids_limit;
  return limits;
}

std::optional<uint64_t> DiskQuota(const ContainerConfig& config) {
  const double disk = Requested(config, "disk");
  if (disk <= 0) return std::nullopt;
  return Bytes(disk);
}

Termination OutOfMemory(const Launch& launch, uint64_t peak_bytes) {
  const Launch* limited = &launch;
  while (limited != nullptr && !limited->isolation.limits.memory_bytes) {
    limited = limited->parent;
  }
  std::string message =
      limited == nullptr
          ? "The kernel killed a process because the machine ran out of memory."
          : absl::StrCat(
                "Memory limit exceeded: Requested: ",
                MegabytesText(*limited->isolation.limits.memory_bytes));
  if (peak_bytes > 0) {
    absl::StrAppend(&message, " Maximum Used: ", MegabytesText(peak_bytes));
  } else if (limited != nullptr) {
    peak_bytes = *limited->isolation.limits.memory_bytes;
  }
  return Exceeded(TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY, "mem",
                  peak_bytes, std::move(message));
}

Termination OverDiskQuota(const ContainerConfig& config, uint64_t used_bytes) {
  return Exceeded(
      TaskStatus::REASON_CONTAINER_LIMITATION_DISK, "disk", used_bytes,
      absl::StrCat("Disk usage (", MegabytesText(used_bytes),
                   ") exceeds quota (",
                   MegabytesText(DiskQuota(config).value_or(0)), ")"));
}

uint64_t VolumeQuota(const mesos::v1::Resource& volume) {
  return Bytes(volume.scalar().value());
}

Termination OverVolumeQuota(const mesos::v1::Resource& volume,
                            uint64_t used_bytes) {
  return Exceeded(
      TaskStatus::REASON_CONTAINER_LIMITATION_DISK, "disk", used_bytes,
      absl::StrCat("Disk usage (", MegabytesText(used_bytes),
                   ") of persistent volume '", volume.disk().persistence().id(),
                   "' exceeds quota (", MegabytesText(VolumeQuota(volume)),
                   ")"));
}

mesos::v1::ResourceStatistics ToStatistics(const ContainerConfig& config,
                                           const io::ContainerUsage& usage,
                                           std::optional<uint64_t> disk_bytes,
                                           io::WallTime now) {
  mesos::v1::ResourceStatistics statistics;
  statistics.set_timestamp(io::ToUnixSeconds(now));
  statistics.set_processes(usage.processes);
  statistics.set_threads(usage.threads);
  statistics.set_cpus_user_time_secs(usage.cpu_user_seconds);
  statistics.set_cpus_system_time_secs(usage.cpu_system_seconds);
  if (usage.cpu_periods > 0) {
    statistics.set_cpus_nr_periods(static_cast<uint32_t>(usage.cpu_periods));
    statistics.set_cpus_nr_throttled(
        static_cast<uint32_t>(usage.cpu_throttled_periods));
    statistics.set_cpus_throttled_time_secs(usage.cpu_throttled_seconds);
  }
  statistics.set_mem_total_bytes(usage.memory_bytes);
  statistics.set_mem_rss_bytes(usage.memory_rss_bytes);
  statistics.set_mem_anon_bytes(usage.memory_rss_bytes);
  statistics.set_mem_cache_bytes(usage.memory_cache_bytes);
  statistics.set_mem_file_bytes(usage.memory_cache_bytes);
  if (disk_bytes.has_value()) statistics.set_disk_used_bytes(*disk_bytes);
  if (config.resources.empty()) return statistics;

  statistics.set_cpus_soft_limit(Requested(config, "cpus"));
  statistics.set_mem_soft_limit_bytes(Bytes(Requested(config, "mem")));
  if (const auto cpus = HardLimit(config, "cpus"); cpus.has_value()) {
    statistics.set_cpus_limit(*cpus);
  }
  if (const auto memory = HardLimit(config, "mem"); memory.has_value()) {
    statistics.set_mem_limit_bytes(Bytes(*memory));
  }
  if (const auto quota = DiskQuota(config); quota.has_value()) {
    statistics.set_disk_limit_bytes(*quota);
  }
  return statistics;
}

}  // namespace quorate::agent
