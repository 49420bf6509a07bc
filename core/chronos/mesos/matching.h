// Translates between the engine and the messages of the scheduler API.

#ifndef QUORATE_CORE_CHRONOS_MESOS_MATCHING_H_
#define QUORATE_CORE_CHRONOS_MESOS_MATCHING_H_

#include <functional>
#include <vector>

#include "core/chronos/engine/engine.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::chronos {

// Launches, in the order of the queue, every run that fits into what is left of
// `offer`. The tasks may be sent once the engine's changes are durable.
mesos::v1::Offer::Operation::Launch MatchOffer(const mesos::v1::Offer& offer,
                                               Millis now, Engine& engine);
// Like the overload above, but only for the jobs for which `accepts` returns
// true. It is called only for a job whose next run would otherwise be launched.
mesos::v1::Offer::Operation::Launch MatchOffer(
    const mesos::v1::Offer& offer, Millis now, Engine& engine,
    const std::function<bool(const Job&)>& accepts);

// What constraints see of the offer's agent.
std::vector<AgentAttribute> AttributesOf(const mesos::v1::Offer& offer);

TaskUpdate ToTaskUpdate(const mesos::v1::TaskStatus& status);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_MATCHING_H_
