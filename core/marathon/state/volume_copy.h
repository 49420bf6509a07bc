// One directory of a named volume, on one agent. A volume exists while it has a
// copy that is not being destroyed.

#ifndef QUORATE_CORE_MARATHON_STATE_VOLUME_COPY_H_
#define QUORATE_CORE_MARATHON_STATE_VOLUME_COPY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/marathon/state/instance.h"
#include "io/clock.h"

namespace quorate::marathon {

struct VolumeCopy {
  // The numbers are stored.
  enum class Goal : uint8_t {
    kCurrent = 0,  // The one that tasks use. A volume has at most one.
    kSpare = 1,    // The target or the source of a move.
    kDestroy = 2,
  };
  struct Report {
    int64_t revision = 0;
    int users = 0;  // Containers of any framework.
    std::string error;
    bool operator==(const Report&) const = default;
  };
  // A time in which the volume had other data, whose writes this copy lacks.
  struct Gap {
    io::WallTime from;
    std::optional<io::WallTime> until = {};  // No value in a spare's last one.
  };

  std::string id;
  std::string name;
  AgentPtr agent;
  io::WallTime created_at;
  Goal goal = Goal::kSpare;
  // Orders the changes of `goal` and `hold`, also among the volume's copies.
  int64_t revision = 0;
  // The agent has confirmed the directory, which is never created again. Before
  // that, no task can have written to it.
  bool created = false;
  // Why its users are stopped, such as "it is being moved". Empty if they run.
  std::string hold;
  std::optional<io::WallTime> expires_at;  // When a spare is destroyed.

  // No value while the agent does not answer. Not stored.
  std::optional<Report> report;

  // Set for a spare whose volume was deleted. Its name is free for a new one.
  std::optional<io::WallTime> deleted_at;
  // A spare with writes that nobody has chosen to give up. It never expires.
  bool has_later_writes = false;
  std::vector<Gap> gaps = {};  // The latest few, oldest first.

  // The agent has carried out the latest change.
  bool settled() const {
    return report && report->error.empty() && report->revision == revision;
  }
};

// A store that was restored from a backup lacks the volumes that were created
// since. No empty volume takes the place of one that an agent may have.
struct UnrecordedVolumes {
  // Not every agent has said which volumes it has.
  bool searching = false;
  // The host of each resident instance that was found, by the instance's id.
  std::map<std::string, std::string> residents;
  // Some of the agents that the search waits for. Not stored.
  std::vector<std::string> awaited;
  // The copies and reservations that became current during the search, and so
  // cannot be outdated. Not stored.
  std::set<std::string> chosen;
  // Even without a search, a leader creates no named volume before it has heard
  // each connected agent, or has asked it for 30 s. These are the ids of those
  // that it has not.
  std::set<std::string> unheard;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_VOLUME_COPY_H_
