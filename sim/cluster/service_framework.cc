#include "sim/cluster/service_framework.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

constexpr io::Duration kTurn = std::chrono::seconds(1);
constexpr char kInstance[] = "instance";
constexpr char kJob[] = "job";

}  // namespace

ServiceFramework::ServiceFramework(World& world, Cluster& cluster,
                                   const ServiceOptions& options)
    : world_(world),
      framework_(cluster.framework()),
      options_(options),
      instances_(world, options.instances),
      jobs_(world, {.first = world.now() + options.interval,
                    .interval = options.interval,
                    .epsilon = options.epsilon}),
      next_due_(world.now() + options.interval) {
  for (AgentNode* agent : cluster.agents()) Watch(*agent);
  ArmTurn();
}

// Chains to the hooks that already watch the agent's commands.
void ServiceFramework::Watch(AgentNode& agent) {
  HostContainers& containers = agent.containers();
  containers.on_command = [this, alive = alive_,
                           other = std::move(containers.on_command)](
                              const io::ContainerSpec& spec) {
    if (other) other(spec);
    const auto task = spec.environment.find("MESOS_EXECUTOR_ID");
    if (*alive && task != spec.environment.end()) {
      OnStarted(spec.id, task->second);
    }
  };
  containers.on_command_ended =
      [this, alive = alive_, other = std::move(containers.on_command_ended)](
          const std::string& id, std::optional<int> wait_status) {
        if (other) other(id, wait_status);
        if (*alive) OnEnded(id, wait_status);
      };
}

void ServiceFramework::OnStarted(const std::string& container_id,
                                 const std::string& task_id) {
  const bool is_job = absl::StartsWith(task_id, kJob);
  if (!is_job && !absl::StartsWith(task_id, kInstance)) return;
  running_[container_id] = task_id;
  if (is_job) {
    jobs_.Began(container_id);
  } else {
    instances_.Started(task_id);
  }
}

void ServiceFramework::OnEnded(const std::string& container_id,
                               std::optional<int> wait_status) {
  const auto running = running_.extract(container_id);
  if (running.empty()) return;
  if (absl::StartsWith(running.mapped(), kJob)) {
    jobs_.Ended(container_id, wait_status == 0);
  } else {
    instances_.Ended(running.mapped());
  }
}

// -----------------------------------------------------------------------------

void ServiceFramework::ArmTurn() {
  world_.After(kTurn, "services", [this, alive = alive_] {
    if (!*alive) return;
    if (framework_.running() && !framework_.paused()) {
      KeepInstances();
      StartJobs();
    }
    jobs_.Check();
    ArmTurn();
  });
}

bool ServiceFramework::IsLost(const std::string& task_id) const {
  const std::vector<std::string>& states = framework_.States(task_id);
  return framework_.Ended(task_id) ||
         (!states.empty() && states.back() == "TASK_UNREACHABLE");
}

void ServiceFramework::KeepInstances() {
  std::vector<std::string> well;
  std::copy_if(wanted_.begin(), wanted_.end(), std::back_inserter(well),
               [this](const std::string& id) { return !IsLost(id); });
  while (well.size() < options_.instances) {
    well.push_back(absl::StrCat(kInstance, launched_++));
    wanted_.push_back(well.back());
    framework_.Launch(well.back(), "sleep 1000000");
  }
  for (; well.size() > options_.instances; well.pop_back()) {
    framework_.KillTask(well.back());
    std::erase(wanted_, well.back());
  }
  instances_.CountOn({well.begin(), well.end()});
}

void ServiceFramework::StartJobs() {
  for (; next_due_ <= world_.now(); next_due_ += options_.interval) {
    due_jobs_.push_back({next_due_, ""});
  }
  std::erase_if(due_jobs_, [this](DueJob& job) { return Settle(job); });
}

bool ServiceFramework::Settle(DueJob& job) {
  if (framework_.Reached(job.run, "TASK_FINISHED")) return true;
  if (world_.now() > job.due + options_.epsilon) {
    const bool waits =
        framework_.Knows(job.run) && framework_.AgentOf(job.run).empty();
    if (waits) framework_.KillTask(job.run);
    return true;
  }
  if (job.run.empty() || IsLost(job.run)) {
    job.run = absl::StrCat(kJob, launched_++);
    framework_.Launch(job.run, "sleep 1");
  }
  return false;
}

// -----------------------------------------------------------------------------

void ServiceFramework::Insist() {
  instances_.Insist();
  jobs_.Insist();
}

void ServiceFramework::Await(const std::function<bool()>& condition,
                             io::Duration at_most) {
  if (world_.RunUntil(condition, at_most)) return;
  world_.FailStuck(absl::StrCat(
      "not within ",
      std::chrono::duration_cast<std::chrono::seconds>(at_most).count(),
      " s: all that a service needs; ", instances_.ToString(), ", and ",
      jobs_.kept(), " jobs were in time"));
}

void ServiceFramework::AwaitInstances(io::Duration at_most) {
  Await([this] { return instances_.serving() == options_.instances; }, at_most);
}

void ServiceFramework::AwaitJobs(int times) {
  Await([this, times] { return jobs_.kept() >= times; },
        (times + 1) * options_.interval + options_.epsilon);
}

void ServiceFramework::AwaitOrder() {
  Insist();
  Await([this] { return instances_.converged(); }, Cluster::kLaunchBound);
  AwaitJobs(3);
}

}  // namespace quorate::sim
