// Writes events to the subscription stream of an executor. An event for an
// executor without a stream is dropped, unless a function says otherwise.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_EVENTS_H_
#define QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_EVENTS_H_

#include "core/agent/state/model.h"
#include "core/base/queue_size.h"
#include "core/protocol/api/executor.pb.h"
#include "io/clock.h"

namespace quorate::agent {

// Closes the stream if the executor has left too many bytes unread. The
// executor may then subscribe again.
void SendEvent(Executor& executor, const mesos::v1::executor::Event& event);

void SendShutdown(Executor& executor);

// Allows the executor to forget a status update that it has sent.
void SendAcknowledged(Executor& executor, const mesos::v1::TaskStatus& status);

// If the executor has no stream, the kill is stored in `task.kill` for its next
// subscription.
void SendKill(Executor& executor, Task& task,
              const mesos::v1::KillPolicy& policy);

// Sends heartbeats until `executor.heartbeat` is cancelled or replaced.
void SendHeartbeats(io::Clock& clock, Executor& executor);

// Returns the largest number of bytes that any executor has left unread.
QueueSize UnreadEvents(const Workload& workload);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_EVENTS_H_
