// Records the instances that really serve, whatever the master and Marathon
// believe.

#ifndef QUORATE_SIM_SIMULATE_LEDGER_H_
#define QUORATE_SIM_SIMULATE_LEDGER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/definitions/catalog/catalog.h"
#include "core/marathon/state/state.h"
#include "io/random.h"
#include "sim/simulate/cluster/stand_in_agent.h"
#include "sim/simulate/snapshot/snapshot.h"
#include "sim/simulate/task_timer.h"

namespace quorate::whatif {

class Ledger final : public StandInAgent::Observer {
 public:
  struct Point {
    io::Instant time;
    int healthy = 0;
    int wanted = 0;
  };
  // The first point is the state before the events. The list is not empty.
  using Timeline = std::vector<Point>;
  using FindSpec = std::function<marathon::RunSpecPtr(const std::string& id)>;

  // `snapshot` outlives the ledger.
  Ledger(const Snapshot& snapshot, const TaskTimes& times, uint64_t seed,
         std::function<io::Instant()> now, FindSpec find_spec);

  // Forgets all but the current state.
  void Reset();
  // Records the instance counts of `catalog`.
  void OnCatalog(const marathon::Catalog& catalog);
  // Records the instance counts of the catalog, and of the apps that run on
  // every agent.
  void OnState(const marathon::State& state);

  TaskTimer& timer() { return timer_; }
  // When the last of the launched instances will serve.
  io::Instant last_start() const { return last_start_; }
  // Those of Snapshot::unproven_apps that have got new instances.
  const std::set<std::string>& unproven_starts() const {
    return unproven_starts_;
  }

  const std::map<std::string, Timeline>& timelines() const {
    return timelines_;
  }
  io::Instant last_change() const { return last_change_; }
  // The tasks of other frameworks that were cut short, by framework id.
  const std::map<std::string, int>& foreign_losses() const {
    return foreign_losses_;
  }

  StandInAgent::Schedule ScheduleOf(const wire::AgentTask& task) override;
  void OnServing(const std::string& app, int change) override;
  void OnCutShort(const wire::AgentTask& task) override;

 private:
  // The point of the present instant.
  Point& Edit(const std::string& app);

  const Snapshot& snapshot_;
  TaskTimer timer_;
  const std::function<io::Instant()> now_;
  const FindSpec find_spec_;
  std::map<std::string, Timeline> timelines_;
  io::Instant last_change_;
  io::Instant last_start_;
  std::set<std::string> unproven_starts_;
  std::vector<std::string> on_every_agent_;
  std::optional<marathon::Version> catalog_version_;
  std::map<std::string, int> foreign_losses_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_LEDGER_H_
