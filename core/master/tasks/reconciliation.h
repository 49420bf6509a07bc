// Answers to RECONCILE: what the master knows of a framework's tasks.

#ifndef QUORATE_CORE_MASTER_TASKS_RECONCILIATION_H_
#define QUORATE_CORE_MASTER_TASKS_RECONCILIATION_H_

#include <string>

#include "core/master/state/context.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

// If the call names no tasks, sends one update for each non-terminal task of
// the framework. Otherwise sends one for each named task, except where its
// agent may still reregister and report it. Answers about unknown tasks wait
// until the master has confirmed that it leads. Long answers are sent in
// slices, with back-pressure.
void Reconcile(Context& context, Framework& framework,
               const mesos::v1::scheduler::Call::Reconcile& call);

// Reconciles one task. `agent_id` is where the framework believes it to be, and
// is empty if it could be on any agent.
void ReconcileTask(Context& context, Framework& framework,
                   const std::string& task_id, const std::string& agent_id);

// For operations that the master does not know: it reports what became of the
// agents that they name.
void ReconcileOperations(
    Context& context, Framework& framework,
    const mesos::v1::scheduler::Call::ReconcileOperations& call);

// Reports the tasks of an agent that a new master has waited for, to the
// frameworks that may have forgotten them
// (core/protocol/wire/suspected_agents.h).
void ReportRecoveredTasks(Context& context, const Agent& agent);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_RECONCILIATION_H_
