// Handles the SUBSCRIBE call of an executor. After a broken connection or a
// restart of the agent, the two sides may disagree about the executor's tasks,
// so each subscription also reconciles them.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_SUBSCRIPTIONS_H_
#define QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_SUBSCRIPTIONS_H_

#include <memory>

#include "core/agent/executors/executor_terminator.h"
#include "core/agent/executors/task_admission.h"
#include "core/agent/executors/task_dispatcher.h"
#include "core/agent/executors/task_reporter.h"
#include "core/agent/state/model.h"
#include "core/base/http/server.h"
#include "core/protocol/api/executor.pb.h"
#include "core/protocol/api/media.h"
#include "io/clock.h"

namespace quorate::agent {

class ExecutorSubscriptions {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Clock& clock;
    const mesos::v1::AgentInfo& agent_info;
    const Workload& workload;
    TaskReporter& reporter;
    ExecutorTerminator& terminator;
    TaskDispatcher& dispatcher;
    TaskAdmission& admission;
  };

  explicit ExecutorSubscriptions(Context context) : context_(context) {}

  // Replaces the executor's stream, takes the unacknowledged updates of the
  // validated `call`, and sends the kills and tasks that were waiting. An
  // executor that is terminating only receives SHUTDOWN.
  void Subscribe(Executor& executor,
                 const mesos::v1::executor::Call::Subscribe& call,
                 api::MediaType media, std::unique_ptr<http::Stream> stream);

 private:
  // Adds the tasks that the executor has and the agent has forgotten, or kills
  // those that cannot be added. Their updates are in the same call, and may
  // show that a task has ended since.
  void AdoptTasks(Executor& executor,
                  const mesos::v1::executor::Call::Subscribe& call);
  // Marks the tasks that were sent and that the executor does not list as
  // missing, and sends the stored kills of the others.
  void CompareTasks(Executor& executor,
                    const mesos::v1::executor::Call::Subscribe& call);
  // Drops the missing tasks that still have no status: they were in flight when
  // the stream broke. Shuts down a built-in executor that has no live task.
  void DropLost(Executor& executor);

  const Context context_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_SUBSCRIPTIONS_H_
