#include "core/chronos/mesos/matching.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/chronos/mesos/offer_pool.h"
#include "core/chronos/mesos/task_builder.h"

namespace quorate::chronos {
namespace {

using mesos::v1::Offer;
using mesos::v1::TaskStatus;

// Keeps an ACCEPT call far below the master's limit on the size of a request.
constexpr size_t kMaxLaunchBytes = 8 << 20;
// A run that needs no GPU waits this long for an agent without free ones.
constexpr Millis kWaitBeforeGpuAgent = 10'000;

bool MayLaunchNext(const Job& job, const OfferPool& pool, Millis now) {
  const Run* const run = job.NextToLaunch();
  return run != nullptr && (job.definition.gpus() > 0 || !pool.OffersGpus() ||
                            now >= run->due_ms() + kWaitBeforeGpuAgent);
}

Placement PlacementOf(const Offer& offer) {
  const mesos::v1::Address& address = offer.url().address();
  return {.agent_id = offer.agent_id().value(),
          .hostname = offer.hostname(),
          .agent_address = absl::StrCat(
              address.ip().empty() ? offer.hostname() : address.ip(), ":",
              address.port())};
}

bool IsDrained(const TaskStatus& status) {
  return status.reason() == TaskStatus::REASON_AGENT_DRAINING;
}

std::string MessageOf(const TaskStatus& status) {
  const bool is_late =
      status.reason() == TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED;
  if (!is_late && !IsDrained(status)) return status.message();
  return absl::StrCat(
      is_late ? "it exceeded its time limit" : "its agent was drained",
      status.message().empty() ? "" : ": ", status.message());
}

TaskFate FateOf(const TaskStatus& status) {
  switch (status.state()) {
    case mesos::v1::TASK_STAGING:
      return TaskFate::kStaging;
    case mesos::v1::TASK_STARTING:
    case mesos::v1::TASK_RUNNING:
    case mesos::v1::TASK_KILLING:
      return TaskFate::kRunning;
    case mesos::v1::TASK_UNREACHABLE:
      return TaskFate::kUnreachable;
    case mesos::v1::TASK_UNKNOWN:
      return TaskFate::kForgotten;
    case mesos::v1::TASK_FINISHED:
      return TaskFate::kFinished;
    case mesos::v1::TASK_FAILED:
      // A restarted agent has given up on the executor, whatever the task did.
      return status.reason() ==
                     TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT
                 ? TaskFate::kGone
                 : TaskFate::kFailed;
    case mesos::v1::TASK_ERROR:
      return TaskFate::kInvalid;
    case mesos::v1::TASK_KILLED:
      return TaskFate::kKilled;
    case mesos::v1::TASK_DROPPED:
      return TaskFate::kAbsent;
    case mesos::v1::TASK_GONE:
      return status.source() == TaskStatus::SOURCE_MASTER &&
                     status.reason() == TaskStatus::REASON_RECONCILIATION
                 ? TaskFate::kAbsent
                 : TaskFate::kGone;
    case mesos::v1::TASK_GONE_BY_OPERATOR:
      // In a drain, the agent itself reports this for a task that it has
      // killed.
      return IsDrained(status) ? TaskFate::kKilled : TaskFate::kUnknown;
    default:
      return TaskFate::kUnknown;
  }
}

}  // namespace

std::vector<AgentAttribute> AttributesOf(const Offer& offer) {
  std::vector<AgentAttribute> attributes = {{"hostname", offer.hostname()}};
  for (const mesos::v1::Attribute& attribute : offer.attributes()) {
    if (attribute.has_text()) {
      attributes.push_back({attribute.name(), attribute.text().value()});
    } else if (attribute.has_scalar()) {
      attributes.push_back(
          {attribute.name(),
           absl::StrFormat("%.15g", attribute.scalar().value())});
    }
  }
  return attributes;
}

Offer::Operation::Launch MatchOffer(const Offer& offer, Millis now,
                                    Engine& engine) {
  return MatchOffer(offer, now, engine, [](const Job&) { return true; });
}

Offer::Operation::Launch MatchOffer(
    const Offer& offer, Millis now, Engine& engine,
    const std::function<bool(const Job&)>& accepts) {
  Offer::Operation::Launch launch;
  OfferPool pool(offer);
  const std::vector<AgentAttribute> attributes = AttributesOf(offer);
  const Placement placement = PlacementOf(offer);
  size_t bytes = 0;
  // Launching does not change the queue until agenda() is called again.
  for (const auto& [key, job] : engine.table().agenda().queue()) {
    if (!pool.HasCpusAndMemory()) break;
    if (!job->role.empty() && job->role != offer.allocation_info().role())
      continue;
    while (bytes < kMaxLaunchBytes && pool.HasRoomFor(job->definition) &&
           job->constraints.Allow(attributes) &&
           MayLaunchNext(*job, pool, now) && accepts(*job)) {
      mesos::v1::TaskInfo& task = *launch.add_task_infos();
      const std::vector<uint32_t> ports = pool.Take(job->definition, task);
      BuildTask(job->definition, engine.tasks().Launch(*job, placement, now),
                ports, task);
      bytes += task.ByteSizeLong();
    }
  }
  return launch;
}

TaskUpdate ToTaskUpdate(const TaskStatus& status) {
  return {.task = {status.task_id().value(), status.agent_id().value()},
          .fate = FateOf(status),
          .state = mesos::v1::TaskState_Name(status.state()),
          .message = MessageOf(status),
          .out_of_memory = status.reason() ==
                           TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY};
}

}  // namespace quorate::chronos
