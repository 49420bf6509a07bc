// Starts, lists and cancels operations on hosts at /maintenance/drains.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_OPERATION_ROUTES_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_OPERATION_ROUTES_H_

#include "core/master/host_operations/host_operations.h"
#include "core/master/maintenance/maintenance.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

// All arguments outlive the requests.
void AddHostOperationRoutes(Dispatch& dispatch, Maintenance& maintenance,
                            Context& context, HostOperations& operations);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_OPERATION_ROUTES_H_
