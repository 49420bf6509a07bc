#include "core/marathon/engine/rules/missing_migrations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/one_off.h"
#include "core/definitions/spec/residency.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

constexpr size_t kMaxGaps = 8;

struct CopyWithGaps {
  const std::string& volume;
  const Gaps& gaps;
  bool is_current = false;
};

std::vector<CopyWithGaps> CopiesWithGaps(const State& state) {
  std::vector<CopyWithGaps> all;
  for (const auto& [id, copy] : state.volume_copies) {
    if (copy.gaps.empty()) continue;
    all.push_back(
        {copy.name, copy.gaps, copy.goal == VolumeCopy::Goal::kCurrent});
  }
  for (const auto& [id, each] : state.reservations) {
    if (each.gaps.empty()) continue;
    all.push_back({each.spec_id, each.gaps,
                   each.copy == Reservation::Copy::kCurrent &&
                       each.goal != Reservation::Goal::kRelease &&
                       !each.retained()});
  }
  return all;
}

// After a rollback, the time of the earlier configuration stands for its run.
io::WallTime TimeOfMigration(const Workload& migration) {
  const Version config = migration.active->config;
  return config == migration.completed_config
             ? migration.completed_at.value_or(config)
             : config;
}

bool LacksWritesAt(const CopyWithGaps& copy, io::WallTime time) {
  return std::ranges::any_of(copy.gaps, [&](const VolumeCopy::Gap& gap) {
    return gap.from < time && time <= gap.until;
  });
}

bool MayMigrate(const Catalog& catalog, const RunSpec& migration,
                const std::string& volume) {
  std::vector<RunSpecPtr> near = {catalog.FindSpec(migration.id)};
  if (const std::string group(ParentId(migration.id)); group != kRootId)
    near = catalog.SpecsBelow(group);
  for (const std::string& id : migration.dependencies)
    near.push_back(catalog.FindSpec(id));
  return std::ranges::any_of(near, [&](const RunSpecPtr& each) {
    return each &&
           (UsesVolume(*each, volume) ||
            (each->id == volume && !PersistentVolumesOf(*each).empty()));
  });
}

}  // namespace

void OpenGap(Gaps& gaps, io::WallTime time) {
  if (gaps.size() >= kMaxGaps) gaps.erase(gaps.begin());
  gaps.push_back({time});
}

void CloseGaps(Gaps& gaps, io::WallTime time) {
  for (VolumeCopy::Gap& gap : gaps) gap.until = gap.until.value_or(time);
}

std::string MissingMigration::Summary() const {
  return absl::StrCat("the restored data of ", absl::StrJoin(volumes, ", "),
                      " is older than the last run of ", id);
}

std::string MissingMigration::Remedy() const {
  if (is_locked) return "repeat that migration after its running deployment";
  return absl::StrCat("repeat that migration with ",
                      problems::Advice(problems::Remedy::kRerunOneShot, id),
                      ", or roll back to the version of the data");
}

std::vector<MissingMigration> MissingMigrations(const State& state) {
  const std::vector<CopyWithGaps> restored = CopiesWithGaps(state);
  std::vector<MissingMigration> all;
  if (restored.empty()) return all;
  for (const auto& [id, workload] : state.workloads) {
    if (!workload.HasCompleted() || !RunsOnce(*workload.active) ||
        IsScheduled(*workload.active) || IsOneOff(*workload.active))
      continue;
    MissingMigration missing{id, !workload.deployment_id.empty()};
    for (const CopyWithGaps& copy : restored) {
      if (copy.is_current && LacksWritesAt(copy, TimeOfMigration(workload)) &&
          MayMigrate(state.catalog, *workload.active, copy.volume))
        missing.volumes.insert(copy.volume);
    }
    if (!missing.volumes.empty()) all.push_back(std::move(missing));
  }
  return all;
}

io::WallTime TimeAfterSwitches(const State& state, const RunSpec& migration,
                               io::WallTime now) {
  for (const CopyWithGaps& copy : CopiesWithGaps(state)) {
    for (const VolumeCopy::Gap& gap : copy.gaps) {
      const io::WallTime last = gap.until.value_or(gap.from);
      if (last >= now && MayMigrate(state.catalog, migration, copy.volume))
        now = last + io::Duration(1);
    }
  }
  return now;
}

io::WallTime TimeAfterMigrations(const State& state, const std::string& volume,
                                 io::WallTime now) {
  for (const auto& [id, workload] : state.workloads) {
    if (workload.active && workload.completed_at > now &&
        MayMigrate(state.catalog, *workload.active, volume))
      now = *workload.completed_at;
  }
  return now;
}

}  // namespace quorate::marathon
