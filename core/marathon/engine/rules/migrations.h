// A definition takes effect only after the one-shot apps that it depends on,
// here called its migrations, have succeeded.
//
// The steps of a deployment see to that while it runs. Whatever else would part
// a waiting definition from its migration either withdraws the definition from
// the catalog, or is refused. So nothing needs to be remembered afterwards.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_MIGRATIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_MIGRATIONS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The dependencies of `spec` and of the groups above it, after `change`.
std::vector<std::string> PrerequisitesOf(const Catalog& catalog,
                                         const Change& change,
                                         const RunSpec& spec);

// For each migration that has yet to succeed in `plan`, or in a deployment that
// `plan` awaits, the ids in `plan` whose new definitions wait for it.
using PendingMigrations = std::map<std::string, std::vector<std::string>>;
PendingMigrations PendingMigrationsOf(const State& state,
                                      const DeploymentPlan& plan);

// The same for all deployments that lock an id of `change`, or await one that
// does.
PendingMigrations PendingMigrationsNear(const State& state,
                                        const Change& change);

// The entries of `plan` that wait for any migration.
Change WaitingDefinitions(const State& state, const DeploymentPlan& plan);

// Refuses a change that would start a definition without its migration.
absl::Status CheckStepsHaveRun(const State& state, const Change& change);

// The same for the rollback of `plan`, which runs no migration.
absl::Status CheckReversible(const State& state, const DeploymentPlan& plan);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_MIGRATIONS_H_
