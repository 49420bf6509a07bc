// Carries messages.proto over the scheduler API. The master has authenticated
// both ends, so a framework needs no login for the agents.

#ifndef QUORATE_CORE_PROTOCOL_VOLUMES_CHANNEL_H_
#define QUORATE_CORE_PROTOCOL_VOLUMES_CHANNEL_H_

#include <optional>
#include <string>

#include "core/protocol/api/scheduler.pb.h"
#include "core/protocol/volumes/messages.pb.h"

namespace quorate::volumes {

// No executor can have this id.
inline constexpr char kChannel[] = "quorate/volumes";

// An empty `agent_id` asks the master.
mesos::v1::scheduler::Call CallOf(const std::string& agent_id,
                                  const Request& request);
// No value for any other event.
std::optional<Report> ReportOf(const mesos::v1::scheduler::Event& event);

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_PROTOCOL_VOLUMES_CHANNEL_H_
