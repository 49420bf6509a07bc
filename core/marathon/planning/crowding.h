// Ranks agents by how many instances of one app or pod would fail with them.
//
//   Crowding crowding(spec);
//   for (const Instance* each : running) crowding.Add(*each->agent, 1);
//   bool better = crowding.Of(a) < crowding.Of(b);

#ifndef QUORATE_CORE_MARATHON_PLANNING_CROWDING_H_
#define QUORATE_CORE_MARATHON_PLANNING_CROWDING_H_

#include <compare>
#include <map>
#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/state/instance.h"

namespace quorate::marathon {

class Crowding {
 public:
  // The instances that share something with an agent, by order of importance.
  // The host precedes the zone, so that a small zone is not overloaded; a zone
  // without instances still wins, because its hosts have none either.
  struct Level {
    int groups = 0;  // Summed over the GROUP_BY fields other than the hostname.
    int host = 0;
    int zone = 0;
    int rack = 0;  // By the attribute "rack".
    auto operator<=>(const Level&) const = default;
  };

  explicit Crowding(const RunSpec& spec);

  // `count` may be negative.
  void Add(const Agent& agent, int count);
  Level Of(const Agent& agent) const;

  // The levels of agents in one domain differ only in `host`.
  std::string DomainOf(const Agent& agent) const;

 private:
  struct Dimension {
    std::string field;
    int Level::* part;
    std::map<std::string, int> counts = {};  // By the field's value.
  };

  std::map<std::string, int> hosts_;
  std::vector<Dimension> dimensions_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_CROWDING_H_
