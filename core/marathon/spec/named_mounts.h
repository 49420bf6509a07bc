// The named volumes in a definition: external volumes of the provider "local".

#ifndef QUORATE_CORE_MARATHON_SPEC_NAMED_MOUNTS_H_
#define QUORATE_CORE_MARATHON_SPEC_NAMED_MOUNTS_H_

#include <string>
#include <vector>

#include "core/marathon/spec/run_spec.h"

namespace quorate::marathon {

bool IsNamed(const VolumeSpec& volume);
// True for a named volume that two instances of its app must not have at once.
bool IsExclusive(const VolumeSpec& volume);
bool HasExclusiveVolume(const RunSpec& spec);

// A relative name is in the group of the app.
std::string FullName(const RunSpec& spec, const ExternalVolume& volume);
std::vector<std::string> NamedVolumesOf(const RunSpec& spec);
bool UsesVolume(const RunSpec& spec, const std::string& name);

// True if volumes of either kind tie the instances to their agents.
bool HasLocalData(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_SPEC_NAMED_MOUNTS_H_
