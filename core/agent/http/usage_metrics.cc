#include "core/agent/http/usage_metrics.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/agent/http/container_views.h"
#include "core/protocol/monitoring/exposition.h"

namespace quorate::agent {
namespace {

constexpr size_t kMaxOwnerLabelBytes = 256;

struct UsageSum {
  bool visible = true;
  double containers = 0;
  double cpu_seconds = 0;
  double cpus_requested = 0;
  double memory_bytes = 0;
  double memory_requested_bytes = 0;
};

constexpr struct {
  const char* name;
  const char* type;
  const char* help;
  double UsageSum::* value;
} kUsageFamilies[] = {
    {"mesos_tasks_containers", "gauge", "Containers that are running.",
     &UsageSum::containers},
    {"mesos_tasks_cpu_seconds_total", "counter", "CPU time used.",
     &UsageSum::cpu_seconds},
    {"mesos_tasks_cpus_requested", "gauge", "CPUs of the tasks and executors.",
     &UsageSum::cpus_requested},
    {"mesos_tasks_memory_bytes", "gauge", "Resident memory, without caches.",
     &UsageSum::memory_bytes},
    {"mesos_tasks_memory_requested_bytes", "gauge",
     "Memory of the tasks and executors.", &UsageSum::memory_requested_bytes},
};

// The value of a variable of the executor's first task, or empty. A task with a
// custom executor has its variables in that executor's command.
std::string TaskVariable(const Executor& executor, absl::string_view name) {
  const mesos::v1::CommandInfo* command = &executor.info.command();
  if (!executor.tasks.empty()) {
    const mesos::v1::TaskInfo& task = executor.tasks.begin()->second.info;
    if (task.has_command()) command = &task.command();
  }
  for (const auto& variable : command->environment().variables()) {
    if (variable.name() != name) continue;
    return variable.value().substr(0, kMaxOwnerLabelBytes);
  }
  return "";
}

void AddUsage(const mesos::v1::ResourceStatistics& usage, UsageSum& sum) {
  ++sum.containers;
  sum.cpus_requested += usage.cpus_soft_limit();
  sum.memory_bytes += static_cast<double>(usage.mem_rss_bytes());
  sum.memory_requested_bytes +=
      static_cast<double>(usage.mem_soft_limit_bytes());
}

}  // namespace

std::string UsageMetrics::Collect(const Workload& workload,
                                  const Containerizer& containerizer,
                                  const auth::ViewFilter& filter) {
  auto containers_before = std::exchange(cpu_seconds_by_container_, {});
  auto owners_before = std::exchange(cpu_seconds_by_owner_, {});
  std::map<Owner, UsageSum> sums;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      // An executor that outlives its tasks no longer tells whose it was.
      if (!executor->HasLiveTasks()) continue;
      const std::string& id = executor->run->container_id;
      const auto usage = containerizer.Statistics(id);
      if (!usage.ok()) continue;  // It is starting or ending.
      UsageSum& sum =
          sums[{framework->info.name().substr(0, kMaxOwnerLabelBytes),
                TaskVariable(*executor, "MARATHON_APP_ID"),
                TaskVariable(*executor, "CHRONOS_JOB_NAME")}];
      sum.visible &= MayViewContainer(*executor, *framework, filter);
      AddUsage(*usage, sum);
      const double seconds =
          usage->cpus_user_time_secs() + usage->cpus_system_time_secs();
      cpu_seconds_by_container_[id] = seconds;
      // After a restart the sums begin at 0. Prometheus would take any other
      // value below the previous one for new usage.
      if (executor->recovered) containers_before.emplace(id, seconds);
      sum.cpu_seconds += std::max(0.0, seconds - containers_before[id]);
    }
  }
  for (auto& [owner, sum] : sums) {
    cpu_seconds_by_owner_[owner] = sum.cpu_seconds += owners_before[owner];
  }
  monitoring::Exposition out;
  for (const auto& family : kUsageFamilies) {
    out.StartFamily(family.name, family.type, family.help);
    for (const auto& [owner, sum] : sums) {
      if (!sum.visible) continue;
      out.AddSample({{"framework", owner.framework},
                     {"app", owner.app},
                     {"job_name", owner.job}},
                    sum.*family.value);
    }
  }
  return out.Take();
}

}  // namespace quorate::agent
