#include "core/marathon/projects/outcomes.h"

#include <chrono>

#include "core/definitions/spec/modes.h"
#include "core/marathon/engine/instances/summary.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kLateSuccessPoll = std::chrono::seconds(1);

// A scaling succeeds without a verdict, and nobody verifies the undoing of a
// deployment.
bool ProvesDefinition(const DeploymentPlan& plan, const Workload& workload,
                      const Revision& revision) {
  const SpecChange& entry = plan.change->specs.at(workload.id);
  return plan.rollback_of.empty() &&
         !(workload.service_record.unproven && workload.Wanted() > 0) &&
         (revision.outcome != Revision::Outcome::kFailed || !entry.before ||
          entry.Restarts() || ConfigDiffers(*entry.before, *entry.after));
}

// A rollback does not run a one-shot app again, and a later run says nothing
// about the revision that has failed. No deployment runs a scheduled app, so
// its revision works whenever its deployment does.
bool KeepsFailure(const Workload& workload, const Revision& revision) {
  return revision.outcome == Revision::Outcome::kFailed &&
         RunsOnce(*workload.active) && !IsScheduled(*workload.active) &&
         workload.completed_config != workload.active->config;
}

}  // namespace

void RevisionOutcomes::Recover() {
  for (auto& [id, tree] : context_.state.revisions) {
    // A restore or an earlier release has ended its deployment.
    if (!tree.is_deleted && tree.instances > 0 &&
        tree.current().outcome == Revision::Outcome::kPending &&
        context_.state.FindWorkload(id)->deployment_id.empty()) {
      MarkFailed(tree, tree.head);
      context_.journal.Save(id, tree);
    }
    WatchIfDoubtful(id);
  }
}

bool RevisionOutcomes::Works(const Workload& workload) const {
  if (!workload.deployment_id.empty()) return false;
  if (RunsOnce(*workload.active)) return workload.HasCompleted();
  const ServiceSummary summary = Summarize(context_, workload);
  // A global service wants no instance while no agent is known.
  return summary.status == ServiceSummary::kRunning && summary.available > 0 &&
         !summary.lacks_uptime;
}

void RevisionOutcomes::OnDeploymentEnded(const DeploymentPlan& plan,
                                         bool has_succeeded) {
  for (const auto& [id, entry] : plan.change->specs) {
    const Workload& workload = *context_.state.FindWorkload(id);
    // The remainder of a superseded deployment may have the service now.
    if (!workload.deployment_id.empty()) continue;
    if (!entry.after) {
      // A deployment that fails keeps the services that it omits.
      if (context_.state.catalog.FindSpec(id)) WatchIfDoubtful(id);
      continue;
    }
    RevisionTree& tree = context_.state.revisions.at(id);
    const RevisionTree before = tree;
    const bool is_in_effect = !tree.is_deleted && workload.active &&
                              workload.active->version == tree.latest &&
                              tree.latest == entry.after->version;
    if (has_succeeded) tree.is_returning = false;
    if (entry.after->instances > 0) {
      if (is_in_effect && !KeepsFailure(workload, tree.current()) &&
          ((has_succeeded &&
            ProvesDefinition(plan, workload, tree.current())) ||
           Works(workload))) {
        MarkWorked(tree, tree.latest);
      } else {
        MarkFailed(tree, tree.RevisionAt(entry.after->version));
      }
    }
    if (tree != before) context_.journal.Save(id, tree);
    WatchIfDoubtful(id);
  }
}

void RevisionOutcomes::WatchIfDoubtful(const std::string& id) {
  const RevisionTree& tree = context_.state.revisions.at(id);
  if (tree.is_deleted || tree.instances == 0 ||
      (tree.current().outcome == Revision::Outcome::kWorked &&
       !tree.is_returning))
    return;
  if (watched_.empty())
    next_look_ =
        context_.clock.RunAfter(kLateSuccessPoll, [this] { LookAgain(); });
  watched_.insert(id);
}

void RevisionOutcomes::LookAgain() {
  for (const std::string& id : std::exchange(watched_, {})) {
    const Workload* workload = context_.state.FindWorkload(id);
    // The end of a deployment renews the watch.
    if (!context_.state.catalog.FindSpec(id) ||
        !workload->deployment_id.empty())
      continue;
    RevisionTree& tree = context_.state.revisions.at(id);
    if (tree.instances == 0 || !Works(*workload) ||
        KeepsFailure(*workload, tree.current())) {
      WatchIfDoubtful(id);
      continue;
    }
    MarkWorked(tree, tree.latest);
    context_.journal.Save(id, tree);
    on_late_success_(id);
  }
}

}  // namespace quorate::marathon
