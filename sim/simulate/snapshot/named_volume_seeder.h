// Puts the exported named volumes on their agents, and into Marathon's store.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_NAMED_VOLUME_SEEDER_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_NAMED_VOLUME_SEEDER_H_

#include "core/cli/migration/file/facts.h"
#include "core/definitions/catalog/catalog.h"
#include "sim/simulate/snapshot/snapshot.h"

namespace quorate::whatif {

// The tasks must be placed.
void SeedNamedVolumes(const migration::MarathonFacts& facts,
                      const marathon::Catalog& catalog, Snapshot& snapshot);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_NAMED_VOLUME_SEEDER_H_
