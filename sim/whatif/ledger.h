// Decides how long tasks take, and records the instances that really serve,
// whatever the master and Marathon believe.

#ifndef QUORATE_SIM_WHATIF_LEDGER_H_
#define QUORATE_SIM_WHATIF_LEDGER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/marathon/catalog/catalog.h"
#include "io/random.h"
#include "sim/whatif/cluster/stand_in_agent.h"
#include "sim/whatif/snapshot/snapshot.h"

namespace quorate::whatif {

// A value here overrides what the export shows.
struct TaskTimes {
  static constexpr io::Duration kDefaultStart = std::chrono::seconds(5);
  static constexpr io::Duration kDefaultHealth = std::chrono::seconds(10);
  static constexpr io::Duration kDefaultRun = std::chrono::minutes(1);

  std::optional<io::Duration> start;
  std::optional<io::Duration> health;
  std::optional<io::Duration> run;
};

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
  io::Duration Draw(std::optional<io::Duration> given,
                    const std::vector<io::Duration>& measured,
                    io::Duration fallback);
  io::Duration RunTimeOf(const std::string& job) const;

  const Snapshot& snapshot_;
  const TaskTimes times_;
  io::SeededRandom random_;
  const std::function<io::Instant()> now_;
  const FindSpec find_spec_;
  std::map<std::string, Timeline> timelines_;
  io::Instant last_change_;
  std::optional<marathon::Version> catalog_version_;
  std::map<std::string, int> foreign_losses_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_WHATIF_LEDGER_H_
