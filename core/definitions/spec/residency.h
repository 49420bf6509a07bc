// Resident apps and pods: those with persistent volumes. Each instance has
// resources and volumes that are reserved for it on one agent.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_RESIDENCY_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_RESIDENCY_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// In the order of the definition.
std::vector<const VolumeSpec*> PersistentVolumesOf(const RunSpec& spec);

// A text that is equal for two definitions if an instance of one can run on
// what was reserved for the other. Empty for a definition that is not resident.
std::string ReservationShape(const RunSpec& spec);

// A text that is equal for two definitions if an instance of one can take over
// the volumes of the other, after its reservation has been resized. Empty for a
// definition that is not resident.
std::string VolumeLayout(const RunSpec& spec);

// The resources of each task of an instance, and of its executor if it has one.
std::vector<ResourceSpec> ResourceParts(const RunSpec& spec);

// The host ports that an instance takes. A 0 stands for any port.
std::vector<int> RequestedHostPorts(const RunSpec& spec);

// Where a persistent volume, or a pod's ephemeral one, appears in the sandbox
// of the executor.
std::string SandboxPathOf(const VolumeSpec& volume);

// An app's volume is named by its path, and a pod's by its name.
const std::string& NameOfVolume(const VolumeSpec* volume);

// The persistence ids that another Marathon has chosen, by NameOfVolume.
using VolumeIds = std::map<std::string, std::string>;

// The Mesos persistence id of one volume of an instance: the one in `adopted`,
// or else "shop_db#data#<the instance's uuid>".
std::string VolumeId(absl::string_view instance_id, const VolumeSpec& volume,
                     const VolumeIds* adopted = nullptr);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_RESIDENCY_H_
