// The masters' part of `mesos events`: who has changed a user, a setting or
// anything else that the registry stores as a record.

#ifndef QUORATE_CORE_MASTER_ROUTING_CHANGE_LOG_H_
#define QUORATE_CORE_MASTER_ROUTING_CHANGE_LOG_H_

#include <cstddef>

#include "core/framework/history/event.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

inline constexpr size_t kMaxRecordedChanges = 1000;

// Adds the event to `write`, which is empty or holds records, so that the two
// are stored together or not at all. A subject has a prefix, as in "user:bob".
void RecordChange(Context& context, const history::Event& event,
                  registry::Operation& write);

void AddChangeRoute(Dispatch& dispatch, Context& context);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_CHANGE_LOG_H_
