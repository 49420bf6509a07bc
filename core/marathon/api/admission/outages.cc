// The changes that stop instances before their successors run, or after which
// those may be unable to start.

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/api/admission/checks.h"
#include "core/marathon/engine/deployments/rollback_scope.h"
#include "core/marathon/planning/rollout.h"
#include "core/marathon/state/shortages.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

// The number of running instances that `entry` replaces.
int CountReplaced(const State& state, const SpecChange& entry) {
  if (!entry.Restarts() || entry.after->instances == 0 ||
      RunsOnce(*entry.after))
    return 0;
  const InstanceSet& instances = state.FindWorkload(entry.after->id)->instances;
  return instances.Count(Availability::kAvailable) +
         instances.Count(Availability::kUnconfirmed) +
         instances.Count(Availability::kLeaving);
}

bool IsRestartWithFiles(const SpecChange& entry) {
  return PoliciesOf(*entry.after).keeps_files_in_restart &&
         !ConfigDiffers(*entry.before, *entry.after);
}

// The fewest instances that serve while `running` ones are replaced.
int FewestServing(const SpecChange& entry, int running) {
  const RunSpec& spec = *entry.after;
  if (RunsOnEveryAgent(spec))
    return spec.upgrade.minimum_health_capacity > 0 ? running - 1 : 0;
  return IsRestartWithFiles(entry) ? spec.instances - 1
                                   : CapacityOf(spec).minimum_healthy;
}

std::string CauseOfOutage(const RunSpec& spec) {
  const bool is_service = PoliciesOf(spec).uses_compose_terms;
  if (HasPersistentVolumes(spec) || HasReplicaVolumes(spec))
    return "its volumes pass from the old instance to the new one";
  if (HasExclusiveVolume(spec))
    return absl::StrCat(
        "only one instance may write to its volume. If the "
        "program can share that, which a database never can, ",
        is_service ? "give the volume 'x-shared: true'"
                   : "set external.shared");
  return is_service ? "it stops first (see update_config.order)"
                    : "it stops first (see minimumHealthCapacity)";
}

}  // namespace

// In another cluster than one of `mesos init`, the agents may have the secret
// in their --secrets_dir.
void CheckSecretsOfStopped(Review& review) {
  const Intent& intent = review.intent;
  if (review.engine.options().port_beside_balancers == 0 ||
      intent.force.value_or(!intent.project))
    return;
  for (const auto& [id, entry] : review.change.specs) {
    const int running = CountReplaced(review.state, entry);
    if (running == 0 || !PoliciesOf(*entry.after).joins_project ||
        FewestServing(entry, running) >= running)
      continue;
    for (const auto& [key, source] : entry.after->secrets) {
      // The command has only just stored the secrets that its files define.
      const bool must_exist =
          intent.project && !intent.is_rollback()
              ? intent.project->external_secrets.contains(source)
              : intent.is_rollback() ||
                    !ConfigDiffers(*entry.before, *entry.after);
      if (!must_exist || !LacksSecret(review.state, *entry.after, source))
        continue;
      const absl::string_view name = absl::StripPrefix(source, "/");
      review.Refuse(absl::FailedPreconditionError(absl::StrCat(
          id,
          " would be stopped, and could not start again without the secret ",
          name, "; run ",
          problems::Advice(problems::Remedy::kSetMissingSecret, name),
          " first. --force goes on anyway")));
    }
  }
}

void AnnounceOutages(Review& review) {
  for (const auto& [id, entry] : review.change.specs) {
    const int running = CountReplaced(review.state, entry);
    if (running == 0 || FewestServing(entry, running) > 0) continue;
    const RunSpec& spec = *entry.after;
    const Revision* restored =
        review.intent.is_rollback() && review.change.restored.contains(id)
            ? review.state.revisions.at(id).Find(
                  review.change.restored.at(id).revision)
            : nullptr;
    if (restored && OutgrowsItsStrategy(spec, restored->replicas)) continue;
    if (!PoliciesOf(spec).restarts_in_place || spec.instances != 1 ||
        ConfigDiffers(*entry.before, spec)) {
      review.Announce(Consequence::Kind::kOutage, id,
                      "It is down until a new instance is ready, because " +
                          CauseOfOutage(spec));
      continue;
    }
    // Scripts find this one among the warnings of `mesos restart --json`.
    constexpr char kText[] =
        "Its only instance stops before it starts again, so it is down "
        "meanwhile";
    review.Announce(Consequence::Kind::kOutage, id, kText);
    review.Warn(id, kText);
    if (CapacityOf(spec).minimum_healthy > 0)
      review.Warn(id, absl::StrCat("If it needs no files outside volumes, the "
                                   "label ",
                                   kRestartOrderLabel,
                                   "=start-first avoids that outage"));
  }
}

void AnnounceDowngrades(Review& review) {
  if (!review.intent.is_rollback()) return;
  for (const auto& [id, clause] : DowngradesOf(review.state, review.change))
    review.Announce(Consequence::Kind::kData, id, clause);
}

}  // namespace quorate::marathon
