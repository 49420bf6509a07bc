// The named volumes of a stand-in agent. They have no data, so the agent learns
// from Marathon's orders which ones it has, and carries out each order at once.

#ifndef QUORATE_SIM_SIMULATE_CLUSTER_STAND_IN_VOLUMES_H_
#define QUORATE_SIM_SIMULATE_CLUSTER_STAND_IN_VOLUMES_H_

#include <map>
#include <optional>
#include <string>

#include "core/marathon/state/instance.h"
#include "core/protocol/volumes/messages.pb.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::whatif {

class StandInVolumes {
 public:
  explicit StandInVolumes(const marathon::Agent& agent);

  // No value if `message` is not about volumes.
  std::optional<wire::AgentMessage> Answer(
      const wire::FrameworkMessage& message);

 private:
  volumes::Report::Agent self_;
  std::map<std::string, volumes::Copy> copies_;  // By id.
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_CLUSTER_STAND_IN_VOLUMES_H_
