// The named volumes in a definition: external volumes of the provider "local".

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_NAMED_MOUNTS_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_NAMED_MOUNTS_H_

#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// The most instances that get a name or volumes of their own.
inline constexpr int kMaxReplicas = 50;

bool IsNamed(const VolumeSpec& volume);
// True for a named volume that two instances of its app must not have at once.
bool IsExclusive(const VolumeSpec& volume);
bool HasExclusiveVolume(const RunSpec& spec);

// A name with {{.Task.Slot}} stands for one volume for each index. An index
// together with its volumes is a *replica*, which outlives its instances.
bool IsPerReplica(const VolumeSpec& volume);
bool HasReplicaVolumes(const RunSpec& spec);
// The index that `name` belongs to, even beyond spec.instances, or else 0.
int ReplicaOfVolume(const RunSpec& spec, const std::string& name);
// "/shop/pg-2".
std::string ReplicaName(const std::string& app_id, int index);
// This is 1, unless the constraint hostname MAX_PER allows more.
int ReplicasPerHost(const RunSpec& spec);

// A relative name is in the group of the app.
std::string FullName(const RunSpec& spec, const ExternalVolume& volume,
                     int index = 1);
// The volumes of the instance with this index.
std::vector<std::string> NamedVolumesOf(const RunSpec& spec, int index);
// The volumes of all instances.
std::vector<std::string> NamedVolumesOf(const RunSpec& spec);
// An app that is scaled to zero uses the volumes of all its former replicas.
bool UsesVolume(const RunSpec& spec, const std::string& name);

// True if volumes of either kind tie the instances to their agents.
bool HasLocalData(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_NAMED_MOUNTS_H_
