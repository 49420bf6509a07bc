#include "core/agent/http/metrics.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/agent/http/views.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskState;

constexpr std::pair<const char*, const char*> kHelp[] = {
    {"gc/path_removals_failed", "Sandboxes that could not be deleted."},
    {"gc/path_removals_pending",
     "Sandboxes of ended executors that are still kept."},
    {"gc/path_removals_succeeded", "Sandboxes deleted."},
    {"slave/container_launch_errors",
     "Tasks and executors that could not be launched."},
    {"slave/draining",
     "1 while the agent kills its tasks for a drain, otherwise 0."},
    {"slave/executor_directory_max_allowed_age_secs",
     "How long the sandbox of an ended executor is kept at the current disk "
     "usage."},
    {"slave/executors_terminated", "Executors that have ended."},
    {"slave/invalid_framework_messages",
     "Messages between frameworks and executors that were dropped."},
    {"slave/invalid_status_updates",
     "Status updates from executors that were refused."},
    {"slave/operations_unacknowledged",
     "Operations whose status is not acknowledged."},
    {"slave/recovery_errors",
     "Damaged checkpoints that were given up at start."},
    {"slave/registered",
     "1 while the agent is registered with a master, otherwise 0."},
    {"slave/uptime_secs", "Time since the agent started."},
    {"slave/valid_framework_messages",
     "Messages between frameworks and executors that were forwarded."},
    {"slave/valid_status_updates",
     "Status updates from executors that were accepted."},
    {"slave/volume_deletions_pending",
     "Destroyed persistent volumes whose data is not deleted yet."},
};

// "running" for TASK_RUNNING.
std::string NameOf(TaskState state) {
  return absl::AsciiStrToLower(TaskState_Name(state).substr(5));
}

template <typename Count>
double SumOverExecutors(const Workload& workload, const Count& count) {
  double sum = 0;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors)
      sum += count(*executor);
  }
  return sum;
}

void AddExecutorMetrics(const Workload& workload, metrics::Metrics* metrics) {
  metrics->AddGauge("slave/frameworks_active",
                    "Frameworks with executors on the agent.", [&workload] {
                      return static_cast<double>(workload.frameworks().size());
                    });
  for (const Executor::State state :
       {Executor::State::kRegistering, Executor::State::kRunning,
        Executor::State::kTerminating}) {
    metrics->AddGauge(
        absl::StrCat("slave/executors_", StateName(state)),
        absl::StrCat("Executors that are ", StateName(state), "."),
        [&workload, state] {
          return SumOverExecutors(workload, [state](const Executor& executor) {
            return executor.state == state ? 1 : 0;
          });
        });
  }
  metrics->AddCounter("slave/executors_preempted",
                      "Always 0: the agent does not preempt.");
}

void AddTaskMetrics(const Workload& workload, metrics::Metrics* metrics) {
  for (const TaskState state :
       {mesos::v1::TASK_STAGING, mesos::v1::TASK_STARTING,
        mesos::v1::TASK_RUNNING, mesos::v1::TASK_KILLING}) {
    metrics->AddGauge(
        "slave/tasks_" + NameOf(state),
        absl::StrCat("Tasks in state ", TaskState_Name(state), "."),
        [&workload, state] {
          return SumOverExecutors(workload, [state](const Executor& executor) {
            int count = 0;
            for (const auto& [id, task] : executor.tasks)
              count += task.state == state;
            return count;
          });
        });
  }
  for (const TaskState state :
       {mesos::v1::TASK_DROPPED, mesos::v1::TASK_ERROR, mesos::v1::TASK_FAILED,
        mesos::v1::TASK_FINISHED, mesos::v1::TASK_GONE,
        mesos::v1::TASK_GONE_BY_OPERATOR, mesos::v1::TASK_KILLED,
        mesos::v1::TASK_LOST}) {
    metrics->AddCounter(
        "slave/tasks_" + NameOf(state),
        absl::StrCat("Tasks that ended as ", TaskState_Name(state), "."));
  }
}

void AddResourceMetrics(const Workload& workload, const Resources& total,
                        const char* name, metrics::Metrics* metrics) {
  const auto used = [&workload, name] { return workload.Used().Scalar(name); };
  const std::string prefix = absl::StrCat("slave/", name);
  metrics->AddGauge(prefix + "_total", absl::StrCat("The agent's ", name, "."),
                    [&total, name] { return total.Scalar(name); });
  metrics->AddGauge(prefix + "_used",
                    absl::StrCat("The ", name, " of executors and live tasks."),
                    used);
  metrics->AddGauge(prefix + "_percent",
                    absl::StrCat("Used ", name, " as a fraction of the total."),
                    [&total, name, used] {
                      const double all = total.Scalar(name);
                      return all > 0 ? used() / all : 0;
                    });
  for (const char* suffix : {"total", "used", "percent"}) {
    metrics->AddGauge(absl::StrCat(prefix, "_revocable_", suffix),
                      "Always 0: there are no revocable resources.",
                      [] { return 0.0; });
  }
}

}  // namespace

void AddGauges(const Workload& workload, const Resources& total,
               metrics::Metrics* metrics) {
  AddExecutorMetrics(workload, metrics);
  AddTaskMetrics(workload, metrics);
  for (const char* name : {"cpus", "gpus", "mem", "disk"}) {
    AddResourceMetrics(workload, total, name, metrics);
  }
  // Dashboards for Mesos expect these names.
  constexpr char kNoProviders[] = "Always 0: there are no resource providers.";
  metrics->AddCounter("resource_provider_manager/events/disconnect",
                      kNoProviders);
  metrics->AddCounter("resource_provider_manager/events/subscribe",
                      kNoProviders);
  metrics->AddGauge("resource_provider_manager/subscribed", kNoProviders,
                    [] { return 0.0; });
}

void DescribeMetrics(metrics::Metrics* metrics) {
  for (const auto& [name, help] : kHelp) metrics->Describe(name, help);
}

}  // namespace quorate::agent
