// Converts between a Service and its form on /v2 and in the store, a RunSpec.
// Strict clients reject unknown fields, so that form carries Quorate's features
// as labels and external volumes.
//
// It also decides the ServicePolicies, which have no stored form of their own.
//
// Nothing is cached, because callers may fill in and change a RunSpec. Decoding
// does not validate: an invalid label stays in Service::labels.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_ENCODING_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_ENCODING_H_

#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/definitions/spec/service.h"

namespace quorate::marathon {

// A Mount::HostPin is an empty named volume at this path.
inline constexpr char kHostPinTarget[] = "/.quorate-anchor";

// `spec` must be an app.
Service DecodeService(const RunSpec& spec);
// Leaves the versions unset. Each upload must have its digest.
RunSpec EncodeService(const Service& service);

// Each of these decodes one part of the Service, also for a pod.
ServiceMode ServiceModeOf(const RunSpec& spec);
RestartPolicy RestartPolicyOf(const RunSpec& spec);
UpgradePolicy UpgradePolicyOf(const RunSpec& spec);
LostHostPolicy LostHostPolicyOf(const RunSpec& spec);
ImageVolumes ImageVolumesOf(const RunSpec& spec);
JobSchedule JobScheduleOf(const RunSpec& spec);
ComposeSource ComposeSourceOf(const RunSpec& spec);
std::vector<std::string> StartOnlyDependenciesOf(const RunSpec& spec);
std::vector<Mount> MountsOf(const RunSpec& spec);
std::vector<ServiceRoute> RoutesOf(const RunSpec& spec);
Mount DecodeMount(const VolumeSpec& volume);
const std::string& HooksOf(const RunSpec& spec);
// Host paths count as volumes.
bool WritesToVolume(const RunSpec& spec);
bool IsIndexed(const RunSpec& spec);
bool UsesTemplates(const RunSpec& spec);
bool HasPrimaryCheck(const RunSpec& spec);
bool IsSingleInstance(const RunSpec& spec);
// True if the definition asks anything of the load balancers.
bool UsesBalancers(const RunSpec& spec);
// Separated by commas.
std::string AliasesOn(const NetworkSpec& network);

// See Service::names_instances.
bool NamesInstances(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_ENCODING_H_
