// A change that Marathon has acknowledged is never lost: every later leader
// has that definition or a newer one.

#ifndef QUORATE_SIM_CHECKERS_MARATHON_ACKNOWLEDGED_CHANGES_H_
#define QUORATE_SIM_CHECKERS_MARATHON_ACKNOWLEDGED_CHANGES_H_

#include <map>
#include <optional>
#include <string>

#include "core/marathon/state/state.h"
#include "sim/world/world.h"

namespace quorate::sim {

// The command of an app, or of a pod's first container.
const std::string& CommandOf(const marathon::RunSpec& spec);

class AcknowledgedChanges {
 public:
  // The fields that tell the definitions of one app apart.
  struct Definition {
    std::string command;
    int instances = 0;

    bool operator==(const Definition&) const = default;
  };

  explicit AcknowledgedChanges(World& world) : world_(world) {}

  // A client has received a success for this definition, or for a deletion.
  void OnAcknowledged(const std::string& app, marathon::Version version,
                      const std::optional<Definition>& definition);

  // `state` is the newest leader's state.
  void Check(const marathon::State& state);

 private:
  struct Acknowledged {
    marathon::Version version;
    std::optional<Definition> definition;
  };

  World& world_;
  std::map<std::string, Acknowledged> newest_;  // By app.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_MARATHON_ACKNOWLEDGED_CHANGES_H_
