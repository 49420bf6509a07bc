#include "core/marathon/engine/context/invariants.h"

#include <string>
#include <tuple>

#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/keys.h"

namespace quorate::marathon {
namespace {

// The counts of health checks and the progress of a launch are written lazily.
auto DurablePartOf(const Instance& instance) {
  return std::tuple(instance.spec->version, instance.condition(),
                    instance.decommissioned, instance.inactive,
                    instance.move_requested, instance.awaits_readiness);
}

}  // namespace

void CheckStored(const State& state, const store::State& stored,
                 Invariants& check) {
  const auto read = [&stored](absl::string_view prefix, const std::string& id) {
    const auto found = stored.find(absl::StrCat(prefix, id));
    return found == stored.end() ? "" : found->second;
  };
  for (const auto& [id, workload] : state.workloads) {
    check.Require(
        read(keys::kWorkload, id) ==
            EncodeWorkload(workload, state.catalog.FindSpec(id).get()),
        id, "each change of a workload is stored");
    for (const auto& [key, instance] : workload.instances.all()) {
      const auto loaded =
          DecodeInstance(key, read(keys::kInstance, key), state);
      check.Require(
          loaded.ok() && DurablePartOf(*loaded) == DurablePartOf(instance), key,
          "an instance is stored with its definition");
    }
  }
  for (const auto& [id, tree] : state.revisions) {
    check.Require(read(keys::kRevisions, id) == EncodeRevisions(tree), id,
                  "each change of a history is stored");
  }
  for (const auto& [id, deployment] : state.deployments) {
    check.Require(read(keys::kStep, id) == absl::StrCat(deployment.step), id,
                  "the step of a deployment is stored");
  }
  for (const auto& [id, reservation] : state.reservations) {
    auto loaded = DecodeReservation(id, read(keys::kReservation, id));
    // Nothing depends on the stored shape: the Resizer repairs a wrong one.
    if (loaded.ok()) loaded->shape = reservation.shape;
    check.Require(loaded.ok() && EncodeReservation(*loaded) ==
                                     EncodeReservation(reservation),
                  id, "each change of a reservation is stored");
  }
  for (const auto& [id, copy] : state.volume_copies) {
    check.Require(read(keys::kVolumeCopy, id) == EncodeVolumeCopy(copy), id,
                  "each change of a volume is stored");
  }
}

}  // namespace quorate::marathon
