// What an agent tells a master of all that runs on it, in one message.
//
// Whatever runs has to be told to the next leader, or the agent cannot register
// there. So an agent takes on only what it will be able to tell:
//
//   if (!listing_.Admit(workload_, framework, task)) return Refuse(...);

#ifndef QUORATE_CORE_AGENT_STATE_LISTING_H_
#define QUORATE_CORE_AGENT_STATE_LISTING_H_

#include <cstddef>
#include <functional>

#include "core/agent/state/model.h"
#include "core/api/mesos.pb.h"
#include "core/wire/agent.pb.h"
#include "core/wire/link.h"

namespace quorate::agent {

// Of the message, without what can be left out. The agent's description and
// the past of its tasks take the rest.
inline constexpr size_t kMaxListedBytes = wire::kMaxFrameBytes / 2;

class Listing {
 public:
  using IsOver = std::function<bool(const Executor&, const Task&)>;

  // Adds everything but the tasks that are over. Of tasks only what masters
  // read: not `data`, for instance. Without their past statuses, which are for
  // operators to look at, if these are too large.
  static void Write(const Workload& workload, const IsOver& is_over,
                    wire::ReregisterAgent* message);

  // False when `task`, with the executor that it may begin, could not be listed
  // beside the workload; otherwise it counts from now on.
  bool Admit(const Workload& workload,
             const mesos::v1::FrameworkInfo& framework,
             const mesos::v1::TaskInfo& task);

 private:
  // Of the workload, or more: what ends is not subtracted, but everything is
  // measured anew when this seems too much.
  size_t bytes_ = kMaxListedBytes;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_STATE_LISTING_H_
