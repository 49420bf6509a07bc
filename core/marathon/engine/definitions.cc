#include "core/marathon/engine/definitions.h"

#include <algorithm>
#include <set>

#include "core/marathon/engine/failures.h"

namespace quorate::marathon {
namespace {

// While the history is too large, each app or pod keeps an equal number of
// bytes, and at least the version that a rollback needs.
size_t VersionsToKeep(const Context& context, const Workload& workload) {
  const State& state = context.state;
  const EngineOptions& options = context.options;
  if (state.sizes.history() <= 2 * options.max_definition_bytes)
    return options.max_versions;
  const size_t bytes =
      options.max_definition_bytes / 2 / state.workloads.size();
  return std::min(options.max_versions,
                  std::max<size_t>(2, bytes / state.sizes.OfSpec(workload.id)));
}

// The changes also hold the definitions that were deleted.
void RecordChange(Context& context, const ChangePtr& change, size_t size) {
  State& state = context.state;
  state.changes.push_back(change);
  state.change_sizes[change->version] = size;
  context.journal.Save(*change);
  size_t earlier = 0;
  for (const auto& [version, bytes] : state.change_sizes) earlier += bytes;
  earlier -= size;
  while (state.changes.size() > context.options.max_versions ||
         earlier > context.options.max_definition_bytes / 2) {
    const Change& oldest = *state.changes.front();
    if (const auto known = state.change_sizes.extract(oldest.version))
      earlier -= std::min(earlier, known.mapped());
    context.journal.Delete(oldest);
    state.changes.pop_front();
  }
}

void DropOldVersions(Context& context, Workload& workload) {
  const size_t kept = VersionsToKeep(context, workload);
  if (workload.versions.size() <= kept) return;
  std::set<Version> in_use;
  if (workload.active) in_use.insert(workload.active->version);
  for (const auto& [id, instance] : workload.instances.all()) {
    in_use.insert(instance.spec->version);
  }
  auto it = workload.versions.begin();
  for (size_t old = workload.versions.size() - kept; old > 0; --old) {
    if (in_use.contains(it->first)) {
      ++it;
      continue;
    }
    context.journal.Delete(*it->second);
    it = workload.versions.erase(it);
  }
  context.state.sizes.SetVersions(workload.id, workload.versions);
}

void EmitHealthChecks(Context& context, Event::Type type,
                      const RunSpecPtr& spec) {
  if (!spec || !spec->app()) return;
  for (size_t i = 0; i < spec->app()->health_checks.size(); ++i) {
    context.Emit({.type = type, .spec = spec, .check = i});
  }
}

}  // namespace

void MeasureDefinitions(State& state) {
  for (const auto& [id, workload] : state.workloads) {
    state.sizes.SetVersions(id, workload.versions);
  }
  for (const auto& [id, group] : state.catalog.groups()) {
    state.sizes.SetGroup(id, SizeOf(group));
  }
}

void ApplyChange(Context& context, const ChangePtr& change) {
  if (change->specs.empty() && change->groups.empty()) return;
  State& state = context.state;
  state.catalog.Apply(*change);
  size_t size = 0;
  for (const auto& [id, group] : change->groups) {
    state.sizes.SetGroup(id, group.after ? SizeOf(*group.after) : 0);
    if (group.before) size += SizeOf(*group.before);
    if (group.after) {
      context.journal.Save(*group.after);
    } else if (group.before) {
      context.journal.Delete(*group.before);
    }
  }
  for (const auto& [id, spec] : change->specs) {
    Workload& workload = state.WorkloadFor(id);
    size += state.sizes.OfSpec(id);
    if (spec.after) {
      workload.versions[spec.after->version] = spec.after;
      context.journal.Save(*spec.after);
      state.sizes.SetVersions(id, workload.versions);
      DropOldVersions(context, workload);
    }
    context.Save(workload);
  }
  RecordChange(context, change, size);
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
