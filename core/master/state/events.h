// Builds and sends the events for frameworks. Nothing is sent to a framework
// that is disconnected.

#ifndef QUORATE_CORE_MASTER_STATE_EVENTS_H_
#define QUORATE_CORE_MASTER_STATE_EVENTS_H_

#include <optional>
#include <string>

#include "core/master/state/context.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

// A task status that the master generates. It has no UUID, so the framework
// does not acknowledge it.
struct MasterStatus {
  std::string task_id;
  std::optional<std::string> agent_id;
  mesos::v1::TaskState state = mesos::v1::TASK_LOST;
  mesos::v1::TaskStatus::Reason reason =
      mesos::v1::TaskStatus::REASON_RECONCILIATION;
  std::string message;
  std::optional<mesos::v1::TimeInfo> unreachable_time;
};
mesos::v1::TaskStatus MakeStatus(Context& context, const MasterStatus& status);

// Fills in the URL at which the agent serves HTTP, for offers and inverse
// offers.
void FillUrl(const Context& context, const Agent& agent, mesos::v1::URL* url);

mesos::v1::TimeInfo MakeTime(io::WallTime time);
io::WallTime ToWallTime(const mesos::v1::TimeInfo& time);

// Returns `state` if the framework is PARTITION_AWARE, and TASK_LOST otherwise.
mesos::v1::TaskState LostState(const Framework& framework,
                               mesos::v1::TaskState state);

mesos::v1::scheduler::Event MakeUpdate(mesos::v1::TaskStatus status);

void Send(Framework& framework, const mesos::v1::scheduler::Event& event);
void SendSubscribed(Context& context, Framework& framework);
void SendUpdate(Framework& framework, mesos::v1::TaskStatus status);
void SendRescind(Framework& framework, const std::string& offer_id);
void SendAgentFailure(Framework& framework, const std::string& agent_id);
void SendExecutorFailure(Framework& framework, const std::string& agent_id,
                         const std::string& executor_id,
                         std::optional<int> wait_status);
void SendMessage(Framework& framework, const std::string& agent_id,
                 const std::string& executor_id, const std::string& data);
void SendOperationStatus(Framework& framework,
                         const mesos::v1::OperationStatus& status);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_EVENTS_H_
