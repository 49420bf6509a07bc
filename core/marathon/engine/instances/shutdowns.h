// Clears an agent whose host is shutting down (protocol/wire/power_off.h).
//
// At first its instances move as in a drain. Then those that remain are
// withdrawn and stopped. The agent limits the time of both phases.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SHUTDOWNS_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SHUTDOWNS_H_

#include <map>
#include <string>
#include <vector>

#include "core/marathon/engine/instances/maintenance.h"
#include "core/protocol/wire/evacuation.pb.h"

namespace quorate::marathon {

class HostShutdowns {
 public:
  HostShutdowns(Context& context, CallQueue& calls, Maintenance& maintenance)
      : context_(context), calls_(calls), maintenance_(maintenance) {}

  void OnNotice(const std::string& agent_id, wire::PowerOffNotice notice);

 private:
  // Returns true while the agent should wait.
  bool Move(const std::string& agent_id, const std::vector<Instance*>& all);

  Context& context_;
  CallQueue& calls_;
  Maintenance& maintenance_;
  std::map<std::string, io::Timer> leaving_;  // The expiry, by agent id.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SHUTDOWNS_H_
