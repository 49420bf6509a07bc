#include "core/agent/executors/executor_events.h"

#include <glog/logging.h>

#include <algorithm>

#include "core/base/http/recordio.h"
#include "core/protocol/api/media.h"

namespace quorate::agent {

using mesos::v1::TaskStatus;
using mesos::v1::executor::Event;

namespace {

constexpr io::Duration kHeartbeatInterval = std::chrono::minutes(30);
constexpr size_t kMaxStreamBytes = 64 << 20;

}  // namespace

void SendEvent(Executor& executor, const Event& event) {
  if (executor.stream == nullptr) return;
  executor.stream->Write(
      http::EncodeRecord(api::SerializeBody(executor.media, event)));
  if (executor.stream->queued_bytes() <= kMaxStreamBytes) return;
  LOG(WARNING) << "executor '" << executor.id()
               << "' does not read its events; closing its subscription";
  executor.stream.reset();
}

void SendShutdown(Executor& executor) {
  Event event;
  event.set_type(Event::SHUTDOWN);
  SendEvent(executor, event);
}

void SendAcknowledged(Executor& executor, const TaskStatus& status) {
  Event event;
  event.set_type(Event::ACKNOWLEDGED);
  *event.mutable_acknowledged()->mutable_task_id() = status.task_id();
  event.mutable_acknowledged()->set_uuid(status.uuid());
  SendEvent(executor, event);
}

void SendKill(Executor& executor, Task& task,
              const mesos::v1::KillPolicy& policy) {
  task.kill.reset();
  if (executor.stream == nullptr) {
    task.kill = policy;
    return;
  }
  Event event;
  event.set_type(Event::KILL);
  *event.mutable_kill()->mutable_task_id() = task.info.task_id();
  if (policy.has_grace_period()) {
    *event.mutable_kill()->mutable_kill_policy() = policy;
  }
  SendEvent(executor, event);
}

void SendHeartbeats(io::Clock& clock, Executor& executor) {
  executor.heartbeat = clock.RunAfter(kHeartbeatInterval, [&clock, &executor] {
    Event event;
    event.set_type(Event::HEARTBEAT);
    SendEvent(executor, event);
    SendHeartbeats(clock, executor);
  });
}

QueueSize UnreadEvents(const Workload& workload) {
  size_t unread = 0;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->stream == nullptr) continue;
      unread = std::max(unread, executor->stream->queued_bytes());
    }
  }
  return {"unread events", unread, kMaxStreamBytes, true};
}

}  // namespace quorate::agent
