// Lists the agent's workload in its registration message.
//
// The whole workload must fit into that one message, or the agent cannot
// register with the next leader. The agent therefore admits only tasks that it
// will be able to list:
//
//   if (!listing_.Admit(workload_, framework, task)) return Reject(...);

#ifndef QUORATE_CORE_AGENT_STATE_LISTING_H_
#define QUORATE_CORE_AGENT_STATE_LISTING_H_

#include <cstddef>
#include <functional>

#include "core/agent/state/model.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/link/link.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

// Limits the mandatory part of the listing. The rest of the frame is left for
// the agent's description and the status history of its tasks.
inline constexpr size_t kMaxListedBytes = wire::kMaxFrameBytes / 2;

class Listing {
 public:
  using IsOver = std::function<bool(const Executor&, const Task&)>;

  // Adds the workload, except the tasks for which `is_over` is true. Tasks have
  // only the fields that masters read, so `data`, for example, is omitted.
  // Their status history, which only operators read, is omitted if it is too
  // large.
  static void Write(const Workload& workload, const IsOver& is_over,
                    wire::ReregisterAgent* message);

  // Returns false if `task`, and the executor that it may start, would not fit
  // into the listing of the workload. Otherwise it reserves their room.
  bool Admit(const Workload& workload,
             const mesos::v1::FrameworkInfo& framework,
             const mesos::v1::TaskInfo& task);

 private:
  // An upper bound of the listing's size. Ended tasks are not subtracted;
  // instead the workload is measured again when the bound reaches the limit.
  size_t bytes_ = kMaxListedBytes;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_STATE_LISTING_H_
