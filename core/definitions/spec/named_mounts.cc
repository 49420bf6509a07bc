#include "core/definitions/spec/named_mounts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/protocol/volumes/name.h"

namespace quorate::marathon {

bool IsNamed(const VolumeSpec& volume) {
  return volume.external && volume.external->provider == volumes::kProvider;
}

bool IsExclusive(const VolumeSpec& volume) {
  return IsNamed(volume) && !volume.external->shared && !volume.read_only;
}

bool HasExclusiveVolume(const RunSpec& spec) {
  return std::ranges::any_of(VolumesOf(spec), IsExclusive);
}

bool IsPerReplica(const VolumeSpec& volume) {
  return IsNamed(volume) &&
         absl::StrContains(volume.external->name, kSlotTemplate);
}

bool HasReplicaVolumes(const RunSpec& spec) {
  return std::ranges::any_of(VolumesOf(spec), IsPerReplica);
}

int ReplicaOfVolume(const RunSpec& spec, const std::string& name) {
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (!IsPerReplica(volume)) continue;
    if (name == FullName(spec, *volume.external, 1)) return 1;
    const std::pair<std::string, std::string> around = absl::StrSplit(
        ResolveId(volume.external->name, ParentId(spec.id)), kSlotTemplate);
    absl::string_view number = name;
    int index = 0;
    if (absl::ConsumePrefix(&number, around.first) &&
        absl::ConsumeSuffix(&number, around.second) &&
        absl::SimpleAtoi(number, &index) && index > 1 &&
        index <= kMaxReplicas && number == absl::StrCat(index))
      return index;
  }
  return 0;
}

std::string ReplicaName(const std::string& app_id, int index) {
  return absl::StrCat(app_id, "-", index);
}

int ReplicasPerHost(const RunSpec& spec) {
  for (const Constraint& each : spec.constraints) {
    int most = 0;
    if (each.op == Constraint::Op::kMaxPer &&
        (each.field == "hostname" || each.field == "@hostname") &&
        absl::SimpleAtoi(each.value.value_or(""), &most))
      return most;
  }
  const auto is_anonymous = [](const VolumeSpec& volume) {
    return IsNamed(volume) && volume.external->name.ends_with(kReplicaSuffix);
  };
  return std::ranges::any_of(VolumesOf(spec), is_anonymous) ? kMaxReplicas : 1;
}

std::string FullName(const RunSpec& spec, const ExternalVolume& volume,
                     int index) {
  absl::string_view name = volume.name;
  if (index == 1) absl::ConsumeSuffix(&name, kReplicaSuffix);
  return ResolveId(
      absl::StrReplaceAll(name, {{kSlotTemplate, absl::StrCat(index)}}),
      ParentId(spec.id));
}

std::vector<std::string> NamedVolumesOf(const RunSpec& spec, int index) {
  std::vector<std::string> names;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (IsNamed(volume))
      names.push_back(FullName(spec, *volume.external, index));
  }
  return names;
}

std::vector<std::string> NamedVolumesOf(const RunSpec& spec) {
  std::vector<std::string> names = NamedVolumesOf(spec, 1);
  if (!HasReplicaVolumes(spec)) return names;
  for (int index = 2; index <= std::min(spec.instances, kMaxReplicas);
       ++index) {
    for (const VolumeSpec& volume : VolumesOf(spec)) {
      if (IsPerReplica(volume))
        names.push_back(FullName(spec, *volume.external, index));
    }
  }
  return names;
}

bool UsesVolume(const RunSpec& spec, const std::string& name) {
  if (const int index = ReplicaOfVolume(spec, name))
    return spec.instances == 0 || index <= spec.instances;
  return std::ranges::count(NamedVolumesOf(spec, 1), name) > 0;
}

bool HasLocalData(const RunSpec& spec) {
  return HasPersistentVolumes(spec) ||
         std::ranges::any_of(VolumesOf(spec), IsNamed);
}

}  // namespace quorate::marathon
