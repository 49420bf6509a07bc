#include "core/marathon/engine/volumes/growth.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/rules/rejections.h"

namespace quorate::marathon {
namespace {

struct ScalarKind {
  double ResourceSpec::* amount;
  const char* rejection;
};

double AmountOf(const RunSpec& spec, const ScalarKind& kind) {
  double sum = 0;
  for (const ResourceSpec& part : ResourceParts(spec)) sum += part.*kind.amount;
  if (kind.amount != &ResourceSpec::disk) return sum;
  for (const VolumeSpec* volume : PersistentVolumesOf(spec))
    sum += static_cast<double>(volume->persistent->size);
  return sum;
}

// The instances of an app in a deployment may shrink or leave.
double LastingUseOn(const State& state, const std::string& agent_id,
                    const ScalarKind& kind) {
  double sum = 0;
  for (const auto& [id, workload] : state.workloads) {
    if (!workload.deployment_id.empty()) continue;
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      if (instance.agent->id == agent_id &&
          instance.availability() == Availability::kAvailable)
        sum += AmountOf(*instance.spec, kind);
    }
  }
  return sum;
}

// Returns null unless the agent surely lacks a resource.
const char* ShortageFor(const State& state, const Instance& old,
                        const RunSpec& spec) {
  constexpr double kTolerance = 1e-3;
  const auto known = state.agents.all().find(old.agent->id);
  if (known == state.agents.all().end()) return nullptr;
  const std::optional<ResourceSpec>& total = known->second.total;
  if (!total) return nullptr;
  for (const ScalarKind& kind :
       {ScalarKind{&ResourceSpec::cpus, "InsufficientCpus"},
        {&ResourceSpec::mem, "InsufficientMemory"},
        {&ResourceSpec::disk, "InsufficientDisk"}}) {
    const double wanted = AmountOf(spec, kind);
    if (wanted > AmountOf(*old.spec, kind) &&
        wanted + LastingUseOn(state, old.agent->id, kind) >
            *total.*kind.amount + kTolerance)
      return kind.rejection;
  }
  return nullptr;
}

}  // namespace

void RejectGrowthWithoutRoom(Context& context, Workload& workload,
                             std::vector<Instance*>& victims) {
  const RunSpecPtr& spec = workload.active;
  // An instance beyond the wanted number needs no replacement.
  if (victims.empty() || !workload.verifying || !spec || !HasLocalData(*spec) ||
      workload.instances.Live() > workload.Wanted())
    return;
  for (const Instance* old : victims) {
    if (NamedVolumesOf(*old->spec, old->index) !=
        NamedVolumesOf(*spec, old->index))
      continue;
    const char* shortage = ShortageFor(context.state, *old, *spec);
    if (shortage == nullptr) continue;
    if (workload.rejection.empty()) {
      RejectForLackOfRoom(
          context, workload,
          absl::StrCat("its volumes are on ", old->agent->name(),
                       ", which has no room for the new definition (", shortage,
                       "); ask for less, or move other apps off that agent"));
    }
    return victims.clear();
  }
}

}  // namespace quorate::marathon
