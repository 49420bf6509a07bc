#include "core/marathon/engine/instances/reconciler.h"

#include <chrono>
#include <functional>
#include <set>
#include <string>

#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/state/slots.h"
#include "core/marathon/state/suspects.h"

namespace quorate::marathon {
namespace {

using TaskVisitor = scheduler::Reconciler::Visitor;

// An operator who marks an agent as gone should not wait for the next round.
constexpr io::Duration kVolumesInterval = std::chrono::seconds(15);
// Those beyond this number are left to the rounds.
constexpr int kMaxWaitingVolumes = 1000;

void VisitInstanceTasks(const State& state, bool only_unconfirmed,
                        const TaskVisitor& visit) {
  for (const auto& [id, workload] : state.workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (only_unconfirmed && instance.confirmed) continue;
      for (const Task& task : instance.tasks) {
        if (!IsTerminal(task.condition)) visit(task.id, instance.agent->id);
      }
    }
  }
}

void VisitAllTasks(State& state, const TaskVisitor& visit) {
  VisitInstanceTasks(state, /*only_unconfirmed=*/false, visit);
  // Only this tells Marathon that the agent of an idle reservation is gone.
  for (const auto& [id, reservation] : state.reservations) {
    if (reservation.away()) continue;
    const std::string task_id = LastTaskIdOf(reservation);
    if (!state.FindByTask(task_id)) visit(task_id, reservation.agent->id);
  }
}

void VisitWaitingVolumes(State& state, const TaskVisitor& visit) {
  int visited = 0;
  for (const auto& [id, reservation] : state.reservations) {
    const Workload* workload = state.FindWorkload(reservation.spec_id);
    if (reservation.goal != Reservation::Goal::kRun || reservation.away() ||
        workload == nullptr || workload->instances.Find(id) != nullptr) {
      continue;
    }
    visit(LastTaskIdOf(reservation), reservation.agent->id);
    if (++visited == kMaxWaitingVolumes) return;
  }
}

// The master reports the retirement of an agent only for the tasks it knows.
void VisitAwaitedAgents(const State& state, const TaskVisitor& visit) {
  std::set<std::string> homes;
  for (const auto& [id, workload] : state.workloads) {
    for (const auto& [slot, home] : VacantHomes(workload)) {
      if (state.agents.IsSilent(home)) homes.insert(home);
    }
    if (workload.instances.all().size() != 1) continue;
    const Instance& only = workload.instances.all().begin()->second;
    if (only.unreachable_since && HoldsSharedPath(workload, only))
      visit(only.tasks.front().id, only.agent->id);
  }
  for (const std::string& home : homes) visit(kHomeProbe + home, home);
}

}  // namespace

Reconciler::Reconciler(Context& context, CallQueue& calls)
    : context_(context),
      reconciler_(
          context.clock, calls,
          {.interval = context.options.reconciliation_interval,
           .all = std::bind_front(VisitAllTasks, std::ref(context.state)),
           .unconfirmed =
               std::bind_front(VisitInstanceTasks, std::ref(context.state),
                               /*only_unconfirmed=*/true)}) {}

void Reconciler::OnSubscribed() {
  reconciler_.OnSubscribed();
  AskAboutWaitingVolumesLater();
}

void Reconciler::OnDisconnected() {
  reconciler_.OnDisconnected();
  volumes_.Cancel();
}

void Reconciler::AskAboutWaitingVolumesLater() {
  volumes_ = context_.clock.RunAfter(kVolumesInterval, [this] {
    reconciler_.AskAbout(
        std::bind_front(VisitWaitingVolumes, std::ref(context_.state)));
    reconciler_.AskAbout(
        std::bind_front(VisitAwaitedAgents, std::cref(context_.state)));
    AskAboutWaitingVolumesLater();
  });
}

}  // namespace quorate::marathon
