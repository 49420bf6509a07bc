#include "core/marathon/engine/definitions.h"

#include <set>

#include "core/marathon/engine/failures.h"

namespace quorate::marathon {
namespace {

void DropOldVersions(Context& context, Workload& workload) {
  if (workload.versions.size() <= context.options.max_versions) return;
  std::set<Version> in_use;
  if (workload.active) in_use.insert(workload.active->version);
  for (const auto& [id, instance] : workload.instances.all()) {
    in_use.insert(instance.spec->version);
  }
  auto it = workload.versions.begin();
  for (size_t old = workload.versions.size() - context.options.max_versions;
       old > 0; --old) {
    if (in_use.contains(it->first)) {
      ++it;
      continue;
    }
    context.journal.Delete(*it->second);
    it = workload.versions.erase(it);
  }
}

void EmitHealthChecks(Context& context, Event::Type type,
                      const RunSpecPtr& spec) {
  if (!spec || !spec->app()) return;
  for (size_t i = 0; i < spec->app()->health_checks.size(); ++i) {
    context.Emit({.type = type, .spec = spec, .check = i});
  }
}

}  // namespace

void ApplyChange(Context& context, const ChangePtr& change) {
  if (change->specs.empty() && change->groups.empty()) return;
  State& state = context.state;
  state.catalog.Apply(*change);
  for (const auto& [id, group] : change->groups) {
    if (group.after) {
      context.journal.Save(*group.after);
    } else if (group.before) {
      context.journal.Delete(*group.before);
    }
  }
  for (const auto& [id, spec] : change->specs) {
    Workload& workload = state.WorkloadFor(id);
    if (spec.after) {
      workload.versions[spec.after->version] = spec.after;
      context.journal.Save(*spec.after);
      DropOldVersions(context, workload);
    }
    context.Save(workload);
  }
  state.changes.push_back(change);
  context.journal.Save(*change);
  while (state.changes.size() > context.options.max_versions) {
    context.journal.Delete(*state.changes.front());
    state.changes.pop_front();
  }
}

void Activate(Context& context, Workload& workload, const RunSpecPtr& spec) {
  const RunSpecPtr old = workload.active;
  if (old == spec || (old && spec && old->version == spec->version)) return;
  if (!old || !spec ||
      old->last_config_change_at != spec->last_config_change_at) {
    EmitHealthChecks(context, Event::Type::kRemoveHealthCheck, old);
    EmitHealthChecks(context, Event::Type::kAddHealthCheck, spec);
    workload.queue.reset();
    workload.shares_from.reset();
  }
  workload.active = spec;
  workload.instances.SetCurrent(spec);
  Resume(context, workload);
}

}  // namespace quorate::marathon
