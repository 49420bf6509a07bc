#include "core/marathon/spec/named_mounts.h"

#include <algorithm>

#include "core/marathon/spec/id.h"
#include "core/volume_protocol/name.h"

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

std::string FullName(const RunSpec& spec, const ExternalVolume& volume) {
  return ResolveId(volume.name, ParentId(spec.id));
}

std::vector<std::string> NamedVolumesOf(const RunSpec& spec) {
  std::vector<std::string> names;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (IsNamed(volume)) names.push_back(FullName(spec, *volume.external));
  }
  return names;
}

bool UsesVolume(const RunSpec& spec, const std::string& name) {
  return std::ranges::count(NamedVolumesOf(spec), name) > 0;
}

bool HasLocalData(const RunSpec& spec) {
  return HasPersistentVolumes(spec) ||
         std::ranges::any_of(VolumesOf(spec), IsNamed);
}

}  // namespace quorate::marathon
