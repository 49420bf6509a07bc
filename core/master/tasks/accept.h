// Handles ACCEPT, with which a framework applies operations to offers.

#ifndef QUORATE_CORE_MASTER_TASKS_ACCEPT_H_
#define QUORATE_CORE_MASTER_TASKS_ACCEPT_H_

#include "core/master/offers/offers.h"
#include "core/master/state/context.h"
#include "core/master/tasks/tasks.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

// Applies the operations in order to the offered resources, and declines the
// rest with the call's filters. If an offer is invalid, no operation is
// applied: the valid offers are discarded, and the framework receives an update
// for each task. Fills in the fields that the tasks in `call` omit.
void Accept(Context& context, Offers& offers, Tasks& tasks,
            Framework& framework, mesos::v1::scheduler::Call::Accept& call);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_ACCEPT_H_
