// GET /quorate/backup: the registry of a running leader, for `mesos backup`.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_BACKUP_ROUTE_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_BACKUP_ROUTE_H_

#include "core/master/leadership/leadership.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

void AddBackupRoute(Dispatch& dispatch, Leadership& leadership);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_BACKUP_ROUTE_H_
