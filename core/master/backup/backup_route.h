// GET /quorate/backup: the registry of a running leader, for `mesos backup`.

#ifndef QUORATE_CORE_MASTER_BACKUP_BACKUP_ROUTE_H_
#define QUORATE_CORE_MASTER_BACKUP_BACKUP_ROUTE_H_

#include "core/master/http/dispatch.h"
#include "core/master/leadership/leadership.h"

namespace quorate::master {

void AddBackupRoute(Dispatch& dispatch, Leadership& leadership);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_BACKUP_BACKUP_ROUTE_H_
