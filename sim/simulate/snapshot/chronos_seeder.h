// Writes the store of a Chronos that has the exported jobs and their runs.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_CHRONOS_SEEDER_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_CHRONOS_SEEDER_H_

#include <string>

#include "core/base/json/value.h"
#include "core/chronos/engine/engine.h"
#include "core/cli/migration/file/facts.h"
#include "core/protocol/client/cluster.h"
#include "sim/simulate/snapshot/snapshot.h"
#include "sim/simulate/snapshot/task_placer.h"

namespace quorate::whatif {

// "backup" for "ct:1795232274000:0:backup:". Empty for another form.
std::string JobOfTask(absl::string_view task_id);

class ChronosSeeder {
 public:
  // Reads the jobs. `snapshot` outlives the seeder.
  ChronosSeeder(const migration::Export& file, Snapshot& snapshot);

  // Returns false if `task` is no run of a simulated job.
  bool Adopt(const client::Task& task, TaskPlacer& placer);
  // Fills Snapshot::chronos_store.
  void Finish();

 private:
  absl::Status Define(const json::Value& job);

  Snapshot& snapshot_;
  migration::ChronosFacts facts_;
  const chronos::Millis now_;
  chronos::Counters counters_;
  chronos::Engine engine_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_CHRONOS_SEEDER_H_
