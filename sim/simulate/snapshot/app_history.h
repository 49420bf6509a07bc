// What the exported instances tell about future ones: how long they take to
// serve, and whether their version works at all.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_APP_HISTORY_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_APP_HISTORY_H_

#include <cstdint>
#include <vector>

#include "core/cli/migration/file/facts.h"
#include "core/definitions/catalog/catalog.h"
#include "core/protocol/client/cluster.h"
#include "sim/simulate/snapshot/snapshot.h"

namespace quorate::whatif {

// Limits the time to a year, and a negative one to zero.
io::Duration FromMillis(int64_t millis);
std::vector<io::Duration> TimesOf(const migration::TimeRange& range);
// The time since the first update of `task`, or zero if the export has none.
io::Duration AgeOf(const client::Task& task, const Snapshot& snapshot);

// Sets `timings` and `unproven_apps`.
void ReadAppHistory(const migration::Export& file,
                    const migration::MarathonFacts& facts,
                    const marathon::Catalog& catalog, Snapshot& snapshot);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_APP_HISTORY_H_
