#include "core/marathon/http/views/deployments.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/definitions/json/diff.h"
#include "core/definitions/json/service_keys.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/deployments/canaries.h"
#include "core/marathon/engine/deployments/preconditions.h"
#include "core/marathon/http/views/apps.h"
#include "core/marathon/http/views/offers.h"
#include "core/marathon/http/views/tasks.h"
#include "core/marathon/state/plan.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/api/json.h"

namespace quorate::marathon {
namespace {

void WriteAction(const Action& action, ObjectWriter& out) {
  out.Put("action", action.Name());
  out.Put(action.is_pod ? "pod" : "app", action.id);
}

void WriteFieldChange(const FieldChange& change, ObjectWriter& out) {
  out.PutIfSet("file", change.file);
  out.Put("path", change.path);
  if (!change.before.empty()) out.Key("before").Raw(change.before);
  if (!change.after.empty()) out.Key("after").Raw(change.after);
}

void WriteSpecChange(const std::pair<const std::string, SpecChange>& item,
                     ObjectWriter& out) {
  const auto& [id, entry] = item;
  std::vector<FieldChange> fields;
  absl::string_view kind = entry.after ? "create" : "delete";
  if (entry.before && entry.after) {
    fields = ChangedFields(*entry.before, *entry.after);
    kind = entry.Restarts() ? "restart" : "scale";
  }
  out.Put("id", id).Put("change", kind).Put("restart", entry.Restarts());
  out.PutEach("fields", fields, WriteFieldChange);
  const RunSpecPtr& spec = entry.after ? entry.after : entry.before;
  if (!fields.empty() && HaveServiceKeys(*entry.before, *entry.after))
    out.PutEach("keys", ChangedKeys(*entry.before, *entry.after),
                WriteFieldChange);
  if (!PersistentVolumesOf(*spec).empty()) out.Put("resident", true);
  if (entry.before && IsScheduled(*entry.before) &&
      !(entry.after && IsScheduled(*entry.after)))
    out.Put("deletesJob", true);
  else if (entry.before && IsScheduled(*entry.before) &&
           entry.before->instances > 0 && entry.after->instances == 0)
    out.Put("stopsJob", true);
}

// Empty if the change only gives the group a new version.
absl::string_view KindOf(const GroupChange& entry) {
  if (!entry.before) return "create";
  if (!entry.after) return "delete";
  GroupSpec before = *entry.before;
  before.version = entry.after->version;
  return before == *entry.after ? "" : "update";
}

void PutSummary(absl::string_view key, const RejectionSummary& summary,
                ObjectWriter& out) {
  out.PutEach(
      key, summary, [&](const RejectionCount& count, ObjectWriter& item) {
        item.Put(
            "reason",
            RejectionName(static_cast<Rejection>(&count - summary.data())));
        item.Put("declined", count.declined).Put("processed", count.processed);
      });
}

void WriteUnusedOffer(const std::pair<const std::string, UnusedOffer>& item,
                      ObjectWriter& out) {
  const UnusedOffer& unused = item.second;
  std::vector<absl::string_view> reasons;
  for (size_t i = 0; i < kRejections; ++i) {
    if (unused.reasons[i]) {
      reasons.push_back(RejectionName(static_cast<Rejection>(i)));
    }
  }
  out.Put("reason", reasons).Put("timestamp", unused.time);
  ObjectWriter offer = out.Object("offer");
  WriteOffer(*unused.offer, offer);
}

}  // namespace

void WriteStep(const Step& step, ObjectWriter& out) {
  out.PutEach("actions", step, WriteAction);
}

std::optional<answers::Canary> CanaryOf(const Workload& workload) {
  static constexpr absl::string_view kPhases[] = {"starting", "held",
                                                  "promoted"};
  // Before its step, the active definition is still the stable one.
  if (!workload.canary || !workload.deploying) return std::nullopt;
  const CanaryPolicy policy = CanaryPolicyOf(*workload.active);
  const int available =
      workload.instances.Count(Config::kCurrent, Availability::kAvailable);
  answers::Canary canary;
  canary.set_state(std::string(NameOf(workload.canary->phase, kPhases)));
  canary.set_instances(policy.instances);
  canary.set_available(std::min(available, policy.instances));
  if (workload.AwaitsPromotion()) {
    canary.set_awaits_promotion(true);
    for (const auto& [id, instance] : workload.instances.all()) {
      if (!workload.instances.IsCurrent(instance)) continue;
      for (const Task& task : instance.tasks) canary.add_task_ids(task.id);
    }
  }
  canary.set_stable_fails(FailsToScaleStable(workload));
  if (policy.promote_after)
    canary.set_promote_after_seconds(*policy.promote_after /
                                     std::chrono::seconds(1));
  return canary;
}

void WriteDeployment(const State& state, const Deployment& deployment,
                     ObjectWriter& out) {
  const DeploymentPlan& plan = *deployment.plan;
  std::vector<absl::string_view> apps;
  std::vector<absl::string_view> pods;
  for (const auto& [id, entry] : plan.change->specs) {
    const RunSpecPtr& spec = entry.after ? entry.after : entry.before;
    (spec->app() ? apps : pods).emplace_back(id);
  }
  out.Put("id", plan.id).Put("version", plan.change->version);
  out.Put("affectedApps", apps).Put("affectedPods", pods);
  out.PutEach("steps", plan.steps, WriteStep);
  const Step none;
  out.PutEach(
      "currentActions",
      deployment.step < plan.steps.size() ? plan.steps[deployment.step] : none,
      [&](const Action& action, ObjectWriter& item) {
        WriteAction(action, item);
        PutReadinessResults(InstancesOf(state, action.id), item);
        const Workload* workload = state.FindWorkload(action.id);
        if (const auto canary = workload ? CanaryOf(*workload) : std::nullopt)
          api::WriteAnswer(*canary, item.Key("canary"));
      });
  out.Put("currentStep", deployment.step + 1);
  out.Put("totalSteps", plan.steps.size());
}

void WriteDryRun(const State& state, const Change& change, ObjectWriter& out) {
  WriteDryRun(state, change, FindWarnings(state, change, IdsDefinedBy(change)),
              out);
}

void WriteDryRun(const State& state, const Change& change,
                 const WarningsById& warnings, ObjectWriter& out) {
  out.PutEach("steps", Plan(state.catalog, change), WriteStep);
  out.PutEach("changes", change.specs,
              [&](const auto& entry, ObjectWriter& item) {
                WriteSpecChange(entry, item);
                const auto found = warnings.find(entry.first);
                if (found == warnings.end()) return;
                item.PutIfSet("warning", found->second.obstacle);
                item.Put("warnings", found->second.Sentences());
                item.Put("codes", found->second.Codes());
              });
  std::vector<std::pair<absl::string_view, absl::string_view>> groups;
  for (const auto& [id, entry] : change.groups) {
    if (!KindOf(entry).empty()) groups.emplace_back(id, KindOf(entry));
  }
  out.PutEach("groups", groups, [](const auto& group, ObjectWriter& item) {
    item.Put("id", group.first).Put("change", group.second);
  });
  const std::set<std::string> locks = LocksOf(state, change);
  out.Put("lockedBy", std::vector<std::string>(locks.begin(), locks.end()));
}

void WriteQueueItem(const Workload& workload, io::Instant now,
                    QueueEmbeds embeds, ObjectWriter& out) {
  const QueueEntry& entry = *workload.queue;
  const OfferStatistics& offers = entry.offers;
  const io::Duration delay = workload.backoff.TimeLeft(now);
  out.Put("count", entry.count).Put("since", entry.since);
  out.Object("delay")
      .Put("timeLeftSeconds",
           std::chrono::ceil<std::chrono::seconds>(delay).count())
      .Put("overdue", delay == io::Duration::zero() && !workload.suspended);
  {
    ObjectWriter summary = out.Object("processedOffersSummary");
    summary.Put("processedOffersCount", offers.processed);
    summary.Put("unusedOffersCount", offers.unused);
    summary.PutIfSet("lastUnusedOfferAt", offers.last_unused_at);
    summary.PutIfSet("lastUsedOfferAt", offers.last_used_at);
    PutSummary("rejectSummaryLastOffers", offers.SummaryOfLastOffers(),
               summary);
    PutSummary("rejectSummaryLaunchAttempt", offers.SummaryOfLaunchAttempt(),
               summary);
  }
  if (embeds.offers) {
    out.PutEach("lastUnusedOffers", offers.last_unused,
                [&](const auto& unused, ObjectWriter& item) {
                  WriteUnusedOffer(unused, item);
                  if (!embeds.constraints) return;
                  item.Put("unfulfilledConstraints",
                           ConstraintArrays(UnfulfilledConstraints(
                               workload, unused.second)));
                });
  }
  ObjectWriter spec = out.Object(entry.spec->app() ? "app" : "pod");
  WriteVersionedSpec(*entry.spec, spec);
}

}  // namespace quorate::marathon
