#include "core/marathon/engine/reconciler.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/marathon/tasks/ids.h"

namespace quorate::marathon {
namespace {

// The master does not answer for an agent that may still register again.
constexpr quorate::Backoff kReconcileBackoff{std::chrono::seconds(2),
                                             std::chrono::seconds(30)};
// By then most agents have registered with a new master, and have reported the
// tasks that Marathon does not know.
constexpr io::Duration kFirstRound = std::chrono::minutes(1);
// An operator who marks an agent as gone should not wait for the next round.
constexpr io::Duration kVolumesInterval = std::chrono::seconds(15);
constexpr int kTasksPerCall = 1000;

}  // namespace

void Reconciler::OnSubscribed() {
  AskAboutUnconfirmed(kReconcileBackoff);
  AskForUnknownTasks();
  AskAboutWaitingVolumesLater();
  ScheduleRound(
      std::min(kFirstRound, context_.options.reconciliation_interval));
}

void Reconciler::OnDisconnected() {
  retry_.Cancel();
  round_.Cancel();
  volumes_.Cancel();
}

bool Reconciler::AskAbout(bool only_unconfirmed) {
  bool any = false;
  Call call;
  const auto flush = [&] {
    if (call.reconcile().tasks().empty()) return;
    any = true;
    call.set_type(Call::RECONCILE);
    calls_.Send(std::exchange(call, {}));
  };
  const auto ask = [&](const std::string& task_id,
                       const std::string& agent_id) {
    Call::Reconcile::Task& asked = *call.mutable_reconcile()->add_tasks();
    asked.mutable_task_id()->set_value(task_id);
    asked.mutable_agent_id()->set_value(agent_id);
    if (call.reconcile().tasks_size() >= kTasksPerCall) flush();
  };
  for (const auto& [id, workload] : context_.state.workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (only_unconfirmed && instance.confirmed) continue;
      for (const Task& task : instance.tasks) {
        if (!IsTerminal(task.condition)) ask(task.id, instance.agent->id);
      }
    }
  }
  // Only this tells Marathon that the agent of an idle reservation is gone.
  for (const auto& [id, reservation] : context_.state.reservations) {
    const std::string task_id = LastTaskIdOf(reservation);
    if (only_unconfirmed || context_.state.FindByTask(task_id)) continue;
    ask(task_id, reservation.agent->id);
  }
  flush();
  return any;
}

// With an empty list, the master reports every task that it knows.
void Reconciler::AskForUnknownTasks() {
  Call call;
  call.set_type(Call::RECONCILE);
  call.mutable_reconcile();
  calls_.Send(std::move(call));
}

void Reconciler::AskAboutUnconfirmed(quorate::Backoff backoff) {
  if (!AskAbout(/*only_unconfirmed=*/true)) return;
  const io::Duration delay = backoff.Next();
  retry_ = context_.clock.RunAfter(
      delay, [this, backoff] { AskAboutUnconfirmed(backoff); });
}

// Those beyond one call are left to the rounds.
void Reconciler::AskAboutWaitingVolumesLater() {
  volumes_ = context_.clock.RunAfter(kVolumesInterval, [this] {
    Call call;
    for (const auto& [id, reservation] : context_.state.reservations) {
      const Workload* workload =
          context_.state.FindWorkload(reservation.spec_id);
      if (reservation.goal != Reservation::Goal::kRun || workload == nullptr ||
          workload->instances.Find(id) != nullptr) {
        continue;
      }
      Call::Reconcile::Task& asked = *call.mutable_reconcile()->add_tasks();
      asked.mutable_task_id()->set_value(LastTaskIdOf(reservation));
      asked.mutable_agent_id()->set_value(reservation.agent->id);
      if (call.reconcile().tasks_size() == kTasksPerCall) break;
    }
    call.set_type(Call::RECONCILE);
    if (call.has_reconcile()) calls_.Send(std::move(call));
    AskAboutWaitingVolumesLater();
  });
}

void Reconciler::ScheduleRound(io::Duration delay) {
  round_ = context_.clock.RunAfter(delay, [this] {
    AskAbout(/*only_unconfirmed=*/false);
    AskForUnknownTasks();
    ScheduleRound(context_.options.reconciliation_interval);
  });
}

}  // namespace quorate::marathon
