// Writes the store that our Marathon would have if it had launched the exported
// instances itself. The ids of instances, tasks and volumes change to its
// forms.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_MARATHON_SEEDER_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_MARATHON_SEEDER_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/cli/migration/file/facts.h"
#include "core/cli/migration/rehearsal.h"
#include "core/definitions/catalog/catalog.h"
#include "core/marathon/state/reservation.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/instances.h"
#include "sim/simulate/snapshot/snapshot.h"
#include "sim/simulate/snapshot/task_placer.h"

namespace quorate::whatif {

class MarathonSeeder {
 public:
  // Reads the definitions. Both arguments outlive the seeder.
  MarathonSeeder(const migration::Export& file, Snapshot& snapshot);

  // If `resource` is reserved for an instance, labels it for the simulated
  // Marathon.
  void Relabel(const marathon::AgentPtr& agent, mesos::v1::Resource& resource);
  // Returns false if `task` belongs to no simulated definition.
  bool Adopt(const client::Task& task, TaskPlacer& placer);
  // Fills Snapshot::marathon_store.
  void Finish();

 private:
  struct Identity {
    marathon::RunSpecPtr spec;
    std::string instance_id;
  };

  const marathon::Catalog& catalog() const { return definitions_.catalog(); }
  void ReadOptions();
  void ReadDefinitions();
  // Takes a task id or a reservation's label, in any of Marathon's forms.
  std::optional<Identity> Identify(absl::string_view id) const;
  void Reserve(const Identity& identity, const marathon::AgentPtr& agent);
  marathon::Instance NewInstance(const Identity& identity,
                                 const marathon::AgentPtr& agent) const;
  TaskSeed::Health HealthOf(const client::Task& task,
                            const marathon::RunSpec& spec) const;

  const migration::Export& file_;
  Snapshot& snapshot_;
  const std::string framework_id_;  // The exported one.
  const migration::MarathonFacts facts_;
  migration::Rehearsal definitions_;
  std::map<std::string, std::vector<client::HealthResult>>
      health_;                                     // By task id.
  std::map<std::string, io::WallTime> staged_at_;  // By task id.
  std::map<std::string, marathon::Instance> instances_;
  std::map<std::string, marathon::Reservation> reservations_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_MARATHON_SEEDER_H_
