// Puts the exported named volumes on their agents, and into Marathon's store.

#ifndef QUORATE_SIM_WHATIF_SNAPSHOT_NAMED_VOLUME_SEEDER_H_
#define QUORATE_SIM_WHATIF_SNAPSHOT_NAMED_VOLUME_SEEDER_H_

#include "core/marathon/catalog/catalog.h"
#include "core/migration/file/facts.h"
#include "sim/whatif/snapshot/snapshot.h"

namespace quorate::whatif {

// The tasks must be placed.
void SeedNamedVolumes(const migration::MarathonFacts& facts,
                      const marathon::Catalog& catalog, Snapshot& snapshot);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_WHATIF_SNAPSHOT_NAMED_VOLUME_SEEDER_H_
